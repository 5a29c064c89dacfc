# The manual's workflow before the installer wrote actions. Users have copies of it.
on:
  pull_request:
  merge_group:
  push: { branches: [main] }
permissions:
  contents: read
jobs:
  validate:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # --base needs origin/main
      - uses: actions/cache@v5
        id: cache
        with:
          path: |
            ~/.cache/bazel-downloads/content_addressable
            ~/.cache/bazelisk
          key: downloads-${{ hashFiles('.bazelversion', 'MODULE.bazel', 'MODULE.bazel.lock') }}
          restore-keys: downloads-
      - if: steps.cache.outputs.cache-hit != 'true'
        uses: actions/setup-go@v6
        with: { go-version-file: .rules_tf_mirror/.go-version, cache: false }
      - run: echo "common --repository_cache=$HOME/.cache/bazel-downloads" >> ~/.bazelrc
      - run: | # before the check, Bazel may read the lockfile only if it equals main's
          mode=off
          case $GITHUB_EVENT_NAME in pull_request | merge_group)
            [ -f MODULE.bazel.lock ] && [ ! -L MODULE.bazel.lock ] &&
              git diff --quiet refs/remotes/origin/main -- MODULE.bazel.lock && mode=error
          esac
          bazel run --lockfile_mode=$mode //:providers_lock -- --check --base refs/remotes/origin/main
      - run: bazel run @tf_toolchains//:with_mirror -- --locked --env=github >> "$GITHUB_ENV" # for all later steps
      - run: terraform -chdir=live init -backend=false
      - run: terraform -chdir=live validate
      - if: steps.cache.outputs.cache-hit != 'true' # fetches everything, and drops the rest
        run: |
          bazel build --@rules_tf_mirror//tf:on_demand=false @tf_toolchains//:with_mirror
          find ~/.cache/bazel-downloads/content_addressable -name file ! -newer MODULE.bazel -delete
