on: pull_request
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # --base needs origin/main
      - uses: actions/setup-go@v6 # only with git_override
        id: go
        with: { go-version: "1.26", cache: false }
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cache/bazel-downloads/content_addressable
            ~/.cache/go-build
            ~/go/pkg/mod
          key: downloads-${{ steps.go.outputs.go-version }}-${{ hashFiles('MODULE.bazel', 'MODULE.bazel.lock') }}
          restore-keys: downloads-
      - run: echo "common --repository_cache=$HOME/.cache/bazel-downloads" >> ~/.bazelrc
      - run: bazel run --lockfile_mode=off //:providers_lock -- --check --base refs/remotes/origin/main --forbid-downgrade
      - run: bazel run --lockfile_mode=error @rules_tf_mirror//tf:sync -- --check
      - run: bazel test --lockfile_mode=error //...
