//go:build unix

package wrapper_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
)

// fetchingBazel stands for a Bazel that restores one repository, and fails if it cannot. tests/e2e has the real one.
const fetchingBazel = `#!/bin/sh
echo bazel >> "$HOME/commands"
echo PROGRESS >&2
for arg; do case $arg in --build_event_json_file=*) : > "${arg#*=}";; esac; done
mv "$HOME/expunged" "$HOME/external/demo_1.0.0"
`

func TestLostPackageIsFetchedOnDemand(t *testing.T) {
	t.Parallel()
	b := newBed(t, provider.Terraform)
	index, bazel := filepath.Join(b.home, "execroot", "index.json"), filepath.Join(b.home, "bazel")
	flags := slices.Concat(b.flags, []string{"--index", index, "--fast-plans=false"})
	b.publish("demo", "1.0.0")
	b.flags = flags
	const deferred = `{"deferred": {"packages": [{"source": %q, "version": "1.0.0", "repository": "demo_1.0.0"}]}}`
	b.write(index, fmt.Sprintf(deferred, source("demo")))
	testtools.WriteScript(t, bazel, fetchingBazel)
	b = b.with("BAZEL="+bazel, "BUILD_WORKSPACE_DIRECTORY="+b.home)
	b.write("main.tf", oneFile)
	b.want(0, "init", "init")
	b.want(0, "validate", "validate")

	repository := filepath.Join(b.home, "external", "demo_1.0.0")
	b.must(os.Rename(repository, filepath.Join(b.home, "expunged")))
	b.want(0, "version", "version")
	if r := b.want(0, "bazel validate", "validate"); strings.Count(r.Stderr, "\n") != 1 {
		t.Errorf("want one line for a fetch:\n%s", r.Stderr)
	}
	b.want(0, "validate", "validate")

	b.remove(repository)
	b.wantIn(b.want(1, "bazel validate", "validate").Stderr, "PROGRESS")
}
