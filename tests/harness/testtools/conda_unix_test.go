//go:build unix

package testtools

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
)

// fakeMicromamba lays out what matters of conda-forge's packages. Its Bazel prints its arguments.
const fakeMicromamba = `#!/bin/sh
prefix=$4 package=$8
echo "$package" >>"$HOME/installs"
[ "$package" != "$MISSING" ] || { echo "cannot solve" >&2; exit 1; }
mkdir -p "$prefix/bin" "$prefix/share/bazel/install/0a"
touch "$prefix/share/bazel/install/0a/A-server.jar" "$prefix/bin/bazel" "$prefix/bin/terraform"
printf '#!/bin/sh\nprintf "%%s\\n" "$@"\n' >"$prefix/bin/bazel-real"
chmod +x "$prefix"/bin/*
`

// bareMachine has Go, a new HOME, and a Bazelisk that finds no release. It returns the directory on PATH.
func bareMachine(t *testing.T) (bin string) {
	isolate.ReplaceUser(t)
	bin = t.TempDir()
	for _, name := range []string{"go", "mkdir", "touch", "chmod"} {
		path, err := exec.LookPath(name)
		if err == nil {
			err = os.Symlink(path, filepath.Join(bin, name))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	releases := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(releases.Close)
	for name := range strings.FieldsSeq("BAZEL USE_BAZEL_VERSION BAZELISK_HOME XDG_CACHE_HOME") {
		t.Setenv(name, "")
	}
	t.Setenv("BAZELISK_BASE_URL", releases.URL)
	t.Setenv("HOME", filepath.Join(t.TempDir(), "it's my home"))
	t.Setenv("PATH", bin)
	return bin
}

func installs(t *testing.T) []string {
	text, err := os.ReadFile(filepath.Join(os.Getenv("HOME"), "installs"))
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(text))
}

func TestBazelFromConda(t *testing.T) {
	first, second := "bazel=="+TestedBazel, "bazel=="+excludedBazel
	for _, test := range []struct {
		missing      string
		wantInstalls []string
		wantCheckOff bool
	}{
		{missing: "nothing", wantInstalls: []string{first}},
		{missing: first, wantInstalls: []string{first, second}, wantCheckOff: true},
	} {
		t.Run(fmt.Sprint("without ", test.missing), func(t *testing.T) {
			bin := bareMachine(t)
			if path, err := Bazel(t.Context()); err == nil {
				t.Fatalf("without micromamba, Bazel() = %q", path)
			}
			WriteScript(t, filepath.Join(bin, "micromamba"), fakeMicromamba)
			t.Setenv("MISSING", test.missing)
			for range 2 { // the second run installs nothing
				path, err := Bazel(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				out, err := exec.Command(path, "info").Output()
				if err != nil || !strings.HasSuffix(string(out), "\ninfo\n") {
					t.Fatalf("Bazel gets the arguments %q, %v", out, err)
				}
				_, rest, _ := strings.Cut(string(out), "--bazelrc=")
				bazelrc, _, _ := strings.Cut(rest, "\n")
				options, err := os.ReadFile(bazelrc)
				if err != nil || strings.Contains(string(options), "--check_bazel_compatibility=off") != test.wantCheckOff {
					t.Errorf("its rc file has %q, %v", options, err)
				}
				if got := installs(t); !slices.Equal(got, test.wantInstalls) {
					t.Errorf("micromamba was asked for %q, want %q", got, test.wantInstalls)
				}
			}
		})
	}
}

func TestOtherTerraform(t *testing.T) {
	bin := bareMachine(t)
	if _, err := OtherTerraform(t.Context(), "1.15.5"); !errors.Is(err, errNoMicromamba) {
		t.Errorf("got %v, want %v", err, errNoMicromamba)
	}
	WriteScript(t, filepath.Join(bin, "micromamba"), fakeMicromamba)
	path, err := OtherTerraform(t.Context(), "1.15.5")
	if err != nil || !strings.HasPrefix(path, os.Getenv("HOME")) || !slices.Equal(installs(t), []string{"terraform==1.15.5"}) {
		t.Errorf("got %q, %v, want an installation in HOME", path, err)
	}
	WriteScript(t, filepath.Join(bin, "terraform"), "#!/bin/sh\n")
	if path, err := OtherTerraform(t.Context(), "1.15.5"); filepath.Base(filepath.Dir(path)) != filepath.Base(bin) {
		t.Errorf("got %q, %v, want the terraform on PATH", path, err)
	}
}

func TestCauseOfAFailedInstallation(t *testing.T) {
	t.Parallel()
	const unsolved = "\ncritical libmamba Could not solve for environment specs\n"
	for out, want := range map[string]string{
		"└─ bazel ==8.7.0 * is not installable because it requires\n   └─ ijar =8.7.0 *, which does not exist." + unsolved: " ijar",
		"└─ bazel ==8.7.7 * does not exist (perhaps a typo or a missing channel)." + unsolved:                              " bazel",
		"Resolving\ncritical libmamba No space left on device\n":                                                           "No space left on device",
	} {
		if got := causeIn([]byte(out)); !strings.HasSuffix(got, want) {
			t.Errorf("causeIn(%q) = %q, want it to end in %q", out, got, want)
		}
	}
}
