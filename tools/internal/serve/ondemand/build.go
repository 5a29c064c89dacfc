package ondemand

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/support/bazel"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// build runs a Bazel that never writes MODULE.bazel.lock, and returns its output. Error mode comes first, because without the lockfile
// Bazel queries its own registry. That mode fails if any part of the file is outdated, which must not stop a fetch: the extension reads
// its facts in every mode, and the caller compares the checksums.
func (f *Fetcher) build(ctx context.Context, labels []string, out *printer.Printer) (string, error) {
	output, err := f.buildIn(ctx, "error", labels, out)
	if err != nil && strings.Contains(output, "--lockfile_mode=update") {
		return f.buildIn(ctx, "off", labels, out)
	}
	return output, err
}

func (f *Fetcher) buildIn(ctx context.Context, lockfileMode string, labels []string, out *printer.Printer) (string, error) {
	runner := bazel.Runner{Client: f.Client, Workspace: f.Workspace, Startup: f.Startup}
	const showCauses = "--ui_event_filters=+debug,+warning" // .bazelrc may hide them, and the user's flags do not reach this command
	args := []string{"--nobuild", "--keep_going", showCauses, "--lockfile_mode=" + lockfileMode}
	cmd := runner.Command(ctx, "build", slices.Concat(args, f.BuildFlags, labels)...)
	cmd.ExtraFiles = closedDescriptors()
	output := &watchedOutput{out: out}
	cmd.Stdout, cmd.Stderr = output, output
	err := cmd.Run()
	return output.text.String(), err
}

// IsBusy reports whether another command has Bazel's server.
func (f *Fetcher) IsBusy(ctx context.Context) bool {
	if f == nil || !fsutil.Exists(filepath.Join(filepath.Dir(f.External), "server", "server.pid.txt")) { // asking would start a server
		return false
	}
	const lockIsHeld = 9
	runner := bazel.Runner{Client: f.Client, Workspace: f.Workspace, Startup: append(slices.Clone(f.Startup), "--noblock_for_lock")}
	cmd := runner.Command(ctx, "version")
	cmd.ExtraFiles = closedDescriptors()
	return cmd.Run() != nil && cmd.ProcessState.ExitCode() == lockIsHeld
}

// closedDescriptors returns the ExtraFiles that close all descriptors above standard error in a child. A new Bazel server would keep an
// inherited pipe open, and its reader would wait for hours.
func closedDescriptors() []*os.File {
	const stderr = 2
	highest := stderr
	entries, _ := os.ReadDir("/dev/fd") // on Windows, a child inherits only what it is given
	for _, entry := range entries {
		if fd, err := strconv.Atoi(entry.Name()); err == nil {
			highest = max(highest, fd)
		}
	}
	return make([]*os.File, highest-stderr)
}
