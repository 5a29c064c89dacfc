//go:build unix

package wrapper_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// checkout is a Git repository. Its mirror has both versions of demo and of net, since other directories use them.
type checkout struct {
	*bed
	top string
}

const (
	older = "1.0.0"
	newer = "1.1.0"
)

var usesNet = oneFile + callsNet + "output \"net\" { value = module.net.v }\n"

// newCheckout returns a checkout that locks the older versions for live, its working directory. The newer net needs another provider.
func newCheckout(b *bed) checkout {
	top := filepath.Join(b.home, "repo")
	w := checkout{bed: b.in("repo/live").with("BUILD_WORKSPACE_DIRECTORY="+top, fastplan.ModeVariable+"="), top: top}
	w.flags = slices.DeleteFunc(w.flags, func(flag string) bool { return flag == "--quiet" })
	w.index.MirrorJSON = "providers.json"
	for version, more := range map[string]string{older: "", newer: requires("other", "1.0.0")} {
		files := registry.Files{"main.tf": fmt.Sprintf("output \"v\" { value = \"net %s\" }\n%s", version, more), version + ".txt": ""}
		for i := range 100 { // so that a replacement takes long enough to be killed
			files[fmt.Sprintf("data/%d", i)] = version
		}
		archive := filepath.Join(b.home, "net-"+version+".zip")
		w.index.Modules = append(w.index.Modules, stage.RemoteModule{Source: netModule, Version: version, Package: pack(b.T, archive, files)})
		w.flags = append(w.flags, "--archive", archive)
		signed := []string{strings.Repeat("a", 64), strings.Repeat("b", 64)}
		w.index.Packages = append(w.index.Packages, stage.Package{Source: source("demo"), Version: version, Signed: signed})
		w.index.Selected = append(w.index.Selected, stage.Selection{Source: source("demo"), Constraint: version, Version: version})
		w.index.ModuleEntries = append(w.index.ModuleEntries, stage.ModuleEntry{Source: netModule, Constraint: version})
	}
	w.write("main.tf", usesNet)
	w.git("init", "--template=", top)
	w.pull(older)
	return w
}

func terraformCheckout(t *testing.T) checkout { return newCheckout(terraformBed(t)) }

func (b *bed) git(args ...string) {
	b.Helper()
	if r := b.run(b.command("git", args...)); r.Code != 0 {
		b.Fatalf("git %q: %+v", args, r)
	}
}

// pull has the lock give live a version of both the provider and the module.
func (w checkout) pull(version string) {
	w.lock(version, version)
	w.must(fsutil.SaveJSON(filepath.Join(w.top, "providers.json"), []string{version}))
	w.saveIndex()
	w.saveFacts(w.top)
}

// lock writes the versions file of live.
func (w checkout) lock(demo, net string) {
	recordstest.Write(w.T, filepath.Join(w.top, "live"), recordstest.Provider(source("demo"), demo), recordstest.Module(netModule, net))
}

// lockedDemo returns the version of demo in the directory's lock file.
func (b *bed) lockedDemo() string {
	lock, err := lockfile.ReadDependencyLock(b.path(lockFile), b.Tool)
	b.must(err)
	return lock.Versions()[source("demo")]
}

// plans checks the versions of a plan, and the number of the wrapper's messages.
func (b *bed) plans(demo, net string, messages int) result {
	b.Helper()
	r := b.want(0, "plan", "plan")
	if b.wantIn(r.Stdout, `"net `+net+`"`); b.lockedDemo() != demo || strings.Count(r.Stderr, "tfmirror: ") != messages {
		b.Fatalf("the plan has demo %s, want %s and %d messages:\n%s", b.lockedDemo(), demo, messages, r.Stderr)
	}
	return r
}

func (b *bed) linkOf(version string) string {
	return b.path(filepath.Join(".terraform/providers", source("demo"), version, platform))
}
