// Package isolate keeps the user's settings from tests and the quickstart, and their files from the user's home directory.
//
// An isolated process has a temporary home directory, the umask 022, and of the user's variables only those that variables.go lists.
// Go keeps its caches. Code that finds or downloads a tool gets the user's settings back from UserEnviron.
package isolate

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// dirVariable names the temporary directory. A test binary that inherits it was started by a test, which has chosen its environment.
const dirVariable = "TEST_ISOLATION_DIR"

// gitConfig replaces the system's configuration, so it stays when a test changes HOME, and a test's own settings override it.
const gitConfig = `[user]
	name = example
	email = example@example.com
[maintenance]
	auto = false # it would still write while a test removes its repository
[credential]
	helper = # Apple's Git reads one more file, which names the keychain
`

// Run runs a package's tests in isolation, and returns their exit code. Every package has it in its TestMain:
//
//	func TestMain(m *testing.M) { isolate.Run(m) }
func Run(m interface{ Run() int }) int {
	cleanUp, err := Enter()
	if err != nil {
		log.Fatal(err)
	}
	defer trimInputs()
	defer cleanUp()
	return m.Run()
}

// Enter isolates this process for the rest of its life. cleanUp removes the temporary home directory.
func Enter() (cleanUp func(), err error) {
	if os.Getenv(dirVariable) != "" {
		return func() {}, nil
	}
	dir, err := os.MkdirTemp("", "home")
	if err != nil {
		return nil, err
	}
	cleanUp = func() { remove(dir) }
	if err := moveInto(dir); err != nil {
		cleanUp()
		return nil, fmt.Errorf("isolate from the user's settings: %w", err)
	}
	return cleanUp, nil
}

// Environ returns the least environment that is isolated, for a command with a home directory of its own. More variables override it.
func Environ(home string, more ...string) []string {
	dir := os.Getenv(dirVariable)
	environ := []string{
		dirVariable + "=" + dir, "HOME=" + home, "PATH=" + os.Getenv("PATH"), "TMPDIR=" + os.TempDir(),
		"GIT_CONFIG_SYSTEM=" + filepath.Join(dir, "gitconfig"), "GIT_ATTR_NOSYSTEM=1",
		"CHECKPOINT_DISABLE=1", "AWS_EC2_METADATA_DISABLED=true",
		// A helper that becomes the tool, or fails anyway, would hide a race from its exit code.
		"GORACE=halt_on_error=1 atexit_sleep_ms=0 " + os.Getenv("GORACE"),
	}
	if runtime.GOOS == "windows" {
		environ = append(environ, "USERPROFILE="+home, "APPDATA="+home+`\AppData\Roaming`, "LOCALAPPDATA="+home+`\AppData\Local`)
	}
	return slices.Clip(append(environ, more...))
}

func moveInto(dir string) error {
	original = currentUser()
	ofGo, err := goVariables()
	if err != nil {
		return err
	}
	kept := slices.DeleteFunc(os.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return !Keeps(name)
	})
	os.Clearenv()
	if err := setAll(slices.Concat(kept, ofGo, []string{dirVariable + "=" + dir})); err != nil {
		return err
	}
	home := filepath.Join(dir, "home")
	if err := setAll(Environ(home, "PATH="+withoutShims(os.Getenv("PATH")), "TZ=UTC")); err != nil {
		return err
	}
	resetUmask()
	if err := os.Mkdir(home, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "gitconfig"), []byte(gitConfig), 0o644); err != nil {
		return err
	}
	return disableGoTelemetry()
}

func setAll(environ []string) error {
	for _, variable := range environ {
		name, value, _ := strings.Cut(variable, "=")
		if err := os.Setenv(name, value); err != nil {
			return err
		}
	}
	return nil
}

// goVariables returns the variables with which the same go command uses the same caches and settings under another HOME.
func goVariables() ([]string, error) {
	if os.Getenv("TEST_SRCDIR") != "" { // under `bazel test`, no test runs it
		return nil, nil
	}
	cmd := exec.Command("go", "env", "-json", "GOCACHE", "GOENV", "GOMODCACHE", "GOPATH", "GOROOT")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if errors.Is(err, exec.ErrNotFound) { // a test binary that was compiled elsewhere
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("go env: %w", err)
	}
	var env struct{ GOCACHE, GOENV, GOMODCACHE, GOPATH, GOROOT string }
	if err := json.Unmarshal(out, &env); err != nil {
		return nil, fmt.Errorf("go env: %w", err)
	}
	return []string{
		"GOCACHE=" + env.GOCACHE, "GOENV=" + env.GOENV, "GOMODCACHE=" + env.GOMODCACHE, "GOPATH=" + env.GOPATH,
		"PATH=" + filepath.Join(env.GOROOT, "bin") + string(os.PathListSeparator) + os.Getenv("PATH"),
	}, nil
}

// HasShims reports whether a directory belongs to a version manager such as asdf, mise or pyenv. Its programs need the user's HOME.
func HasShims(dir string) bool { return filepath.Base(dir) == "shims" }

func withoutShims(path string) string {
	dirs := slices.DeleteFunc(filepath.SplitList(path), HasShims)
	return strings.Join(dirs, string(os.PathListSeparator))
}

// disableGoTelemetry does what `go telemetry off` does. In a new home, go would start a process that outlives it and writes there.
func disableGoTelemetry() error {
	config, err := os.UserConfigDir()
	if err != nil {
		return err
	}
	dir := filepath.Join(config, "go", "telemetry")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "mode"), []byte("off"), 0o644)
}

// remove deletes a directory, in which Bazel and the helper may have left read-only ones.
func remove(dir string) {
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			_ = os.Chmod(path, 0o700) // RemoveAll reports what stays
		}
		return nil
	})
	if err := os.RemoveAll(dir); err != nil {
		log.Print(err)
	}
}
