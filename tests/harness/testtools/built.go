package testtools

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/gofrs/flock"
)

// As the process started, before a test changed them.
var (
	startEnviron = os.Environ()
	startDir, _  = os.Getwd()
)

// BuiltHelper is Helper for code that has no test.
var BuiltHelper = sync.OnceValues(func() (string, error) {
	if runfilesRoot != "" {
		return helperInRunfiles()
	}
	if path := os.Getenv(helperVariable); path != "" {
		return path, nil
	}
	sources, err := sourcesOf(helperPackage)
	if err != nil {
		return "", err
	}
	return build(".", helperPackage, sources, append(coverageFlags(), raceFlags()...)...)
})

const helperPackage = "./tools/tfmirror"

// sourcesOf returns the files of this module that a package is built from on any platform, relative to the top of the checkout.
// It names no directory, because go test would then rerun a test after an edit of any test in that directory. So a new file counts only
// once another file is edited to use it.
func sourcesOf(pkg string) (sources []string, err error) {
	root, err := moduleRoot()
	if err != nil {
		return nil, err
	}
	out, err := runGo(root, "list", "-deps", "-buildvcs=false", "-json=ImportPath,GoFiles,IgnoredGoFiles,SFiles,EmbedFiles", pkg)
	if err != nil {
		return nil, err
	}
	for decoder := json.NewDecoder(strings.NewReader(out)); decoder.More(); {
		var p struct {
			ImportPath                                  string
			GoFiles, IgnoredGoFiles, SFiles, EmbedFiles []string
		}
		if err := decoder.Decode(&p); err != nil {
			return nil, err
		}
		dir, isOurs := strings.CutPrefix(p.ImportPath, "rules_tf_mirror/")
		for _, name := range slices.Concat(p.GoFiles, p.IgnoredGoFiles, p.SFiles, p.EmbedFiles) {
			if isOurs && !strings.HasSuffix(name, "_test.go") {
				sources = append(sources, dir+"/"+name)
			}
		}
	}
	return sources, nil
}

// raceFlags instrument the helper under `go test -race`. Package isolate has it exit at the first race.
func raceFlags() []string {
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		return []string{"-race"}
	}
	return nil
}

// The directory in which tools/test --coverage collects counters.
var coverageDir = os.Getenv("TEST_COVERAGE_DIR")

// coverageFlags are those with which tools/test --coverage builds the tests.
func coverageFlags() []string {
	if coverageDir == "" {
		return nil
	}
	return []string{
		"-covermode=atomic", "-coverpkg=rules_tf_mirror/tools/...", "-tags=coverage",
		"-ldflags=-X 'rules_tf_mirror/tools/internal/support/process.coverageDir=" + coverageDir + "'",
	}
}

// BuiltProvider is Provider for code that has no test.
var BuiltProvider = sync.OnceValues(func() (string, error) {
	if path := os.Getenv(providerVariable); path != "" {
		return path, nil
	}
	return build("tests/provider", ".", []string{"tests/provider"})
})

const helperVariable, providerVariable = "TEST_BUILT_HELPER", "TEST_BUILT_PROVIDER"

// BuiltVariables builds the helper and the provider, and returns the variables with which a test binary uses them. Otherwise each process
// spends a second on asking Go whether they are up to date.
func BuiltVariables() ([]string, error) {
	helper, errHelper := BuiltHelper()
	provider, errProvider := BuiltProvider()
	return []string{helperVariable + "=" + helper, providerVariable + "=" + provider}, errors.Join(errHelper, errProvider)
}

// Helper returns the path of tfmirror, built from this checkout. Other processes use the same file, so do not change it.
func Helper(t testing.TB) string {
	t.Helper()
	return mustBuild(t, BuiltHelper)
}

// Provider returns the path of the provider of tests/provider. Other processes use the same file, so do not change it.
func Provider(t testing.TB) string {
	t.Helper()
	RequireCheckout(t) // the provider is a Go module of its own
	return mustBuild(t, BuiltProvider)
}

// CopyProgram copies a program to a path, for a test that changes it or needs it in a Bazel workspace.
func CopyProgram(t testing.TB, program, path string) {
	t.Helper()
	content, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	WriteScript(t, path, string(content))
}

func mustBuild(t testing.TB, built func() (string, error)) string {
	t.Helper()
	path, err := built()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// build returns the binary of a main package, which `go run` keeps in Go's build cache. There, no edit replaces it under a running test,
// and Go deletes it once it is unused. The flags are those with which Bazel builds the helper.
func build(module, pkg string, sources []string, flags ...string) (string, error) {
	root, err := moduleRoot()
	if err != nil {
		return "", err
	}
	sources = append(sources, "go.mod", "go.sum")
	if err := dependOn(sources...); err != nil {
		return "", err
	}
	lockName, err := buildLockName(os.DirFS(root), sources, flags)
	if err != nil {
		return "", err
	}
	cache, err := runGo(root, "env", "GOCACHE")
	if err != nil {
		return "", err
	}
	// Packages that start together would each link it, and write it while another runs it.
	lock := flock.New(filepath.Join(cache, lockName))
	if err := lock.Lock(); err != nil {
		return "", err
	}
	defer lock.Close()
	// In place of the binary, `go version` runs, and prints "PATH: go1.26.0".
	run := []string{"run", "-exec=go version", "-trimpath", "-buildvcs=false", "-gcflags=all=-dwarf=false", "-ldflags=-s -w"}
	for range 2 { // the run that links it uses a temporary copy
		out, err := runGo(filepath.Join(root, module), slices.Concat(run, flags, []string{pkg})...)
		if err != nil {
			return "", err
		}
		path, _, _ := strings.Cut(out, ": ")
		if _, err := os.Stat(path); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("go run %s has left no binary in %s; try `go env -u GOCACHEPROG`", pkg, cache)
}

// buildLockName returns the name of the lock for a build. Checkouts with equal sources share the binary in Go's cache, so they share its
// lock too. Other checkouts need not wait for them. The name has only one byte of the digest, because Go never deletes these files.
func buildLockName(checkout fs.FS, sources, flags []string) (string, error) {
	digest := sha256.New()
	fmt.Fprintln(digest, flags)
	for _, source := range sources {
		err := fs.WalkDir(checkout, source, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() {
				return err
			}
			content, err := fs.ReadFile(checkout, name)
			digest.Write(content)
			return err
		})
		if err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("rules_tf_mirror-%02x.lock", digest.Sum(nil)[0]), nil
}

// runGo returns the standard output of the go command.
func runGo(dir string, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.Command("go", args...)
	cmd.Dir = dir
	cmd.Env = slices.Concat(startEnviron, []string{"CGO_ENABLED=0", "GOCACHEPROG=", "PWD=" + dir})
	if slices.Contains(args, "-race") {
		cmd.Env = append(cmd.Env, "CGO_ENABLED=1")
	}
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s in %s: %w\n%s", args[0], dir, err, &stderr)
	}
	return strings.TrimSpace(string(out)), nil
}
