#!/usr/bin/env bash
# Writes the files of a release into the current folder, and the release's notes to standard output.
#
#   GITHUB_REPOSITORY=OWNER/NAME .github/workflows/release_prep.sh v0.2.0
#
# More arguments go to tools/release.
set -euo pipefail
tag=$1

# In release.yaml, an earlier job names the Go that it built with.
go_version=$(find . -name other-machine.goversion -exec cat {} +)
[[ -z $go_version ]] || export GOTOOLCHAIN=$go_version

bazel build //docs:defs //docs:extensions >&2
bazel_bin=$(bazel info bazel-bin)
go run ./tools/release --tag "$tag" --bazel-bin "$bazel_bin" "${@:2}"

# Another machine must have made the same. In release.yaml, an earlier job leaves its checksums.
sums=$(find . -name other-machine.sha256)
if [[ -n $sums || -n ${GITHUB_ACTIONS:-} ]]; then
  shasum --algorithm 256 --check "$sums" >&2
fi
