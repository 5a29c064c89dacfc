# A release for each tag: git tag v0.2.0 && git push origin v0.2.0
#
# It is a draft until everything is attached, since a published release may be immutable. CONTRIBUTING.md says more.
name: Release

on:
  push:
    tags: ["v*.*.*"]

permissions:
  contents: read

jobs:
  other-machine:
    # Builds all files with Go's latest patch release. The next job takes the same Go and must make the same bytes:
    # release_prep.sh compares them.
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: 1.26.x
          check-latest: true
          cache: false
      - run: |
          go run ./tools/release --tag "$GITHUB_REF_NAME"
          shasum --algorithm 256 ./*.tar.gz | tee other-machine.sha256
          go env GOVERSION | tee other-machine.goversion
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: other-machine
          path: other-machine.*

  draft:
    needs: other-machine
    permissions:
      attestations: write
      contents: write
      id-token: write
    # Pinned by tag, because the registry's check of attestations accepts no commit here.
    uses: bazel-contrib/.github/.github/workflows/release_ruleset.yaml@v7.7.0
    with:
      bazel_test_command: "true" # ci.yaml has tested the commit
      draft: true
      prerelease: false
      release_files: |
        rules_tf_mirror-*.tar.gz
        tfmirror-*.tar.gz
      tag_name: ${{ github.ref_name }}

  registry:
    needs: draft
    permissions:
      attestations: write
      contents: write
      id-token: write
    uses: ./.github/workflows/publish.yaml
    with:
      tag_name: ${{ github.ref_name }}
    secrets:
      BCR_PUBLISH_TOKEN: ${{ secrets.BCR_PUBLISH_TOKEN }}

  publish:
    # Last, when the attestations are there too.
    needs: registry
    permissions:
      contents: write
    runs-on: ubuntu-latest
    steps:
      - run: |
          gh release edit "$GITHUB_REF_NAME" --draft=false --repo "$GITHUB_REPOSITORY"
          gh api --method DELETE "repos/$GITHUB_REPOSITORY/git/refs/heads/bcr/$GITHUB_REF_NAME" # made by publish.yaml
        env:
          GH_TOKEN: ${{ github.token }}
