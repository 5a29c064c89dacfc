#!/bin/sh
# Usage: image.sh PROGRAM DIRECTORY
# Writes an OCI image layout whose only layer has the program. The same program gives the same bytes.
set -eu
name=$(basename "$1")
layout=$2
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
mkdir -p "$layout/blobs/sha256"

digest() { { sha256sum "$1" 2>/dev/null || shasum -a 256 "$1"; } | cut -d ' ' -f 1; }

# blob MEDIA_TYPE FILE stores a file, and prints its descriptor.
blob() {
  cp "$2" "$layout/blobs/sha256/$(digest "$2")"
  printf '{"mediaType":"application/vnd.oci.image.%s","digest":"sha256:%s","size":%d}' "$1" "$(digest "$2")" $(($(wc -c <"$2")))
}

install -m 755 "$1" "$work/$name"
TZ=UTC touch -t 200001010000 "$work/$name"
case $(tar --version) in
  *GNU*) set -- --owner=0 --group=0 ;;
  *) set -- --uid 0 --gid 0 ;;
esac
tar -c -f "$work/layer" --format=ustar --numeric-owner "$@" -C "$work" "$name"

printf '{"architecture":"amd64","os":"linux","config":{"Entrypoint":["/%s"]},"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
  "$name" "$(digest "$work/layer")" >"$work/config"
printf '{"schemaVersion":2,"mediaType":"application/vnd.oci.image.manifest.v1+json","config":%s,"layers":[%s]}' \
  "$(blob config.v1+json "$work/config")" "$(blob layer.v1.tar "$work/layer")" >"$work/manifest"
printf '{"schemaVersion":2,"manifests":[%s]}' "$(blob manifest.v1+json "$work/manifest")" >"$layout/index.json"
printf '{"imageLayoutVersion":"1.0.0"}' >"$layout/oci-layout"
