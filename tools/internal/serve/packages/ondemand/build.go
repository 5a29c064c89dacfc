package ondemand

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/support/bazel"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// withoutWaiting are the startup options of a command that fails while another one has the server.
var withoutWaiting = []string{"--noblock_for_lock"}

// build runs `bazel build --nobuild`, which fetches the repositories of labels, and returns Bazel's output.
func (f *Fetcher) build(ctx context.Context, labels []string, out *printer.Printer) (string, error) {
	return f.run(ctx, "build", slices.Concat([]string{"--nobuild"}, f.BuildFlags, labels), out)
}

// refetch runs `bazel fetch --force`, so that Bazel downloads the archives of repositories again that it already has. It discards Bazel's
// output.
func (f *Fetcher) refetch(ctx context.Context, all []repository, out *printer.Printer) error {
	args := []string{"--force"}
	for _, r := range all {
		args = append(args, "--repo=@@"+r.name)
	}
	_, err := f.run(ctx, "fetch", args, out)
	return err
}

// run runs the Bazel command name without writing MODULE.bazel.lock, and returns its output. It tries --lockfile_mode=error first, because
// without the lock file Bazel queries its own registry. If Bazel finds any part of that file outdated, run repeats the command with
// --lockfile_mode=off. That is safe: the extension reads its facts in every mode, and the caller compares the checksums.
func (f *Fetcher) run(ctx context.Context, name string, args []string, out *printer.Printer) (string, error) {
	output, err := f.runIn(ctx, "error", name, args, out)
	if err != nil && strings.Contains(output, "--lockfile_mode=update") {
		return f.runIn(ctx, "off", name, args, out)
	}
	return output, err
}

// runIn runs one Bazel command with --keep_going in the given lock file mode, and returns both of its streams without printing them. If
// Bazel is not on PATH, the error says how to install it. It waits if another command has Bazel's server, and tells the user so.
func (f *Fetcher) runIn(ctx context.Context, lockfileMode, name string, args []string, out *printer.Printer) (string, error) {
	const showCauses = "--ui_event_filters=+debug,+warning" // .bazelrc may hide them, and the user's flags do not reach this command
	cmd := f.command(ctx, nil, name, slices.Concat([]string{"--keep_going", showCauses, "--lockfile_mode=" + lockfileMode}, args)...)
	output := &watchedOutput{out: out}
	cmd.Stdout, cmd.Stderr = output, output
	err := cmd.Run()
	if errors.Is(err, exec.ErrNotFound) {
		err = errors.New("bazel is not on PATH. Install Bazelisk (https://github.com/bazelbuild/bazelisk), or set BAZEL to its path")
	}
	return output.text.String(), err
}

// command returns an unstarted Bazel command in the workspace, which inherits no descriptor above standard error. The client is f.Client,
// or else $BAZEL, or else bazel.
func (f *Fetcher) command(ctx context.Context, startup []string, name string, args ...string) *exec.Cmd {
	runner := bazel.Runner{Client: cmp.Or(f.Client, os.Getenv("BAZEL"), "bazel"), Workspace: f.Workspace}
	runner.Startup = slices.Concat(f.Startup, startup)
	cmd := runner.Command(ctx, name, args...)
	cmd.ExtraFiles = closedDescriptors()
	return cmd
}

// foundExternal has the results of findExternal, by workspace.
var foundExternal sync.Map

// external returns the directory OUTPUT_BASE/external, which has Bazel's repositories. It returns "" if neither f.External nor an earlier
// findExternal has told it.
func (f *Fetcher) external() string {
	found, _ := foundExternal.Load(f.Workspace)
	dir, _ := found.(string)
	return cmp.Or(f.External, dir)
}

// findExternal runs `bazel info output_base`, and remembers the answer for external, in all fetchers of this workspace. It returns false if
// Bazel fails, and also, without starting Bazel, if the directory is known already.
func (f *Fetcher) findExternal(ctx context.Context, startup []string) bool {
	if f.external() != "" {
		return false
	}
	output, err := f.command(ctx, startup, "info", "output_base").Output()
	lines := strings.Split(strings.TrimSpace(string(output)), "\n") // a script around Bazel may print its own lines first
	if err == nil {
		foundExternal.Store(f.Workspace, filepath.Join(lines[len(lines)-1], "external"))
	}
	return err == nil
}

// IsBusy reports whether another command is using Bazel's server. It runs `bazel --noblock_for_lock version`, which may start a server. It
// returns false without that for a nil fetcher, and if f.External shows that no server is running. Any other failure of Bazel also gives
// false.
func (f *Fetcher) IsBusy(ctx context.Context) bool {
	if f == nil || f.External != "" && !fsutil.Exists(filepath.Join(filepath.Dir(f.External), "server", "server.pid.txt")) {
		return false
	}
	const lockIsHeld = 9
	cmd := f.command(ctx, withoutWaiting, "version")
	return cmd.Run() != nil && cmd.ProcessState.ExitCode() == lockIsHeld
}

// closedDescriptors returns the ExtraFiles that close all descriptors above standard error in a child. A new Bazel server would keep an
// inherited pipe open, and its reader would wait for hours.
func closedDescriptors() []*os.File {
	const stderr = 2
	highest := stderr
	for _, name := range fsutil.Names("/dev/fd") { // on Windows, a child inherits only what it is given
		if fd, err := strconv.Atoi(name); err == nil {
			highest = max(highest, fd)
		}
	}
	return make([]*os.File, highest-stderr)
}
