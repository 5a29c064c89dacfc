# shellcheck shell=sh disable=SC2016,SC3028
# Written by tools/install of rules_tf_mirror, which replaces this file at each upgrade.
#
# To put this checkout's short commands first on PATH in Bash or zsh, run: source .rules_tf_mirror/activate
# In another shell of the sh family, run this in the directory of MODULE.bazel: . .rules_tf_mirror/activate
#
# PATH gets a directory of links outside the checkout, so that a branch cannot add a program such as git to it. Shells skip a link whose
# script is missing, so a script that is added later works at once. The links are not in a cache: after a cleanup plain Terraform would
# run, and a restored cache could add any program. Their directory ends in .rules_tf_mirror/bin, so that the links of a workspace in the
# subdirectory terraform do not collide with the link of that name.
#
# A new shell makes the links, because the user's may have aliases, or functions that run at each cd.
if _tfmirror_links=$(/bin/sh -ec '
  bin=$(CDPATH= cd -P -- "$(dirname -- "$1")/.." && pwd)/.rules_tf_mirror/bin
  links=${XDG_DATA_HOME:-$HOME/.local/share}/rules_tf_mirror$bin
  mkdir -p "$links"
  for name in terraform tofu terragrunt tflint tflock tfdeploy with_mirror; do
    [ "$(readlink "$links/$name")" = "$bin/$name" ] || ln -sf "$bin/$name" "$links"
  done
  printf %s "$links"
' activate "$(if [ -n "${ZSH_VERSION-}" ]; then printf %s "$0"; else printf %s "${BASH_SOURCE:-.rules_tf_mirror/activate}"; fi)"); then
  export PATH="$_tfmirror_links:${PATH#"$_tfmirror_links":}"
  unset _tfmirror_links
else
  unset _tfmirror_links
  echo "activate: the short commands are NOT on PATH. If ~/.local/share is not writable, export XDG_DATA_HOME with another directory." >&2
  return 1
fi
