on: [pull_request, merge_group]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # --base needs origin/main
      - uses: actions/cache@v5
        id: cache
        with:
          path: ~/.cache/bazel-downloads/content_addressable
          key: downloads-${{ hashFiles('MODULE.bazel', 'MODULE.bazel.lock') }}
          restore-keys: downloads-
      - if: steps.cache.outputs.cache-hit != 'true'
        uses: actions/setup-go@v6 # compiles tfmirror for the cache
        with: { go-version-file: .rules_tf_mirror/.go-version, cache: false }
      - run: sudo sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0 # lets Bazel sandbox the tests on Ubuntu 24.04
      - run: echo "common --repository_cache=$HOME/.cache/bazel-downloads" >> ~/.bazelrc
      - run: | # before the check, Bazel may read the lockfile only if it equals main's
          mode=off
          case $GITHUB_EVENT_NAME in pull_request | merge_group)
            [ -f MODULE.bazel.lock ] && [ ! -L MODULE.bazel.lock ] &&
              git diff --quiet refs/remotes/origin/main -- MODULE.bazel.lock && mode=error
          esac
          bazel run --lockfile_mode=$mode //:providers_lock -- --check --base refs/remotes/origin/main --forbid-downgrade
      - run: bazel run --lockfile_mode=error //:sync -- --check
      - run: bazel test --lockfile_mode=error //...
      - if: steps.cache.outputs.cache-hit != 'true' # drops the downloads that this job has not used
        run: find ~/.cache/bazel-downloads/content_addressable -name file ! -newer MODULE.bazel -delete
