on:
  pull_request:
  merge_group:
  push: { branches: [main] } # saves the cache that pull requests restore
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
        with: { fetch-depth: 0 } # the check compares with the default branch
      - run: sudo sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0 # lets Bazel sandbox the tests on Ubuntu 24.04
      - uses: ./.rules_tf_mirror/actions/setup # which tools/install writes
        with: { check-flags: --forbid-downgrade, cache-targets: //..., with-mirror: false }
      - run: bazel run --lockfile_mode=error //:sync -- --check
      - run: bazel test --lockfile_mode=error //...
