# Written by tools/install of rules_tf_mirror, which replaces this file at each upgrade.
name: Use the locked Terraform without Bazel
description: Gives later steps the locked Terraform, providers and modules, which an earlier job's setup action has checked.
inputs:
  bundle:
    description: The output "bundle" of the setup action.
    required: true
  locked:
    description: Whether later steps refuse a remote module or a unit's source that is not locked.
    default: "true"
  repository-cache:
    description: The directory of the job's own repository cache. The action then restores nothing.
    default: ""
runs:
  using: composite
  steps:
    - name: Choose the cache
      id: cache
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/../steps.sh" choose_cache
      env:
        INPUT_REPOSITORY_CACHE: ${{ inputs.repository-cache }}
        REPOSITORY_IS_PRIVATE: ${{ github.event.repository.private }}
    - name: Compare the checked files, or name the artifact
      id: artifact
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/../steps.sh" read_input
      env:
        INPUT_BUNDLE: ${{ inputs.bundle }}
    - name: Restore the downloads
      if: steps.cache.outputs.key != '' && steps.artifact.outputs.name == ''
      uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
      with:
        path: ${{ steps.cache.outputs.archives }}
        key: ${{ steps.cache.outputs.key }}
        restore-keys: |
          ${{ steps.cache.outputs.same-lock }}
          ${{ steps.cache.outputs.any-lock }}
    - name: Download the bundle
      id: download
      if: steps.artifact.outputs.name != ''
      continue-on-error: true # it has expired before a late rerun
      uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
      with:
        name: ${{ steps.artifact.outputs.name }}
        path: ${{ steps.artifact.outputs.path }}
    - name: Verify and unpack the bundle
      id: unpack
      if: steps.artifact.outputs.name != ''
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/../steps.sh" unpack_bundle
      env:
        DOWNLOAD_OUTCOME: ${{ steps.download.outcome }}
        INPUT_BUNDLE: ${{ inputs.bundle }}
    - name: Look for tfmirror
      id: helper
      if: steps.artifact.outputs.name == '' || steps.unpack.outputs.falls-back == 'true'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/../steps.sh" find_helper
    - name: Install Go, to compile tfmirror
      if: steps.helper.outputs.go-version != ''
      uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
      with:
        go-version: ${{ steps.helper.outputs.go-version }}
        cache: false
    - name: Set up later steps
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/../steps.sh" set_variables
      env:
        INPUT_LOCKED: ${{ inputs.locked }}
