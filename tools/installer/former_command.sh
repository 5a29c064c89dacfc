#!/bin/sh
# Written by tools/install of rules_tf_mirror, which replaces this file at each upgrade. If you delete it, it stays deleted.
#
# This repository no longer locks {former}. Without this file, a Makefile or a habit would run the next {former} on PATH, which ignores
# the locked versions.

# The Tab key must not print an error.
if [ -z "${COMP_LINE-}" ]; then
  echo "{former}: this repository has switched to {name}. Run {program} instead, also in your scripts and Makefiles." >&2
  echo "To run a {former} that ignores the locked versions, use its full path, or delete .rules_tf_mirror/bin/{former}." >&2
fi
exit 1
