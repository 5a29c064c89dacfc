package main

import (
	"context"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestSharedMachine(t *testing.T) {
	t.Parallel()
	s := newSite(t, provider.Terraform, idleTool)
	config := filepath.Join(t.TempDir(), "cli.tfrc")
	s.must(os.WriteFile(config, []byte(`plugin_cache_dir = "/nonexistent"`), 0o644))
	s.env = s.env.With("TF_CLI_CONFIG_FILE", config)
	s.passes("live", s.command("init")...)

	checkReadableByAll(s)
	checkInitWaitsForModules(s)
	checkReadOnlyHome(s)
}

// checkReadableByAll is for an image that root has initialized, and that another user runs.
func checkReadableByAll(s *site) {
	pluginCache := strings.TrimSpace(s.passes("live", s.program, "--quiet", "printenv", "TF_PLUGIN_CACHE_DIR").output)
	for _, dir := range []string{s.path("live/.terraform"), pluginCache} {
		s.must(fsutil.Walk(dir, func(name string, info fs.FileInfo) error {
			if info.Mode()&0o004 == 0 {
				s.Errorf("%s has the mode %s", filepath.Join(dir, name), info.Mode())
			}
			return nil
		}))
	}
	if !fsutil.Exists(s.path("live/.terraform/modules/.tfmirror.json")) {
		s.Error("the modules have no stamp")
	}
}

// checkInitWaitsForModules holds the locks that a container and a user's flock would. init must wait for only the first.
func checkInitWaitsForModules(s *site) {
	lock := func(dir string) func() {
		release, err := fsutil.LockDir(context.Background(), s.path(dir), func() {})
		s.must(err)
		return release
	}
	defer lock("live")()
	const scratch = "live/.terraform/modules/.tfmirror-new-1/main.tf"
	s.write(scratch, "")
	release := lock("live/.terraform/modules")
	o := s.observe("live", append([]string{"timeout", "-s", "KILL", "1"}, s.command("init")...)...)
	if o.passed || !fsutil.Exists(s.path(scratch)) {
		s.Errorf("init has not waited for the other command:\n%s", o.output)
	}
	release()
	s.passes("live", s.command("init")...)
	if fsutil.Exists(s.path(scratch)) {
		s.Error("init has not removed the leftover")
	}
}

// checkReadOnlyHome runs in a home in which earlier commands have created all directories of the cache.
func checkReadOnlyHome(s *site) {
	command, _ := unshare("")
	if out, err := exec.Command(command[0], append(command[1:], "true")...).CombinedOutput(); err != nil {
		s.Skipf("no mount namespace: %v: %s", err, out)
	}
	const script = `mount --bind "$0" "$0"; mount -o remount,bind,ro "$0"; exec "$@"`
	temp := s.TempDir()
	inImage := slices.Concat(command, []string{"sh", "-ec", script, s.cacheDir(""), "env", "TMPDIR=" + temp})
	s.git("clean", "-dfx")
	s.passes("live", slices.Concat(inImage, s.command("init"))...)
	if linked := s.passes(".", "sh", "-c", "realpath "+linkedDemo).output; !strings.HasPrefix(linked, fsutil.RealPath(temp)) {
		s.Errorf("the provider is %s, want one in %s", linked, temp)
	}
	s.passes(".", slices.Concat(inImage, s.export(s.bundle))...) // which takes a lock
}
