name: Install Terragrunt
description: Sets TERRAGRUNT, so that a failed download fails the job and skips no test. For Linux on amd64.
inputs:
  release:
    description: The tag of a release, such as v1.0.6, or `latest`.
    required: true
runs:
  using: composite
  steps:
    - shell: bash
      working-directory: ${{ runner.temp }}
      env:
        GH_TOKEN: ${{ github.token }}
        RELEASE: ${{ inputs.release }}
      run: |
        tag=()
        [[ $RELEASE == latest ]] || tag=("$RELEASE")
        gh release download "${tag[@]}" --repo gruntwork-io/terragrunt --pattern terragrunt_linux_amd64 --pattern SHA256SUMS
        sha256sum --check --ignore-missing SHA256SUMS
        install -D terragrunt_linux_amd64 terragrunt/terragrunt
        terragrunt/terragrunt --version
        echo "TERRAGRUNT=$PWD/terragrunt/terragrunt" >>"$GITHUB_ENV"
