package layout

import (
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"
)

// tests/provider is a Go module of its own. With an older gRPC than the helper's, every test run would compile both.
func TestProviderHasTheVersionsOfTheHelper(t *testing.T) {
	helper := requirements(t, "../../go.mod")
	shared := 0
	for module, version := range requirements(t, "../provider/go.mod") {
		if helper[module] == version {
			shared++
		}
		if semver.Compare(version, helper[module]) < 0 {
			t.Errorf("tests/provider has %s %s; run: go -C tests/provider get %[1]s@%[3]s", module, version, helper[module])
		}
	}
	if shared == 0 {
		t.Error("the two modules share no dependency")
	}
}

func parseModule(t *testing.T, name string) *modfile.File {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	file, err := modfile.Parse(name, text, nil)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func requirements(t *testing.T, name string) map[string]string {
	t.Helper()
	versions := map[string]string{}
	for _, required := range parseModule(t, name).Require {
		versions[required.Mod.Path] = required.Mod.Version
	}
	return versions
}

// A bot that updates dependencies also raises the versions in replace directives. A release may change only the bytes of inputs that
// TestBytesArePinned lacks.
func TestEncoderStaysFrozen(t *testing.T) {
	const name, want = "github.com/klauspost/compress/frozen", "github.com/klauspost/compress@v1.19.2"
	for _, r := range parseModule(t, "../../go.mod").Replace {
		if r.Old.Path == name && r.New.String() == want {
			return
		}
	}
	t.Errorf("go.mod must replace %s with %s, or the checksums of users' archives change", name, want)
}

// client.trustFile adds SSL_CERT_FILE to the authorities of macOS and Windows. A Go that retires this setting needs another way.
func TestCertificateFileDoesNotReplaceTheSystems(t *testing.T) {
	info, _ := debug.ReadBuildInfo()
	isKept := func(s debug.BuildSetting) bool {
		return s.Key == "DefaultGODEBUG" && strings.Contains(s.Value, "x509sslcertoverrideplatform=0")
	}
	if !slices.ContainsFunc(info.Settings, isKept) {
		t.Errorf("got the build settings %v; see the godebug line of go.mod", info.Settings)
	}
}
