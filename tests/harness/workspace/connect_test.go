package workspace

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

func TestPublicHosts(t *testing.T) {
	testtools.RequireCheckout(t)
	t.Setenv("GOPROXY", "https://modules.example.com/path,https://other.example.com|direct")
	t.Setenv("GOSUMDB", "sum.example.com+033de0ae+Ac4zctda0e5eza+HJyk9SxEdh+s3Ux18htTTAD8OuAn8")
	got := "," + PublicHosts() + ","
	for _, want := range []string{"modules.example.com", "other.example.com", "sum.example.com"} {
		if !strings.Contains(got, ","+want+",") {
			t.Errorf("PublicHosts() = %s, want %s in it", got, want)
		}
	}
	if strings.Contains(got, "direct") {
		t.Errorf("PublicHosts() = %s, want no words that are no hosts", got)
	}
}

// A genuine release from github.com would be verified with the fixture's key.
func TestOnlyLoopbackBypassesTheFixture(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Bazel is a shell script here")
	}
	for _, online := range []string{"", "1"} {
		t.Setenv("ONLINE", online)
		w := &Workspace{Bazel: filepath.Join(t.TempDir(), "bazel")}
		testtools.WriteScript(t, w.Bazel, "#!/bin/sh\n") // like a released Bazel, it announces no registry
		if err := w.Connect(registry.Start(t)); err != nil {
			t.Fatal(err)
		}
		bypasses := slices.DeleteFunc(w.Env, func(variable string) bool { return !strings.HasPrefix(variable, "NO_PROXY=") })
		if got := bypasses[len(bypasses)-1]; got != "NO_PROXY=127.0.0.1" {
			t.Errorf("ONLINE=%s: got %s, want only loopback", online, got)
		}
		if options, err := os.ReadFile(w.Bazelrc); !strings.Contains(string(options), "--registry=http://127.0.0.1:") {
			t.Errorf("ONLINE=%s: the options %q name no stand-ins: %v", online, options, err)
		}
	}
}
