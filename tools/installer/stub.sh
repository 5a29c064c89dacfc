#!/bin/bash -p
# Written by tools/install of rules_tf_mirror, which replaces this file at each upgrade. ../short_command.sh does the work.
_name=NAME _script=$0
[[ $_script == */* ]] || _script=./$_script
while [[ -L $_script ]]; do
  _link=$(readlink "$_script")
  [[ $_link == /* ]] || _link=${_script%/*}/$_link
  _script=$_link
done
_top=${_script%/*}/../..
if [[ ! -f $_top/.rules_tf_mirror/short_command.sh || ! -f $_top/MODULE.bazel ]]; then
  echo "$_name: $0 is not in a repository. Link to .rules_tf_mirror/bin/$_name instead of copying it." >&2
  exit 1
fi
# shellcheck source=/dev/null
source "$_top/.rules_tf_mirror/short_command.sh"
