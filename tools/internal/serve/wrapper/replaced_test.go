//go:build unix

package wrapper_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// verifiedCheckout has a mirror that knows the checksum of demo's archive, and a directory that requires only that provider.
func verifiedCheckout(t *testing.T) checkout {
	w := terraformCheckout(t)
	w.zipHashes("demo", older)
	i := slices.IndexFunc(w.index.Packages, func(p stage.Package) bool { return p.Version == older })
	w.index.Packages[i].SHA256 = w.releases["demo "+older].SHA256(platform)
	w.saveIndex()
	w.saveFacts(w.top)
	w.write("main.tf", requires("demo", older)+resource("demo_file", "a", "one"))
	w.flags = append(w.flags, "--locked")
	return w
}

// otherBuild returns a provider that notes in the file ran that it has started.
func (b *bed) otherBuild() []byte {
	mirrored := filepath.Join(b.home, "external", "demo_"+older, "mirror", source("demo"), older, platform)
	genuine := filepath.Join(mirrored, b.releases["demo "+older].ExecutableName())
	return fmt.Appendf(nil, "#!/bin/sh\necho other > \"$HOME/ran\"\nexec %q\n", genuine)
}

func (b *bed) hasRunOtherBuild() bool { return b.read(filepath.Join(b.home, "ran")) != "" }

func TestReplacedReleaseOfTheBareToolDoesNotRun(t *testing.T) {
	w := verifiedCheckout(t)
	v := w.releases["demo "+older]
	v.Zip(platform).Files(registry.File{Name: v.ExecutableName(), Mode: 0o755, Content: w.otherBuild()})
	w.barePasses("init")
	w.wantIn(w.want(1, "apply", "apply", "-auto-approve").Stderr, "checksums")
	w.want(0, "init", "init")
	if w.want(0, "apply", "apply", "-auto-approve"); w.hasRunOtherBuild() {
		t.Error("the replaced release has run")
	}
}

func TestOwnBuildOfTheBareToolRuns(t *testing.T) {
	w := verifiedCheckout(t)
	plugins := filepath.Join(w.home, "plugins")
	program := filepath.Join(plugins, source("demo"), older, platform, w.releases["demo "+older].ExecutableName())
	w.write(program, string(w.otherBuild()))
	w.must(os.Chmod(program, 0o755))
	w.barePasses("init", "-plugin-dir="+plugins)
	if w.want(0, "apply", "apply", "-auto-approve"); !w.hasRunOtherBuild() {
		t.Error("the user's own build has not run")
	}
}

func TestSoundDownloadOfTheBareToolRunsOffline(t *testing.T) {
	w := verifiedCheckout(t)
	w.barePasses("init")
	before := w.read(lockFile)
	w.Host(host).SetDown(true)
	if r := w.want(0, "apply", "apply", "-auto-approve"); r.Stderr != "" || w.read(lockFile) != before {
		t.Errorf("the lock file has become\n%s\n%s", w.read(lockFile), r.Stderr)
	}
}

func TestSoundDownloadOfTheBareToolIsNotFetchedOnDemand(t *testing.T) {
	b := onDemandBed(t)
	const deferred = `{"deferred": {"packages": [{"source": %q, "version": "1.0.0", "sha256": %q, "repository": "demo_1.0.0"}]}}`
	b.write("../execroot/index.json", fmt.Sprintf(deferred, source("demo"), b.releases["demo "+older].SHA256(platform)))
	b.run(b.command("git", "init", "--template=", b.home))
	b.remove("../external")
	b.barePasses("init")
	b.want(0, "plan", "plan")
}
