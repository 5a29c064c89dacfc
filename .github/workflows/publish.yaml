# Proposes a release to the Bazel Central Registry. release.yaml calls it.
name: Bazel Central Registry

on:
  workflow_call:
    inputs:
      tag_name:
        required: true
        type: string
    secrets:
      BCR_PUBLISH_TOKEN:
        required: true

permissions:
  contents: read

jobs:
  templates:
    # The registry wants the repository's address and a maintainer. Git has neither, so a branch gets the templates that
    # are in the release's archive.
    permissions:
      contents: write
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          ref: ${{ inputs.tag_name }}
      - run: |
          gh release download "$TAG" --pattern "rules_tf_mirror-$TAG.tar.gz" --output sources.tar.gz
          tar --extract --file sources.tar.gz --strip-components=1 "rules_tf_mirror-${TAG#v}/.bcr"

          # The registry's present maintainers stay. The first one is who makes the first release.
          status=$(curl --silent --retry 5 --output published.json --write-out '%{http_code}' \
            https://bcr.bazel.build/modules/rules_tf_mirror/metadata.json)
          case $status in
            200) ;;
            404) jq --null-input --arg name "$GITHUB_ACTOR" --argjson id "$GITHUB_ACTOR_ID" \
              '{maintainers: [{github: $name, github_user_id: $id, name: $name}]}' >published.json ;;
            *) echo "The registry answers $status" >&2 && exit 1 ;;
          esac
          jq --slurpfile published published.json '.maintainers = $published[0].maintainers' \
            .bcr/metadata.template.json >metadata.json
          mv metadata.json .bcr/metadata.template.json

          git switch --create "bcr/$TAG"
          git add .bcr
          git -c user.name="$GITHUB_ACTOR" -c user.email="$GITHUB_ACTOR@users.noreply.github.com" \
            commit --message "Templates of $TAG for the Bazel Central Registry"
          git push --force origin "bcr/$TAG"
        env:
          GH_TOKEN: ${{ github.token }}
          TAG: ${{ inputs.tag_name }}

  publish:
    needs: templates
    permissions:
      attestations: write
      contents: write
      id-token: write
    # Pinned by tag, because the registry's check of attestations accepts no commit here.
    uses: bazel-contrib/publish-to-bcr/.github/workflows/publish.yaml@v1.7.0
    with:
      registry_fork: ${{ github.repository_owner }}/bazel-central-registry
      tag_name: ${{ inputs.tag_name }}
      templates_ref: bcr/${{ inputs.tag_name }}
    secrets:
      publish_token: ${{ secrets.BCR_PUBLISH_TOKEN }}
