#!/bin/sh
# Usage: push.sh HOST/REPOSITORY
# Pushes an image to a local registry, which has neither TLS nor authentication.
set -eu
layout=@IMAGE@
registry=http://${1%%/*}
api=$registry/v2/${1#*/}
digest=$(grep -o 'sha256:[0-9a-f]*' "$layout/index.json")

request() { curl --noproxy '*' --fail --silent --show-error "$@"; }

for blob in "$layout"/blobs/sha256/*; do
  upload=$(request -X POST -D - -o /dev/null "$api/blobs/uploads/" | tr -d '\r' | sed -n 's/^[Ll]ocation: //p')
  [ -n "$upload" ]
  case $upload in /*) upload=$registry$upload ;; esac
  case $upload in *\?*) upload="$upload&" ;; *) upload="$upload?" ;; esac
  request -X PUT -H 'Content-Type: application/octet-stream' --data-binary "@$blob" "${upload}digest=sha256:${blob##*/}"
done
request -X PUT -H 'Content-Type: application/vnd.oci.image.manifest.v1+json' \
  --data-binary "@$layout/blobs/sha256/${digest#sha256:}" "$api/manifests/$digest"
echo "Pushed $1@$digest"
