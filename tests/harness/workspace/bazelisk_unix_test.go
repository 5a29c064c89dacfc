//go:build unix

package workspace

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
)

// On a machine with Bazelisk as `bazel` and no variable set, all workspaces run the tested release, from one download.
func TestBazelisk(t *testing.T) {
	testtools.RequireCheckout(t)
	realBazel := testtools.RequireBazel(t)
	bazelisk, err := testtools.Bazelisk()
	if err != nil {
		t.Fatal(err)
	}
	const pinned = testtools.TestedBazel

	var mu sync.Mutex
	var requests []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		requests = append(requests, req.RequestURI)
		if req.Method == http.MethodConnect {
			http.Error(w, "no other host", http.StatusForbidden)
			return
		}
		// The real Bazel may be of another release.
		fmt.Fprintf(w, "#!/bin/sh\n[ \"$1\" != --version ] || exec echo bazel %s\nexec %q \"$@\"\n", pinned, realBazel)
	}))
	defer server.Close()

	home := &Workspace{Dir: t.TempDir()}
	if err := home.Write(".bazeliskrc", "BAZELISK_BASE_URL="+server.URL+"\n"); err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	if err := os.Symlink(bazelisk, filepath.Join(bin, "bazel")); err != nil {
		t.Fatal(err)
	}
	for name := range strings.FieldsSeq("BAZEL USE_BAZEL_VERSION BAZELISK_HOME BAZELISK_BASE_URL XDG_CACHE_HOME NO_PROXY no_proxy") {
		t.Setenv(name, "")
	}
	isolate.ReplaceUser(t)
	t.Setenv("HOME", home.Dir)
	t.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	t.Setenv("HTTPS_PROXY", server.URL) // a search for the latest release would show

	for range 2 { // the quickstart, and then tools/test
		bazel, err := testtools.Bazel(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		// As most tests have it: no .bazelversion, and a new HOME.
		scratch := t.TempDir()
		ws := &Workspace{
			Bazel: bazel, Dir: filepath.Join(scratch, "ws"), OutputBase: filepath.Join(scratch, "output"), Startup: []string{"--batch"},
			Env: []string{"HOME=" + scratch, "PATH=" + os.Getenv("PATH"), "HTTPS_PROXY=" + server.URL},
		}
		t.Cleanup(func() { _ = RemoveAll(scratch) })
		if err := ws.Write("MODULE.bazel", ""); err != nil {
			t.Fatal(err)
		}
		result, err := ws.Run(t.Context(), "version")
		if err != nil || result.ExitCode != 0 || !strings.Contains(result.Stdout, "Build label: ") {
			t.Fatalf("want the version of Bazel: %v\n%s", err, result)
		}
	}

	mu.Lock()
	defer mu.Unlock()
	if want := "/" + pinned + "/"; len(requests) != 1 || !strings.HasPrefix(requests[0], want) {
		t.Errorf("Bazelisk has requested %q, want one file in %s", requests, want)
	}
}
