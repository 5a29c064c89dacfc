# Written by tools/install of rules_tf_mirror, which replaces this file at each upgrade.
name: Set up the locked Terraform
description: Checks the locked versions, caches the downloads, and gives later steps the locked Terraform, providers and modules.
inputs:
  base:
    description: The branch whose locked versions have already been checked.
    default: ${{ github.event.repository.default_branch }}
  bundle:
    description: >-
      Whether jobs with the action use-bundle follow. With "true", they restore the cache. With "full", the action uploads a bundle
      with the archives instead. In a public repository, that bundle omits those that may be private.
    default: "false"
  bundle-retention-days:
    description: How many days GitHub keeps a full bundle.
    default: "3"
  cache-targets:
    description: More target patterns whose downloads belong in the cache, such as //...
    default: ""
  check-flags:
    description: More flags for the check, such as --forbid-downgrade.
    default: ""
  lock-target:
    description: The label of the lock target, if it is not the one that the installer has found.
    default: ""
  locked:
    description: Whether later steps refuse a remote module or a unit's source that is not locked.
    default: "true"
  repository-cache:
    description: The directory of the job's own repository cache. The action then restores, prunes and saves nothing.
    default: ""
  with-mirror:
    description: Whether later steps get Terraform on PATH. A job that runs only Bazel targets does not need it.
    default: "true"
outputs:
  bundle:
    description: A digest of the checked files, or a full bundle's name and SHA-256, for the input of use-bundle.
    value: ${{ steps.export.outputs.bundle }}
runs:
  using: composite
  steps:
    - name: Choose the cache
      id: cache
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/../steps.sh" choose_cache
      env:
        INPUT_CACHE_TARGETS: ${{ inputs.cache-targets }}
        INPUT_REPOSITORY_CACHE: ${{ inputs.repository-cache }}
        REPOSITORY_IS_PRIVATE: ${{ github.event.repository.private }}
    - name: Restore the downloads
      id: restore
      if: steps.cache.outputs.key != ''
      uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
      with:
        path: ${{ steps.cache.outputs.archives }}
        key: ${{ steps.cache.outputs.key }}
        restore-keys: |
          ${{ steps.cache.outputs.same-lock }}
          ${{ steps.cache.outputs.any-lock }}
    - name: Look for tfmirror
      id: helper
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/../steps.sh" find_helper
    - name: Install Go, to compile tfmirror
      if: steps.helper.outputs.go-version != ''
      uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
      with:
        go-version: ${{ steps.helper.outputs.go-version }}
        cache: false
    - name: Look for missing downloads
      id: missing
      if: steps.cache.outputs.key != '' && steps.restore.outputs.cache-hit != 'true'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/../steps.sh" find_missing
      env:
        INPUT_CACHE_TARGETS: ${{ inputs.cache-targets }}
    - name: Stop an earlier Bazel server
      if: steps.missing.outputs.any == 'true'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/../steps.sh" stop_bazel
    - name: Check the locked versions
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/../steps.sh" check_lock
      env:
        INPUT_BASE: ${{ inputs.base }}
        INPUT_BUNDLE: ${{ inputs.bundle }}
        INPUT_CHECK_FLAGS: ${{ inputs.check-flags }}
        INPUT_LOCK_TARGET: ${{ inputs.lock-target }}
    - name: Download everything, and prune the cache
      id: fill
      if: steps.missing.outputs.any == 'true'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/../steps.sh" fill_cache
      env:
        INPUT_CACHE_TARGETS: ${{ inputs.cache-targets }}
        INPUT_LOCK_TARGET: ${{ inputs.lock-target }}
    - name: Pass the checked versions on
      id: export
      if: inputs.bundle != 'false'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/../steps.sh" export_bundle
      env:
        INPUT_BUNDLE: ${{ inputs.bundle }}
    - name: Keep private packages out of a public repository's cache
      id: withhold
      if: steps.fill.outputs.complete == 'true'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/../steps.sh" withhold_private
    - name: Save the downloads
      if: steps.withhold.outcome == 'success'
      uses: actions/cache/save@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
      with:
        path: ${{ steps.cache.outputs.archives }}
        key: ${{ steps.cache.outputs.key }}
    - name: Return private packages to this job
      if: steps.withhold.outcome == 'success'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/../steps.sh" return_private
    - name: Upload the bundle
      if: steps.export.outputs.name != ''
      continue-on-error: true # use-bundle then runs Bazel
      uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
      with:
        name: ${{ steps.export.outputs.name }}
        path: ${{ steps.export.outputs.path }}
        retention-days: ${{ inputs.bundle-retention-days }}
        compression-level: 0 # the archives are compressed already
    - name: Set up later steps
      if: inputs.with-mirror != 'false'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/../steps.sh" set_variables
      env:
        INPUT_LOCKED: ${{ inputs.locked }}
