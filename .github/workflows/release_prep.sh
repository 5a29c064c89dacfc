#!/usr/bin/env bash
# Writes the files of a release into the current folder, and the release's notes to standard output.
#
#   GITHUB_REPOSITORY=OWNER/NAME .github/workflows/release_prep.sh v0.2.0
#
# More arguments go to tools/release.
set -euo pipefail
tag=$1
version=${tag#v}

# In release.yaml, an earlier job names the Go that it built with.
go_version=$(find . -name other-machine.goversion -exec cat {} +)
[[ -z $go_version ]] || export GOTOOLCHAIN=$go_version

go run ./tools/release --tag "$tag" "${@:2}" >&2

# Another machine must have made the same. In release.yaml, an earlier job leaves its checksums.
sums=$(find . -name other-machine.sha256)
if [[ -n $sums || -n ${GITHUB_ACTIONS:-} ]]; then
  shasum --algorithm 256 --check "$sums" >&2
fi

# For registry.bazel.build, which shows the API of each module.
bazel build //docs:defs //docs:extensions >&2
tar --sort=name --owner=0 --group=0 --numeric-owner --mtime=@0 -cf - -C "$(bazel info bazel-bin)" docs/defs.binaryproto docs/extensions.binaryproto |
  gzip -n >"rules_tf_mirror-$tag.docs.tar.gz"

cat <<END
\`\`\`starlark
# MODULE.bazel
bazel_dep(name = "rules_tf_mirror", version = "$version")
\`\`\`

[Start](https://github.com/$GITHUB_REPOSITORY/tree/$tag#readme) shows the rest. Built with $(go env GOVERSION).

END
# What CHANGELOG.md says about this version.
awk -v version="$version" '/^## /{found = index($0, "## " version) == 1; next} found' CHANGELOG.md
