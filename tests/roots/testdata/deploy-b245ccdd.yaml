# Previews pull requests, and applies main once a person has approved its plans. Set-up: docs/targets/deploying.md of rules_tf_mirror.
on:
  pull_request:
  push: { branches: [main] }
  workflow_dispatch: # without inputs, plans every root of main. With them, approves plans if the environment has no required reviewers
    inputs:
      run: { description: ID of the run that made the plans }
      plans: { description: ID of the plans to approve }
concurrency: ${{ github.workflow }}-${{ github.ref }}
jobs:
  plan:
    if: github.event_name != 'workflow_dispatch' || (inputs.plans == '' && github.ref == 'refs/heads/main')
    runs-on: ubuntu-latest
    permissions: { contents: read, actions: read, pull-requests: write, id-token: write }
    outputs: { review: "${{ steps.plan.outputs.review }}" }
    steps:
      - uses: actions/checkout@v7
        # no token for a pull request's providers
        with: { fetch-depth: 0, persist-credentials: "${{ github.event_name != 'pull_request' }}" }
      - if: github.event_name == 'pull_request'
        uses: ./.rules_tf_mirror/actions/setup # checks the lock, and caches ~/.cache/bazel-downloads/content_addressable
        with: { cache-targets: //..., with-mirror: false }
      - if: github.event_name != 'pull_request' # these plans get applied, so restore no cache
        uses: ./.rules_tf_mirror/actions/setup
        with: { repository-cache: ~/.cache/bazel-downloads, with-mirror: false }
      # The script keeps secrets and signals away from Bazel. Build events would hold the token that requests an OIDC token.
      - run: >-
          bazel run --script_path="$RUNNER_TEMP/roots" @rules_tf_mirror//tf:roots
          --bes_backend= --build_event_binary_file= --build_event_json_file= --build_event_text_file=
          --experimental_workspace_rules_log_file=/dev/null
      - if: vars.AWS_REGION != '' # OIDC. Both roles are read-only, since pull requests run unreviewed code
        uses: aws-actions/configure-aws-credentials@v6
        with:
          role-to-assume: ${{ github.event_name != 'pull_request' && vars.PLAN_ROLE || vars.PREVIEW_ROLE }}
          aws-region: ${{ vars.AWS_REGION }}
      - if: github.event_name == 'pull_request'
        run: exec "$RUNNER_TEMP/roots" ci preview --diff --lock=false --changed="refs/remotes/origin/$GITHUB_BASE_REF"
        env: { REPO_TOKEN: "${{ github.token }}" }
      - id: plan
        if: github.event_name != 'pull_request'
        run: exec "$RUNNER_TEMP/roots" ci plan --diff --lock-timeout=5m --all=${{ github.event_name == 'workflow_dispatch' }}
        env: &secrets { PLAN_KEY: "${{ secrets.PLAN_KEY }}", REPO_TOKEN: "${{ github.token }}" }
      - if: github.event_name != 'pull_request'
        uses: actions/upload-artifact@v7
        with: { name: plans, path: plans.gpg, overwrite: true }

  apply:
    needs: plan
    if: ${{ !failure() && !cancelled() && (needs.plan.outputs.review == 'true' || inputs.plans != '') }}
    runs-on: ubuntu-latest
    environment: production
    permissions: { contents: write, actions: read, id-token: write }
    steps:
      - uses: actions/checkout@v7
        with: { fetch-depth: 0 }
      - uses: actions/setup-go@v7 # but no cache, which jobs without approval can write
        with: { go-version-file: .rules_tf_mirror/.go-version, cache: false }
      - uses: actions/download-artifact@v8
        with: { name: plans, run-id: "${{ inputs.plans && inputs.run || github.run_id }}", github-token: "${{ github.token }}" }
      - run: >-
          bazel run --lockfile_mode=error --script_path="$RUNNER_TEMP/roots" @rules_tf_mirror//tf:roots
          --bes_backend= --build_event_binary_file= --build_event_json_file= --build_event_text_file=
          --experimental_workspace_rules_log_file=/dev/null
      - if: vars.AWS_REGION != '' # this role can write, trusts only the environment production, and allows sessions of six hours
        uses: aws-actions/configure-aws-credentials@v6
        with: { role-to-assume: "${{ vars.APPLY_ROLE }}", aws-region: "${{ vars.AWS_REGION }}", role-duration-seconds: 21600 }
      - id: apply
        run: exec "$RUNNER_TEMP/roots" ci apply --lock-timeout=5m
        env: *secrets
      - if: ${{ !success() && steps.apply.outcome != 'skipped' }} # waits until terraform has saved its states
        run: exec "$RUNNER_TEMP/roots" ci stop
        env: *secrets
      - if: ${{ !success() }}
        uses: actions/upload-artifact@v7
        with: { name: "unsaved-states-${{ github.run_attempt }}", path: unsaved.gpg, if-no-files-found: ignore }
