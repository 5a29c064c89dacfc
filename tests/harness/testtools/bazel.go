package testtools

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-version"

	"rules_tf_mirror/tests/harness/isolate"
)

// TestedBazel is the release that tests and the quickstart ask for. tools/install writes a later one, for the fixes of its trust store.
// Here, Bazel trusts only the certificates of a registry on loopback.
const TestedBazel = "8.7.0"

// The oldest Bazel whose facts are right (bazelbuild/bazel#28718).
var oldestBazel = version.Must(version.NewVersion("8.6.0"))

// ErrOld says that a Bazel records no facts, or wrong ones.
var ErrOld = errors.New("too old")

// Bazelisk downloads a Bazel on its first run; without a network it gives up by itself within half a minute.
const bazelVersionTimeout = 5 * time.Minute

var bazelVersionLine = regexp.MustCompile(`(?m)^(?:bazel|Build label:) v?(\d+\.\d+\.\d+)`)

// Bazel returns the path of a Bazel that runs the same release in every directory and with every HOME. It tries, in this order:
//
//  1. $BAZEL, whatever version it is;
//  2. `bazel` and `bazelisk` on PATH, if they run a release with facts that the rules accept;
//  3. conda-forge's Bazel, if an earlier run has installed it, since Bazelisk takes a while to give up;
//  4. Bazelisk, a tool dependency of this module;
//  5. conda-forge's Bazel, if micromamba is on PATH.
//
// Bazelisk and conda-forge are asked for TestedBazel. The error says why each was not taken.
func Bazel(ctx context.Context) (string, error) {
	own, err := usersBazel(ctx)
	if err == nil {
		return own, nil
	}
	tried := []string{err.Error()}

	releases := []string{TestedBazel, excludedBazel}
	for _, release := range releases {
		if _, isInstalled, _ := condaBazel(release).prefix(); isInstalled {
			return fromConda(ctx, release)
		}
	}

	path, err := Bazelisk()
	if err == nil {
		err = checkUsable(ctx, path)
	}
	if err == nil {
		return behindBazelisk(ctx, path), nil
	}
	tried = append(tried, fmt.Sprintf("the Bazelisk of go.mod: %v", err))

	for _, release := range releases {
		path, err := fromConda(ctx, release)
		if err == nil {
			return path, nil
		}
		if !errors.Is(err, errNoMicromamba) {
			log.Print(err) // if the next release works, nothing else gives the reason
		}
		tried = append(tried, err.Error())
	}
	return "", fmt.Errorf("no Bazel: %s", strings.Join(slices.Compact(tried), "; "))
}

// usersBazel tries the first two sources of Bazel.
func usersBazel(ctx context.Context) (string, error) {
	if path := os.Getenv("BAZEL"); path != "" {
		return behindBazelisk(ctx, path), nil
	}
	tried := []string{"BAZEL is not set"}
	for _, name := range []string{"bazel", "bazelisk"} {
		path, err := isolate.UserLookPath(name)
		if err != nil {
			tried = append(tried, "no "+name+" on PATH")
			continue
		}
		if err := checkUsable(ctx, path); err != nil {
			tried = append(tried, fmt.Sprintf("%s: %v", path, err))
			continue
		}
		if bazel := behindBazelisk(ctx, path); !isolate.HasShims(filepath.Dir(bazel)) {
			return bazel, nil
		}
		tried = append(tried, path+" is a version manager's shim, which needs your HOME; set BAZEL to the binary behind it")
	}
	return "", errors.New(strings.Join(tried, "; "))
}

// BazeliskVariable returns the setting that overrides .bazelversion: the user's own, or else TestedBazel.
func BazeliskVariable() string {
	const prefix = "USE_BAZEL_VERSION="
	for _, variable := range isolate.UserEnviron() {
		if strings.HasPrefix(variable, prefix) && variable != prefix {
			return variable
		}
	}
	return prefix + TestedBazel
}

