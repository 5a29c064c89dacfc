# The manual of an earlier release had this workflow. Users have copies of it.
on:
  pull_request:
  merge_group:
  push: { branches: [main] } # saves the cache that pull requests restore
permissions:
  contents: read
jobs:
  validate:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
        with: { fetch-depth: 0 } # the check compares with the default branch
      - uses: ./.rules_tf_mirror/actions/setup
      - run: terraform -chdir=live/dev init -backend=false
      - run: terraform -chdir=live/dev validate
