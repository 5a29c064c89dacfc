# Previews pull requests, and applies main after a review of its plans.
# Requires the secret PLAN_KEY, and the environment "production" with required reviewers.
on:
  pull_request:
  push: { branches: [main] }
concurrency: deploy-${{ github.ref }}
permissions: { contents: read }
defaults: { run: { shell: bash } }
env: # no credentials here: pull requests run unreviewed code
  ROOTS: "@rules_tf_mirror//tf:roots"
  TF_CLI_ARGS_plan: -lock-timeout=5m
  TF_CLI_ARGS_apply: -lock-timeout=5m
jobs:
  preview:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    env: # add read-only credentials
      TF_CLI_ARGS_plan: -lock=false # these plans are never applied, and must not block an apply
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0 }
      - &cache
        uses: actions/cache/restore@v5 # as in test.yaml; pull requests read the entry of main, and cannot write it
        id: cache
        with:
          path: ~/.cache/bazel-downloads/content_addressable
          key: downloads-${{ hashFiles('MODULE.bazel', 'MODULE.bazel.lock') }}
          restore-keys: downloads-
      - &go
        if: steps.cache.outputs.cache-hit != 'true'
        uses: actions/setup-go@v6 # compiles the helper for the cache
        with: { go-version-file: .rules_tf_mirror/.go-version, cache: false }
      - &bazelrc
        run: echo "common --repository_cache=$HOME/.cache/bazel-downloads" >> ~/.bazelrc
      - run: bazel run "$ROOTS" -- plan --changed="refs/remotes/origin/$GITHUB_BASE_REF" --out=plans
      - if: ${{ !cancelled() }}
        run: (cat plans/summary.md || echo "Planning failed. See the log.") >> "$GITHUB_STEP_SUMMARY"

  plan:
    if: github.event_name == 'push'
    runs-on: ubuntu-latest
    # Add an env with read-only credentials that can lock states.
    outputs: { roots: "${{ steps.count.outputs.roots }}" }
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0 }
      - name: Stop while a state is unsaved, since a plan would create its resources again
        run: |
          unsaved=$(git ls-remote origin refs/unsaved/states)
          [ -n "$unsaved" ] || exit 0
          echo "::error::A backend has rejected a state. Recover it with the commands in this step's log."
          echo "git fetch origin refs/unsaved/states && git show FETCH_HEAD:unsaved.gpg | gpg --pinentry-mode loopback --decrypt | tar xv"
          echo "bazel run ROOT -- state push FILE"
          echo "git push origin :refs/unsaved/states"
          exit 1
      - *cache
      - *go
      - *bazelrc
      - name: Fill the cache for pull requests, also with what unchanged roots and tests need
        id: fill
        if: steps.cache.outputs.cache-hit != 'true'
        continue-on-error: true # an incomplete cache is not saved
        run: bazel build --nobuild //...
      - if: steps.fill.outcome == 'success'
        uses: actions/cache/save@v5
        with: { path: ~/.cache/bazel-downloads/content_addressable, key: "${{ steps.cache.outputs.cache-primary-key }}" }
      - name: Plan what has changed since the last complete apply
        run: |
          applied=$(git tag --list applied --format='%(subject)')
          git merge-base --is-ancestor "$applied" HEAD 2>/dev/null || applied=
          bazel run "$ROOTS" -- plan ${applied:+"--changed=$applied"} --out=plans
          git tag --list applied --format='%(objectname)' >plans/tag
      # After an incomplete apply or a force push there is no commit to compare with, but the tag still lists the roots.
      - name: Report the deleted roots that the summary lacks
        if: ${{ !cancelled() }}
        run: |
          [ -f plans/summary.json ] || exit 0
          bazel run "$ROOTS" -- list >"$RUNNER_TEMP/known"
          jq -r '.deleted[]' plans/summary.json >>"$RUNNER_TEMP/known"
          git tag --list applied --format='%(body)' | while read -r root; do
            if [[ $root == //* ]] && ! grep -qxF "$root" "$RUNNER_TEMP/known"; then
              echo "* **Deleted:** \`\` $root \`\`. Its resources remain, unless another root has taken over its state."
            fi
          done | tee -a "$GITHUB_STEP_SUMMARY"
      - if: ${{ !cancelled() }}
        run: (cat plans/summary.md || echo "Planning failed. See the log.") >> "$GITHUB_STEP_SUMMARY"
      - id: count
        run: echo "roots=$(jq '.roots | length' plans/summary.json)" >> "$GITHUB_OUTPUT"
      - run: tar c plans | gpg --batch --passphrase "${KEY:?}" --symmetric --output plans.gpg
        env: { KEY: "${{ secrets.PLAN_KEY }}" }
      - uses: actions/upload-artifact@v5
        with: { name: plans, path: plans.gpg, overwrite: true }

  apply:
    needs: plan
    if: needs.plan.outputs.roots != '0'
    runs-on: ubuntu-latest
    environment: production
    # Add an env with credentials that can write, from the secrets of this environment.
    permissions: { contents: write }
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0 }
      - uses: actions/setup-go@v6 # but no cache, which jobs without approval can write
        with: { go-version-file: .rules_tf_mirror/.go-version, cache: false }
      - uses: actions/download-artifact@v5
        with: { name: plans }
      - run: gpg --batch --passphrase "$KEY" --decrypt plans.gpg | tar x
        env: { KEY: "${{ secrets.PLAN_KEY }}" }
      # The runner's bazel is a wrapper that exits at once on an interrupt. This script runs without it.
      - run: bazel run --script_path="$RUNNER_TEMP/roots" "$ROOTS"
      # GitHub refuses to tag a commit whose workflows have since changed. So the tag is on an empty commit, whose message is the record.
      - name: Record that no commit is applied, and which roots may have resources
        run: |
          "$RUNNER_TEMP/roots" list >"$RUNNER_TEMP/current"
          roots=$({
            cat "$RUNNER_TEMP/current"
            jq -r '.deleted[]' plans/summary.json
            git tag --list applied --format='%(body)'
          } | grep '^//' | sort -u)
          git config user.name deploy
          git config user.email deploy@example.com
          record=$(printf 'The apply is incomplete\n\n%s\n' "$roots" | git commit-tree "$(git mktree </dev/null)")
          git push --force-with-lease="refs/tags/applied:$(cat plans/tag)" origin "$record:refs/tags/applied" || {
            echo "::error::The push was refused. If an apply has started since these plans were made, re-run all jobs of the latest run."
            exit 1
          }
      # A cancelled step is killed after ten seconds. So the apply runs in the background, in its own process group.
      - name: Apply
        run: |
          trap 'exit 130' INT TERM
          touch "$RUNNER_TEMP/apply.log"
          set -m
          "$RUNNER_TEMP/roots" apply --from=plans --auto-approve </dev/null >>"$RUNNER_TEMP/apply.log" 2>&1 &
          pid=$!
          set +m
          echo "$pid" >"$RUNNER_TEMP/apply.pid"
          tail --lines=+1 --follow --pid="$pid" "$RUNNER_TEMP/apply.log" &
          wait $!
          wait "$pid"
      - name: Interrupt the apply, and wait until its states are saved
        if: ${{ cancelled() }}
        timeout-minutes: 4 # of the five that a cancelled job has
        run: |
          pid=$(cat "$RUNNER_TEMP/apply.pid") && kill -INT -- "-$pid" || exit 0
          tail --follow --pid="$pid" "$RUNNER_TEMP/apply.log"
      - name: Record the applied commit and its roots
        run: |
          roots=$(cat "$RUNNER_TEMP/current")
          record=$(printf '%s\n\n%s\n' "$(git rev-parse HEAD)" "$roots" | git commit-tree "$(git mktree </dev/null)")
          git push --force origin "$record:refs/tags/applied"
      - if: ${{ failure() }}
        run: echo "::error::The apply is incomplete. Fix any error in the log, then re-run all jobs of the latest run to review the new plans."
      # A re-run removes artifacts, so a ref keeps the states too. Clones do not fetch it.
      - name: Encrypt and keep the states that a backend rejected, which exist only on this runner
        if: ${{ !success() }}
        run: |
          find . -name 'errored*.tfstate' >"$RUNNER_TEMP/unsaved"
          [ -s "$RUNNER_TEMP/unsaved" ] || exit 0
          echo "::error::A backend has rejected a state. Download the artifact unsaved-states before any re-run."
          tar c -T "$RUNNER_TEMP/unsaved" | gpg --batch --passphrase "${KEY:?}" --symmetric --output unsaved.gpg
          tree=$(printf '100644 blob %s\tunsaved.gpg\n' "$(git hash-object -w --no-filters unsaved.gpg)" | git mktree)
          git push origin "$(git commit-tree -m 'Unsaved states' "$tree"):refs/unsaved/states"
        env: { KEY: "${{ secrets.PLAN_KEY }}" }
      - if: ${{ !success() }}
        uses: actions/upload-artifact@v5
        with: { name: "unsaved-states-${{ github.run_attempt }}", path: unsaved.gpg, if-no-files-found: ignore }
