package testtools

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"time"

	"github.com/gofrs/flock"

	"rules_tf_mirror/tests/harness/isolate"
)

// CacheDir returns the directory in the user's cache for the tools that tests and the quickstart install.
func CacheDir() (string, error) {
	cache, err := isolate.UserCacheDir()
	return filepath.Join(cache, "rules_tf_mirror"), err
}

// SharedInstallation returns the startup options with which Bazel unpacks itself once, in CacheDir, and not in each temporary HOME.
// The default output base and repository cache move there too, so a command has to name its own.
func SharedInstallation() []string {
	cache, err := CacheDir()
	if err != nil {
		return nil
	}
	return []string{"--output_user_root=" + filepath.Join(cache, "bazel")}
}

// SandboxFlags returns the options with which Bazel's sandbox sees its own installation and the tools, if the user's cache directory is
// in /tmp, as with a temporary HOME. On Linux, the sandbox has a /tmp of its own.
func SandboxFlags() []string {
	cache, err := isolate.UserCacheDir()
	if err != nil || runtime.GOOS != "linux" || !strings.HasPrefix(cache, "/tmp/") {
		return nil
	}
	return []string{"--sandbox_add_mount_pair=" + cache}
}

// OtherTerraform returns a terraform for a machine that cannot download one from HashiCorp: the one on PATH, or else conda-forge's
// build of the version.
func OtherTerraform(ctx context.Context, version string) (string, error) {
	if path := toolOnPath("terraform"); path != "" {
		// A link in /tmp would dangle in Bazel's sandbox. But the link of a version manager leads to a program that reads the link's name.
		if target, err := filepath.EvalSymlinks(path); err == nil && strings.HasPrefix(filepath.Base(target), "terraform") {
			path = target
		}
		log.Printf("using %s", path)
		return path, nil
	}
	path, err := condaPackage{name: "terraform", version: version}.install(ctx)
	if err != nil {
		return "", fmt.Errorf("no terraform on PATH; %w", err)
	}
	log.Printf("using Terraform %s from conda-forge", version)
	return path, nil
}

// OtherTerragrunt returns conda-forge's build of a version. One on PATH is no substitute, since releases differ in their commands.
func OtherTerragrunt(ctx context.Context, version string) (string, error) {
	path, err := condaPackage{name: "terragrunt", version: version}.install(ctx)
	if err == nil {
		log.Printf("using Terragrunt %s from conda-forge", version)
	}
	return path, err
}

var errNoMicromamba = errors.New("no micromamba on PATH")

// condaPackage is a program from conda-forge, with a conda environment of its own in CacheDir.
type condaPackage struct {
	name, version string
	prepare       func(prefix string) error // if not nil, completes a new environment
}

// completeMarker is the last file of an installation. An environment cannot be renamed into place, since it contains its own path.
const completeMarker = ".complete"

// prefix returns the directory of the environment, and whether the package is installed there.
func (p condaPackage) prefix() (dir string, isInstalled bool, err error) {
	cache, err := CacheDir()
	if err != nil {
		return "", false, err
	}
	dir = filepath.Join(cache, "conda", p.name+"-"+p.version)
	_, err = os.Stat(filepath.Join(dir, completeMarker))
	return dir, err == nil, nil
}

// install returns the path of the program, and installs it first if necessary.
func (p condaPackage) install(ctx context.Context) (string, error) {
	prefix, isInstalled, err := p.prefix()
	if err == nil && !isInstalled {
		err = p.create(ctx, prefix)
	}
	if err != nil {
		return "", err
	}
	return filepath.Join(prefix, "bin", p.name), nil
}

func (p condaPackage) create(ctx context.Context, prefix string) error {
	micromamba, err := isolate.UserLookPath("micromamba")
	if err != nil {
		return errNoMicromamba
	}
	if err := os.MkdirAll(filepath.Dir(prefix), 0o755); err != nil {
		return err
	}
	lock := flock.New(prefix + ".lock") // the test packages start together
	if _, err := lock.TryLockContext(ctx, time.Second); err != nil {
		return err
	}
	defer lock.Close()
	if _, isInstalled, err := p.prefix(); isInstalled || err != nil {
		return err
	}
	if err := os.RemoveAll(prefix); err != nil { // of an interrupted run
		return err
	}
	log.Printf("installing %s %s from conda-forge into %s", p.name, p.version, prefix)
	cmd := exec.CommandContext(ctx, micromamba, "create", "--yes", "--prefix", prefix, // --quiet would also hide the errors
		"--override-channels", "--channel", "conda-forge", p.name+"=="+p.version)
	cmd.Env = isolate.UserEnviron()
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("micromamba could not install %s %s: %w: %s", p.name, p.version, err, causeIn(out))
	}
	if p.prepare != nil {
		if err := p.prepare(prefix); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(prefix, completeMarker), nil, 0o644)
}

// missingPackage matches the end of micromamba's tree of unmet dependencies.
var missingPackage = regexp.MustCompile(`([\w.-]+) [^,\n]*?(?:, which)? does not exist`)

// causeIn returns why micromamba has failed, in a few words. If a package is missing, its last line does not say which.
func causeIn(out []byte) string {
	if missing := missingPackage.FindSubmatch(out); missing != nil {
		return fmt.Sprintf("the channel lacks the required version of %s", missing[1])
	}
	return lastLine(out)
}

// excludedBazel is the second choice from conda-forge. MODULE.bazel excludes it for bazelbuild/bazel#28718, which shows only after a
// switch between commits.
const excludedBazel = "9.0.0"

// condaBazel is conda-forge's build of a release.
func condaBazel(version string) condaPackage {
	return condaPackage{name: "bazel", version: version, prepare: func(prefix string) error { return prepareBazel(prefix, version) }}
}

// prepareBazel replaces conda-forge's bin/bazel, which starts a new JVM for every command.
func prepareBazel(prefix, version string) error {
	jars, err := fs.Glob(os.DirFS(prefix), "share/bazel/install/*/A-server.jar")
	if err != nil || len(jars) != 1 {
		return fmt.Errorf("%s has %d installations of Bazel, expected one", prefix, len(jars))
	}
	// Only this unpacked copy finds conda's libraries. Bazel reports it as corrupt unless its files are dated nine years ahead.
	installBase := filepath.Join(prefix, filepath.Dir(jars[0]))
	future := time.Now().AddDate(50, 0, 0)
	err = filepath.WalkDir(installBase, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Chtimes(path, future, future)
	})
	if err != nil {
		return err
	}

	flags := SandboxFlags()
	if version == excludedBazel {
		flags = append(flags, "--check_bazel_compatibility=off")
	}
	var lines strings.Builder
	for _, flag := range flags {
		fmt.Fprintf(&lines, "common %s\n", quote(flag))
	}
	bazelrc := filepath.Join(prefix, "bazelrc")
	if err := os.WriteFile(bazelrc, []byte(lines.String()), 0o644); err != nil {
		return err
	}

	options := quote("--install_base="+installBase) + " " + quote("--server_javabase="+filepath.Join(prefix, "lib", "jvm")) + " " +
		quote("--bazelrc="+bazelrc)
	script := fmt.Sprintf("#!/bin/sh\n[ \"$1\" != --version ] || exec %[1]s --version\nexec %[1]s %[2]s \"$@\"\n",
		quote(filepath.Join(prefix, "bin", "bazel-real")), options)
	launcher := filepath.Join(prefix, "bin", "bazel")
	if err := os.Remove(launcher); err != nil { // a hard link into micromamba's cache of packages
		return err
	}
	return writeExecutable(launcher, script)
}

// quote makes one word for the shell, or for an rc file.
func quote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }
