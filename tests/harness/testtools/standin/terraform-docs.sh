#!/bin/sh
# Stands for terraform-docs. It documents the names of variables. What it is called with must make the real one write a
# file, and the same file on all machines: else it ends with 99.
set -eu
wrong() {
  echo "the stand-in for terraform-docs: $*" >&2
  exit 99
}

config='' file='' lockfile=true values='' recursive='' dir=''
for arg; do
  case $arg in
  --config=*) config=${arg#*=} ;;
  --output-file=*) file=${arg#*=} ;;
  --lockfile=*) lockfile=${arg#*=} ;;
  --output-values=*) values=${arg#*=} ;;
  --recursive=*) recursive=${arg#*=} ;;
  --version) echo "terraform-docs version v0.20.0" && exit ;;
  -*) wrong "unknown argument $arg" ;;
  *) dir=$arg ;;
  esac
done
case $config in /*) ;; *) wrong "--config is '$config'" ;; esac
formatter=$(sed -n 's/^formatter: *//p' "$config")
[ -n "$formatter" ] || wrong "value of 'formatter' can't be empty"
[ -n "$file" ] && [ -n "$dir" ] || wrong "without a file and a folder nothing is written: $*"
[ "$lockfile$values$recursive" = falsefalsefalse ] || wrong "other files would count: $*"
[ -w "${HOME:-/none}" ] || wrong "HOME is '${HOME:-}'"

cd "$dir"
new=$(mktemp)
trap 'rm -f "$new"' EXIT
grep -q '^<!-- BEGIN_TF_DOCS -->$' "$file" || printf '\n<!-- BEGIN_TF_DOCS -->\n<!-- END_TF_DOCS -->\n' >>"$file"
{
  sed '/^<!-- BEGIN_TF_DOCS -->$/q' "$file"
  echo "Inputs ($formatter):"
  cat ./*.tf | sed -n 's/^variable "\(.*\)".*/* \1/p'
  sed -n '/^<!-- END_TF_DOCS -->$/,$p' "$file"
} >"$new"
cat "$new" >"$file"
echo "$file updated successfully"
