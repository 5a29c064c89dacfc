package lockfile_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"rules_tf_mirror/tools/internal/format/lockfile"
)

// Only an affected Bazel whose command wrote the lockfile has to be stopped. Without a client, that leaves a notice.
// tests/e2e stops a real server.
func TestPrepareEdit(t *testing.T) {
	for _, name := range []string{"PATH", "BAZEL", "BAZEL_REAL"} {
		t.Setenv(name, "")
	}
	for _, c := range []struct {
		version string
		written time.Duration // relative to the start of the command
		atRisk  bool
	}{
		{"8.7.0", time.Hour, true}, {"9.1.0", time.Hour, true}, {"no_version", time.Hour, true},
		{"9.1.0", -time.Hour, false}, {"8.8.0", time.Hour, false}, {"9.3.0rc1", time.Hour, false}, {"10.0.0", time.Hour, false},
	} {
		base, path := t.TempDir(), filepath.Join(t.TempDir(), "MODULE.bazel.lock")
		err := errors.Join(os.Mkdir(filepath.Join(base, "install"), 0o755), os.Mkdir(filepath.Join(base, "server"), 0o755),
			os.WriteFile(filepath.Join(base, "server/server.pid.txt"), nil, 0o644),
			os.WriteFile(path, []byte("{}"), 0o644), os.Chtimes(path, time.Time{}, time.Now().Add(c.written)))
		for name, text := range map[string]string{"DO_NOT_BUILD_HERE": filepath.Dir(path), "lock": "", "install/build-label.txt": c.version} {
			err = errors.Join(err, os.WriteFile(filepath.Join(base, name), []byte(text), 0o644))
		}
		if err != nil {
			t.Fatal(err)
		}
		target := filepath.Join(base, "execroot/_main/bazel-out/bin/providers_lock")
		if lockfile.FindServer(target, filepath.Join(base, "MODULE.bazel.lock")) != nil {
			t.Error("found the server of another workspace")
		}
		err = lockfile.FindServer(target, path).PrepareEdit(t.Context(), nil)
		notice, _ := os.ReadFile(filepath.Join(base, "tfmirror_replaced_lockfile"))
		if (err != nil) != c.atRisk || (string(notice) == "{}") != c.atRisk {
			t.Errorf("%+v: error %v, notice %q", c, err, notice)
		}
	}
}

// A check accepts the uncommitted result of a lock that an earlier release has run.
func TestFrozenLockedCommit(t *testing.T) {
	const commit = "8a55fad7e0a1b2c3d4e5f60718293a4b5c6d7e8f"
	base, workspace := t.TempDir(), t.TempDir()
	for name, text := range map[string]string{"DO_NOT_BUILD_HERE": workspace, "tfmirror_locked_commit": commit} {
		if err := os.WriteFile(filepath.Join(base, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	server := lockfile.FindServer(filepath.Join(base, "execroot/_main/providers_lock"), filepath.Join(workspace, "MODULE.bazel.lock"))
	if !server.HasLocked(commit) || server.HasLocked("0"+commit[1:]) {
		t.Error("want a lock of the stored commit, and of no other")
	}
}
