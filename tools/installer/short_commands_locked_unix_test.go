//go:build unix

package main

import (
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// strictBazel logs its lock file mode, and any secret of a pipeline. In error mode, it fails with the message in $PROBLEM.
const strictBazel = `#!/bin/bash -p
mode=update
for word; do [[ $word != --lockfile_mode=* ]] || mode=${word#*=}; done
echo "$mode$PLAN_KEY$REPO_TOKEN" >>~/modes
[[ $mode != error || -z ${PROBLEM-} ]] || { echo "$PROBLEM" >&2; exit 48; }
echo executable: ~/helper
`

func TestLockedKeepsBazelFromWritingTheLockFile(t *testing.T) {
	d := newDesk(t)
	testtools.WriteScript(t, d.outside+"/strict", strictBazel)
	testtools.WriteScript(t, d.outside+"/locked/with_mirror", "#!/bin/sh\necho ran >>~/modes\n")
	testtools.WriteScript(t, d.outside+"/locked/tfdeploy", "#!/bin/sh\necho $PLAN_KEY $REPO_TOKEN >>~/modes\n")
	for line, want := range map[string]string{
		"PLAN_KEY=key REPO_TOKEN=token tfdeploy plan":              "error key token",
		"with_mirror make --locked":                                "update ran",
		"with_mirror --locked make":                                "error ran",
		"with_mirror --env sh --quiet --locked=true":               "error ran",
		"TFMIRROR_LOCKED=1 with_mirror make":                       "error ran",
		"TFMIRROR_LOCKED=1 with_mirror --locked=false make":        "update ran",
		"PROBLEM=--lockfile_mode=update with_mirror --locked make": "error off ran",
		"PROBLEM=syntax with_mirror --locked make 2>>~/modes || :": "error syntax",
	} {
		d.run("rm -f ~/modes; export BAZEL=~/strict; " + line)
		d.equal(line, want, strings.Join(strings.Fields(fsutil.Load(d.outside+"/modes")), " "))
	}
}

// waitingBazel goes on only after the user has seen its first line. It then fails in error mode.
const waitingBazel = `#!/bin/bash -p
[[ $* != *--lockfile_mode=off* ]] || exec echo executable: ~/helper
echo waiting >&2
until grep -q waiting ~/messages; do ((SECONDS < 30)) || exit 9; sleep 0.05; done
printf 'ERROR: outdated\nUse --lockfile_mode=update\n' >&2
exit 48
`

func TestLockedShowsBazelsProgressAtOnce(t *testing.T) {
	d := newDesk(t)
	testtools.WriteScript(t, d.outside+"/waiting", waitingBazel)
	testtools.WriteScript(t, d.outside+"/locked/with_mirror", "#!/bin/sh\necho ran >&2\n")
	d.run("BAZEL=~/waiting with_mirror --locked make 2>~/messages")
	d.equal("the messages", "waiting\nran\n", fsutil.Load(d.outside+"/messages"))
}
