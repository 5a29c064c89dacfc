on:
  pull_request:
  merge_group:
  push: { branches: [main] }
  workflow_dispatch:
    inputs:
      run: { description: The ID of the run whose plans you approve. Leave it empty to plan main. }
concurrency: terraform-${{ github.ref }}
permissions: { contents: read, id-token: write }
jobs:
  check:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: ./.rules_tf_mirror/actions/setup
      # Sign in to read, except for forks.
      - if: github.event.pull_request.head.repo.full_name == github.repository
        run: ci/plan "$GITHUB_BASE_REF"
  apply:
    needs: check
    if: inputs.run && github.ref == 'refs/heads/main'
    runs-on: ubuntu-latest
    environment: production
    permissions: { actions: read, contents: write, id-token: write }
    steps:
      - &checkout
        uses: actions/checkout@v7
        with: { fetch-depth: 0 }
      - &go
        uses: actions/setup-go@v7
        with: { go-version-file: .rules_tf_mirror/.go-version, cache: false }
      - name: Accept only a run of this commit on main # a pull request could forge plans
        env: { RUN: "${{ inputs.run }}", GH_TOKEN: "${{ github.token }}" }
        run: |
          [[ $RUN =~ ^[0-9]+$ && $(gh api "repos/$GITHUB_REPOSITORY/actions/runs/$RUN" | jq '
            .head_sha == env.GITHUB_SHA and .head_branch == "main" and .head_repository.full_name == env.GITHUB_REPOSITORY
            and (.event | IN("push", "workflow_dispatch"))') == true ]] ||
            { echo "::error::That is not the ID of a run that has planned the latest commit of main."; exit 1; }
      - uses: actions/download-artifact@v8
        with: { name: plans, run-id: "${{ inputs.run }}", github-token: "${{ github.token }}" }
      # Sign in to write.
      - run: .rules_tf_mirror/bin/with_mirror --locked ci/apply || test $? = 10
        env: &key
          PLAN_KEY: ${{ secrets.PLAN_KEY }}
  plan: # also after apply, for the directories that have waited
    needs: [check, apply]
    if: ${{ !failure() && !cancelled() && github.ref == 'refs/heads/main' }}
    runs-on: ubuntu-latest
    steps:
      - *checkout
      - *go
      # Sign in to read.
      - run: .rules_tf_mirror/bin/with_mirror --locked ci/plan applied
        env: *key
      - id: upload
        uses: actions/upload-artifact@v7
        with: { name: plans, path: plans.enc, overwrite: true, if-no-files-found: ignore }
      - if: steps.upload.outputs.artifact-id
        run: echo "::notice::To apply these plans, run gh workflow run terraform.yaml -f run=$GITHUB_RUN_ID"