func fromConda(ctx context.Context, release string) (string, error) {
	path, err := condaBazel(release).install(ctx)
	switch {
	case err != nil:
		return "", err
	case release == excludedBazel:
		log.Printf("using Bazel %s from conda-forge with the rules' version check off, since %s could not be installed", release, TestedBazel)
	default:
		log.Printf("using Bazel %s from conda-forge", release)
	}
	return path, nil
}

// behindBazelisk returns the Bazel that a Bazelisk runs with BazeliskVariable, and any other path as it is. Bazelisk itself would
// download it again for each test's HOME.
func behindBazelisk(ctx context.Context, path string) string {
	out, err := runLauncher(ctx, path, "--print_env")
	if err != nil { // Bazel has no such option
		return path
	}
	// Bazelisk puts the directory of its download first on PATH.
	for line := range strings.Lines(out) {
		name, value, _ := strings.Cut(line, "=")
		if !strings.EqualFold(name, "PATH") {
			continue
		}
		dir, _, _ := strings.Cut(value, string(os.PathListSeparator))
		if bazel, err := exec.LookPath(filepath.Join(dir, "bazel")); err == nil {
			return bazel
		}
	}
	return path
}

// Bazelisk returns the path of the Bazelisk that go.mod pins. `go tool` would compile the standard library again, with other flags.
var Bazelisk = sync.OnceValues(func() (string, error) { return build(".", "github.com/bazelbuild/bazelisk", nil) })

// checkUsable is NewEnough, and also refuses the one later release that MODULE.bazel excludes.
func checkUsable(ctx context.Context, path string) error {
	release, err := BazelVersion(ctx, path)
	if err != nil {
		return err
	}
	if release.String() == excludedBazel {
		return fmt.Errorf("the rules do not support Bazel %s", release)
	}
	return checkFacts(release)
}

// NewEnough returns ErrOld for an older Bazel than 8.6.
func NewEnough(ctx context.Context, path string) error {
	release, err := BazelVersion(ctx, path)
	if err != nil {
		return err
	}
	return checkFacts(release)
}

func checkFacts(release *version.Version) error {
	if release.LessThan(oldestBazel) {
		return fmt.Errorf("%w: Bazel %s is older than %s", ErrOld, release, oldestBazel)
	}
	return nil
}

// BazelVersion returns the release of a Bazel, without a suffix such as rc1.
func BazelVersion(ctx context.Context, path string) (*version.Version, error) {
	out, err := runLauncher(ctx, path, "--version")
	if err != nil {
		return nil, fmt.Errorf("--version: %w", err)
	}
	return parseVersion(out)
}

// parseVersion reads what `bazel --version` printed.
func parseVersion(output string) (*version.Version, error) {
	match := bazelVersionLine.FindStringSubmatch(output)
	if match == nil {
		return nil, fmt.Errorf("--version printed no version: %q", output)
	}
	return version.NewVersion(match[1])
}

// runLauncher runs a Bazel or a Bazelisk with one option.
func runLauncher(ctx context.Context, bazel, option string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, bazelVersionTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, bazel, option)
	cmd.Dir = startDir
	cmd.Env = append(isolate.UserEnviron(), "PWD="+startDir, BazeliskVariable())
	return output(cmd)
}

// output returns the standard output of a command. The error has the end of its standard error.
func output(cmd *exec.Cmd) (string, error) {
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return "", fmt.Errorf("%w: %s", err, lastLine(exit.Stderr))
	}
	return strings.TrimSpace(string(out)), err
}

// moduleRoot returns the directory of this module's go.mod.
func moduleRoot() (string, error) {
	if runfilesRoot != "" {
		return runfilesRoot, nil
	}
	file, err := runGo(startDir, "env", "GOMOD")
	if err != nil {
		return "", err
	}
	if file == "" || file == os.DevNull {
		return "", fmt.Errorf("the working directory is in no Go module")
	}
	return filepath.Dir(file), nil
}

// lastLine returns the last line of an output, and of a long one its end, where the cause stands.
func lastLine(out []byte) string {
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	last := lines[len(lines)-1]
	const most = 120 // bytes
	if len(last) > most {
		last = "…" + strings.ToValidUTF8(last[len(last)-most:], "")
	}
	return last
}
