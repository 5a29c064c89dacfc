//go:build unix

package ondemand

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// fetchWith fetches a provider with a shell script for Bazel, which runs in dir.
func fetchWith(t *testing.T, dir, script string, out *printer.Printer) error {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, "bazel"), []byte(script), 0o644); err != nil {
		t.Fatal(err)
	}
	f := &Fetcher{Client: "sh", Startup: []string{"bazel"}, Workspace: dir, External: dir}
	return f.Packages(t.Context(), []stage.Package{{Source: "acme/widget", Stamp: filepath.Join(dir, stampName), SHA256: "aa"}}, out)
}

// releaser creates a file when it is told of waiting.
type releaser struct{ file string }

func (r releaser) Write(text []byte) (int, error) {
	if bytes.Contains(text, []byte("waiting")) {
		return len(text), os.WriteFile(r.file, nil, 0o644)
	}
	return len(text), nil
}

func TestWaitingIsSaidWhileBazelWaits(t *testing.T) {
	const script = `printf 'Another command (pid=1) is running. Waiting for it' >&2; sleep 0.1; echo ' to complete on the server...' >&2
for i in $(seq 300); do [ -e told ] && echo '{"sha256": "aa"}' >package.json && exit; sleep 0.1; done; exit 1`
	dir := t.TempDir()
	if err := fetchWith(t, dir, script, &printer.Printer{Stderr: releaser{filepath.Join(dir, "told")}}); err != nil {
		t.Error(err)
	}
}

// The init with which Terragrunt prepares force-unlock must not queue behind a fetch that waits for a build.
func TestFetchedPackageNeedsNoLock(t *testing.T) {
	dir, yesterday := t.TempDir(), time.Now().AddDate(0, 0, -1)
	stamp := filepath.Join(dir, stampName)
	release, err := fsutil.Lock(t.Context(), dir, func() {})
	if err = errors.Join(err, os.WriteFile(stamp, []byte(`{"sha256": "aa"}`), 0o644), os.Chtimes(stamp, yesterday, yesterday)); err != nil {
		t.Fatal(err)
	}
	defer release()
	ended, end := context.WithCancel(t.Context())
	end() // so that waiting fails
	if err := (&Fetcher{External: dir}).Packages(ended, []stage.Package{{Stamp: stamp, SHA256: "aa"}}, nil); err != nil {
		t.Error(err)
	}
}

func TestFailureHasBazelsReason(t *testing.T) {
	const ofRule = "ERROR: An error occurred during the fetch of repository 'a':\n   Traceback (most recent call last):\nError in fail: "
	for _, output := range []string{
		"WARNING: Download from https://a.example/a.zip failed: REASON\n" + ofRule + "cannot download it",
		ofRule + "REASON\nERROR: Build did NOT complete successfully",
		"Loading:\nERROR: REASON\nERROR: Build did NOT complete successfully",
		"Starting local Bazel server\nREASON",
	} {
		err := fetchWith(t, t.TempDir(), "cat >&2 <<END\n"+output+"\nEND\nexit 1", &printer.Printer{Stderr: io.Discard})
		if err == nil || !strings.Contains(err.Error(), "REASON") || strings.Contains(err.Error(), "\n") {
			t.Errorf("got %v, want one line with the reason in:\n%s", err, output)
		}
	}
}
