//go:build unix

package wrapper_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestSmallProviderIsHiddenBesideLarge(t *testing.T) {
	b := terraformBed(t).with(fastplan.ModeVariable + "=")
	padding := filepath.Join(b.unpack(source("demo"), "1.1.0", ""), "padding")
	b.must(os.WriteFile(padding, nil, 0o644), os.Truncate(padding, 100<<20))
	b.write("main.tf", strings.Replace(oneFile, requires("demo", "~> 1.0"), requires("demo", "~> 1.0", "other", "1.0.0"), 1))
	b.before("init", `echo "$TF_REATTACH_PROVIDERS" > hidden`)
	b.want(0, "hidden-init", "init")
	if got := tfcli.Reattached(b.read("hidden")); len(got) != 2 {
		t.Errorf("init has not seen %q", got)
	}
	b.want(0, "fast-plan", "plan", "-out=tfplan")
	b.barePasses("apply", "tfplan")

	// The tool gets a small one that fails a check.
	lock := b.read(lockFile)
	b.write(lockFile, lock[:strings.LastIndex(lock, "provider ")]+entry("other", "1.0.0", otherH1))
	b.want(1, "hidden-output", "output", "-json")
	b.want(1, "hidden-init", "init")
}

// hashicorp/kubernetes and hashicorp/helm have about this size.
func TestMediumProviderIsHiddenButGetsNoProxy(t *testing.T) {
	b := terraformBed(t).with(fastplan.ModeVariable + "=")
	dir := b.unpack(source("demo"), "1.1.0", "")
	padding := filepath.Join(dir, "padding")
	b.must(os.WriteFile(padding, nil, 0o644), os.Truncate(padding, 50<<20-fsutil.Size(dir)))
	b.write("main.tf", oneFile)
	b.want(0, "hidden-init", "init")
	b.want(0, "validate", "validate")
	b.want(0, "plan", "plan", "-out=tfplan")
	b.barePasses("apply", "tfplan")
	b.want(0, "hidden-output", "output")
}

// The wrapper learns the size of a remote state only after it has prepared a fast plan.
func TestLimitOfARemoteState(t *testing.T) {
	top := terraformBed(t).with(fastplan.ModeVariable+"=", "NO_PROXY=127.0.0.1", "no_proxy=127.0.0.1")
	dir := top.unpack(source("demo"), "1.1.0", "")
	padding := filepath.Join(dir, "padding")
	top.must(os.WriteFile(padding, nil, 0o644), os.Truncate(padding, 100<<20-fsutil.Size(dir)))
	for plan, size := range map[string]int{"fast-plan": 2 << 20, "plan": 4 << 20} {
		backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			const state = `{"version": 4, "lineage": "a", "outputs": {"text": {"type": "string", "sensitive": true, "value": %q}}}`
			fmt.Fprintf(w, state, strings.Repeat("a", size))
		}))
		t.Cleanup(backend.Close)
		b := top.in(plan)
		b.write("main.tf", oneFile+fmt.Sprintf("terraform {\n  backend \"http\" { address = %q }\n}\n", backend.URL))
		b.want(0, "hidden-init", "init")
		b.want(0, "hidden-state "+plan, "plan")
	}
}
