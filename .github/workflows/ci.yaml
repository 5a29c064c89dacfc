name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
  schedule:
    - cron: "17 4 * * 1" # a new Bazel, Go or vulnerability shows without a change of ours

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.ref != 'refs/heads/main' }}

jobs:
  test:
    # The two commands of the README, on each system with the newest release of each Bazel.
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest]
        bazel: [7.x, 8.x, 9.x]
        include:
          - os: ubuntu-latest
            bazel: last_rc
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    continue-on-error: ${{ matrix.bazel == 'last_rc' }}
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/setup
        with:
          bazel: ${{ matrix.bazel }}
      - uses: opentofu/setup-opentofu@v1 # a newer tofu than the pinned one
        if: matrix.bazel == '9.x'
        with:
          tofu_version: 1.12.6
          tofu_wrapper: false
      - run: echo "TOFU=$(command -v tofu)" >>"$GITHUB_ENV"
        if: matrix.bazel == '9.x'
      - run: sudo apt-get update && sudo apt-get install --yes zsh
        if: runner.os == 'Linux'
      - uses: ./.github/actions/terragrunt
        if: runner.os == 'Linux'
        with:
          release: v1.0.6
      - run: ./tools/quickstart
      - run: TEST_RESULTS=$RUNNER_TEMP/results ./tools/test
      - run: TEST_RESULTS=$RUNNER_TEMP/results ./tools/test --slow

  readme:
    # The same two commands as a new user runs them: with Bazelisk as `bazel`, which the runner has, and no variable of ours.
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: 1.26.x
          check-latest: true
      - run: ./tools/quickstart
      - run: ./tools/test

  bazel:
    # The short tests as Bazel's own targets, with the release in .bazelversion.
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: 1.26.x
          check-latest: true
      - run: bazel test //...

  strict:
    # What Bazel will demand of everybody one day. TestMetadata has --incompatible_require_repo_extension_metadata=all.
    runs-on: ubuntu-latest
    timeout-minutes: 90
    env:
      BAZEL_FLAGS: --incompatible_no_implicit_file_export
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/setup
        with:
          bazel: 9.x
      - run: go test -timeout 75m ./tests/e2e

  releases:
    # The end-to-end tests on Bazel 8.7.0. One of them takes a lockfile to the newest Bazel 9 and back.
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/setup
        with:
          bazel: 8.7.0
      - run: |
          OTHER_BAZEL=$(BAZEL='' USE_BAZEL_VERSION=9.x go run ./tests/testtools/cmd/findbazel)
          export OTHER_BAZEL
          go test -timeout 75m ./tests/e2e

  online:
    # Each week with the real registries, release sites, tools and bots. Other runs have replacements for them.
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/setup
        with:
          bazel: 9.x
      - name: The newest Terragrunt, for the README's commands
        if: runner.os == 'Linux'
        uses: ./.github/actions/terragrunt
        with:
          release: latest
      - run: go test -v -timeout 45m -run TestOnline ./tests/e2e
        env:
          ONLINE: 1
      - name: The tests of tflint and terraform-docs with the real ones
        run: |
          go install github.com/terraform-linters/tflint@v0.64.0
          go install github.com/terraform-linters/tflint-ruleset-terraform@v0.15.0
          go install github.com/terraform-docs/terraform-docs@v0.20.0
          bin=$(go env GOPATH)/bin
          export TFLINT=$bin/tflint TFLINT_RULESET=$bin/tflint-ruleset-terraform TERRAFORM_DOCS=$bin/terraform-docs
          go test -run TestLint ./tests/e2e
      - name: Many machines with one bazel-remote
        run: |
          go -C tests/bazel_remote build -o "$RUNNER_TEMP/bazel-remote" github.com/buchgr/bazel-remote/v2
          BAZEL_REMOTE=$RUNNER_TEMP/bazel-remote go test -v -timeout 30m -run TestFleet ./tests/e2e
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - name: What docs/integrations/bots.md says about Renovate
        run: |
          npm install --prefix "$RUNNER_TEMP/renovate" renovate@44
          RENOVATE=$RUNNER_TEMP/renovate/node_modules/.bin/renovate go test -v -run TestRenovate ./tests/bots

  newest-terragrunt:
    # serve_units relies on the private layout of Terragrunt's cache, which any release may change.
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/setup
      - uses: ./.github/actions/terragrunt
        with:
          release: latest
      - name: The packages whose tests run Terragrunt
        run: grep -rl --include='*_test.go' '"TERRAGRUNT"' ./tools ./tests/e2e | xargs dirname | sort -u | xargs go test -timeout 75m

  aws:
    # Fast plans and the wrapper with the real hashicorp/aws, against an S3 server on loopback.
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/setup
      - run: go run ./tests/testtools/cmd/fetchtools --require AWS_MIRROR >>"$GITHUB_ENV"
      - name: Install SeaweedFS
        working-directory: ${{ runner.temp }}
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release download 4.18 --repo seaweedfs/seaweedfs --pattern linux_amd64.tar.gz
          tar -xzf linux_amd64.tar.gz
          echo "WEED=$PWD/weed" >>"$GITHUB_ENV"
      - run: sudo sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0 # the tests enter a network namespace
      - name: Test, and accept no skip
        shell: bash
        run: |
          go test -v -timeout 30m -run '^TestFastPlansWithAWS$' ./tools/internal/run/root -aws.all | tee "$RUNNER_TEMP/log"
          go test -v -timeout 15m -run '^TestWithAWS$' ./tools/internal/serve/wrapper | tee -a "$RUNNER_TEMP/log"
          if grep -e '--- SKIP' "$RUNNER_TEMP/log"; then exit 1; fi

  build:
    # Without Bazel, for every system that a release has a helper for.
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      matrix:
        platform: [linux/amd64, linux/arm64, darwin/amd64, darwin/arm64, windows/amd64, windows/arm64]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: 1.26.x
          check-latest: true
      - run: |
          export GOOS=${PLATFORM%/*} GOARCH=${PLATFORM#*/}
          go build ./...
          go vet ./...
          go -C tests/provider vet ./...
        env:
          PLATFORM: ${{ matrix.platform }}

  race:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/setup
      - run: go list ./... | grep -v /tests/e2e | xargs go test -race -timeout 45m

  fuzz:
    # Each week, ten minutes for each fuzz target. The other jobs run the seeds.
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: 1.26.x
          check-latest: true
      - run: |
          status=0
          while IFS=: read -r file declaration; do
            go test -run '^$' -fuzz "^${declaration#func }\$" -fuzztime 10m -fuzzminimizetime 5s "$(dirname "$file")" </dev/null || status=1
          done < <(grep -ro --include='*_test.go' '^func Fuzz[A-Za-z0-9_]*' .)
          exit $status
      - name: What to add to the seeds
        if: failure()
        run: git add --intent-to-add . && git diff

  vulnerabilities:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: 1.26.x
          check-latest: true
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...

  passed:
    # The one check that protects the branch. A job that is not for this event is skipped, which is all right.
    if: always()
    needs: [test, readme, bazel, strict, releases, online, newest-terragrunt, aws, build, race, fuzz, vulnerabilities]
    runs-on: ubuntu-latest
    timeout-minutes: 5
    steps:
      - if: contains(needs.*.result, 'failure') || contains(needs.*.result, 'cancelled')
        run: exit 1
