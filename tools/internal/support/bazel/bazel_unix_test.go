//go:build unix

package bazel

import (
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// recordingBazel saves its arguments, and writes the last event file that they name.
const recordingBazel = `#!/bin/sh
printf '%s\n' "$@" >arguments
for argument; do
  case $argument in --build_event_json_file=*) events=${argument#*=} ;; esac
done
[ -z "$events" ] || echo '{"workspaceInfo": {"localExecRoot": "/execroot"}}' >"$events"
`

func TestCommandsRecordNoEnvironment(t *testing.T) {
	dir := t.TempDir()
	const rulesLog = "--experimental_workspace_rules_log_file"
	usersFlags := []string{"--bes_backend=grpc://127.0.0.1:1", "--build_event_json_file=" + dir + "/events.json", rulesLog + "=rules.log"}
	b := Runner{Client: filepath.Join(dir, "bazel"), Workspace: dir, BuildFlags: usersFlags, Stderr: io.Discard}
	testtools.WriteScript(t, b.Client, recordingBazel)
	// expectOff reads the flags as Bazel does: the last one wins. It returns the JSON file.
	expectOff := func(command string, err error) string {
		t.Helper()
		values := map[string]string{}
		for argument := range strings.FieldsSeq(fsutil.Load(filepath.Join(dir, "arguments"))) {
			name, value, _ := strings.Cut(argument, "=")
			if strings.HasPrefix(name, "--bes_") || strings.HasPrefix(name, "--build_event_") || name == rulesLog {
				values[name] = value
			}
		}
		want := map[string]string{
			"--bes_backend": "", "--build_event_binary_file": "", "--build_event_json_file": "", "--build_event_text_file": "",
			rulesLog: "/dev/null",
		}
		if command == "build" {
			want["--build_event_json_file"] = values["--build_event_json_file"]
		}
		if diff := cmp.Diff(want, values); diff != "" || err != nil {
			t.Errorf("%s: %v (-want +got):\n%s", command, err, diff)
		}
		return values["--build_event_json_file"]
	}

	expectOff("fetch", b.Command(t.Context(), "fetch", usersFlags...).Run())
	_, err := b.Query(t.Context(), "//...", usersFlags)
	expectOff("query", err)
	built, err := b.Build(t.Context(), []string{"//:a"})
	if file := expectOff("build", err); built.ExecRoot != "/execroot" || fsutil.Exists(file) || fsutil.Exists(dir+"/events.json") {
		t.Errorf("build has read %+v from %s, want a file of its own that is deleted", built, file)
	}
}

func TestOnlyBuildsAndQueriesUseTheLockfile(t *testing.T) {
	for name, want := range map[string]bool{"build": true, "query": true, "config": false, "shutdown": false, "version": false} {
		args := (&Runner{Client: "bazel"}).Command(t.Context(), name).Args
		if usesIt := !slices.Contains(args, "--lockfile_mode=off"); usesIt != want {
			t.Errorf("%q uses the lockfile: %t, want %t", args, usesIt, want)
		}
	}
}
