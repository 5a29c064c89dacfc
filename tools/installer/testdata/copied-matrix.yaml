# The manual of an earlier release had this workflow. Users have copies of it.
on:
  pull_request:
  merge_group:
  push: { branches: [main] }
permissions:
  contents: read
jobs:
  lock:
    runs-on: ubuntu-latest
    outputs:
      bundle: ${{ steps.setup.outputs.bundle }}
    steps:
      - uses: actions/checkout@v7
        with: { fetch-depth: 0 }
      - uses: ./.rules_tf_mirror/actions/setup
        id: setup
        with: { bundle: true }
  plan:
    needs: lock
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix: { dir: [live/dev, live/prod] }
    steps:
      - uses: actions/checkout@v7
      - uses: ./.rules_tf_mirror/actions/use-bundle
        with:
          bundle: ${{ needs.lock.outputs.bundle }}
      # Here, sign in to your cloud with a role that can only read.
      - run: terraform init -input=false && terraform plan -input=false -lock=false
        working-directory: ${{ matrix.dir }}
