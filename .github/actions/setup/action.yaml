name: Set up
description: Go, terraform, tofu, providers, and one Bazel for the whole job.
inputs:
  bazel:
    description: A version as Bazelisk takes it, such as 9.x. Empty is the release that tools/test asks for.
    default: ""
runs:
  using: composite
  steps:
    - uses: actions/setup-go@v7
      with:
        go-version: 1.27.x
        check-latest: true
    - name: Prepare Ubuntu
      # AppArmor denies the user namespaces that Bazel's sandbox and the tests without a network need.
      if: runner.os == 'Linux'
      shell: bash
      run: |
        sudo sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0
        sudo apt-get update
        sudo apt-get install --yes --no-install-recommends busybox-static zsh
    - name: Download and verify the tools
      # Tests would skip what is missing, so this step fails instead.
      shell: bash
      run: go run ./tests/cmd/fetchtools --require >>"$GITHUB_ENV"
    - name: Settle on one Bazel
      # In an hour, 9.x may be another release. findbazel prints the path of Bazelisk's download.
      shell: bash
      env:
        USE_BAZEL_VERSION: ${{ inputs.bazel }}
      run: |
        bazelisk=$(command -v bazelisk)
        bazel=$(BAZEL=$bazelisk go run ./tests/cmd/findbazel)
        "$bazel" --version
        echo "BAZEL=$bazel" >>"$GITHUB_ENV"
