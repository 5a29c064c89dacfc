package tgcache_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// withWindowsScript returns a commit, and the files of its checkout.
func withWindowsScript(files registry.Files) (committed, checkedOut registry.Files) {
	committed, checkedOut = registry.Files{}, registry.Files{}
	files[".gitattributes"], files["net/run.sh*"] = "*.ps1 text eol=crlf\n", ""
	for name, text := range files {
		committed[name], checkedOut[name] = text, text
	}
	committed["net/boot.ps1"], checkedOut["net/boot.ps1"] = "echo up\n", "echo up\r\n"
	return committed, checkedOut
}

// filesOf returns the modes and contents of what a module's directory has from its source.
func (b *bed) filesOf(dir string) map[string]string {
	files := map[string]string{}
	for _, name := range []string{"main.tf", "run.sh", "boot.ps1"} {
		info, err := os.Stat(filepath.Join(dir, name))
		b.must(err)
		files[name] = fmt.Sprintf("%v %q", info.Mode()&0o700, fsutil.Load(filepath.Join(dir, name)))
	}
	return files
}

func (b *bed) expectSameFiles(plain, ours string) {
	b.Helper()
	if diff := cmp.Diff(b.filesOf(b.moduleOf(plain)), b.filesOf(b.moduleOf(ours))); diff != "" {
		b.Errorf("%s (-plain +ours):\n%s", ours, diff)
	}
}

func TestCopyEqualsTerragruntsOwnDownload(t *testing.T) {
	bothWays(t, func(b *bed) {
		committed, checkedOut := withWindowsScript(net("locked"))
		b.tag("v1", committed)
		b.lock(gitPackage, "", checkedOut)
		for _, setting := range []string{"", "mutable = true"} {
			dir := "live" + strings.ReplaceAll(setting, " ", "")
			for _, name := range []string{"plain", "filled", "checked"} {
				b.write(dir+"/"+name+"/terragrunt.hcl", fmt.Sprintf("terraform {\nsource = %q\n%s\n}\n", gitSource, setting))
			}
			b.plainIn(dir+"/plain", "terragrunt init")
			b.shows(b.in(dir, 0, `cd filled; terragrunt init; cd ../checked; "$UNSHIMMED" init`), silent)
			b.expectSameFiles(dir+"/plain", dir+"/filled")
			b.expectSameFiles(dir+"/plain", dir+"/checked")
		}
	})
}

func TestStoredCatalogWithAWindowsScript(t *testing.T) {
	t.Parallel()
	b := newStoreBed(t)
	committed, checkedOut := withWindowsScript(storedCatalog("locked", "", ""))
	b.lockStored("main", b.catalog().Commit(committed), "unit/terragrunt.hcl", checkedOut)
	b.stack("plain", "main")
	b.stack("ours", "main")
	b.plainIn("plain", "terragrunt stack run init")
	b.shows(b.in("ours", 0, stackPlan), "<locked>", silent)
	b.expectSameFiles("plain"+unitA, "ours"+unitA)
}

// Earlier releases made plain copies for every Terragrunt.
func TestEarlierCopyGetsItsFormOnlyForANewPlan(t *testing.T) {
	b, top := newFrozenBed(t)
	cache, asked := b.cache(), 0
	cache.UsesStore = func(bool) bool {
		asked++
		return true
	}
	expect := func(line string, want os.FileMode) {
		t.Helper()
		b.must(b.try(cache, "unit", line))
		b.must(b.cache().Check(t.Context(), b.path("unit"), top, tfcli.UsesConfiguration))
		info, err := os.Stat(top + "/net/main.tf")
		if b.must(err); info.Mode()&0o200 != want {
			t.Errorf("after %s, the mode is %v", line, info.Mode())
		}
		b.expect(top, registry.Files{"net/terraform.tfstate": "the state", "net/settings.txt": "of the unit\n"})
	}
	expect("apply saved", 0o200)
	expect("plan", 0)
	b.write("unit/terragrunt.hcl", fmt.Sprintf("terraform {\nsource = %q\nmutable = true\n}\n", gitSource))
	if expect("plan", 0o200); asked != 1 || fsutil.Exists(top+replaced) {
		t.Errorf("Terragrunt was asked %d times, or files were set aside", asked)
	}
}

func TestEarlierCopyKeepsWhatASavedPlanHasPacked(t *testing.T) {
	b := newBed(t)
	b.unit("app", gitPackage)
	b.unit("reader", gitPackage, dependsOn("../app"))
	b.lock(gitPackage, "", registry.Files{"main.tf": "locked", "fn.zip": "stale"})
	b.fill("app")
	top, stampFile := b.copyOf("app"), b.glob("app/.terragrunt-cache/*/.tfmirror-*.json")[0]
	var stamp map[string]any
	fsutil.LoadJSON(stampFile, &stamp)
	delete(stamp, "form")
	b.must(fsutil.SavePublicJSON(stampFile, stamp))
	b.write(top+"/fn.zip", "built")
	cache := b.cache()
	cache.UsesStore = func(bool) bool { return true }
	b.must(b.try(cache, "reader", "plan"))
	for _, line := range []string{"init", "validate", "run --all --out-dir plans apply", "apply saved"} {
		b.must(b.try(cache, "app", line))
		b.expect(top, registry.Files{"fn.zip": "built"})
	}
}

// The artifact of a CI job loses the modes of its files, and perhaps their times.
func TestScriptBecomesExecutableAgain(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("files have no executable bit")
	}
	for _, losesTimes := range []bool{false, true} {
		b := newBed(t)
		b.lock(gitPackage, "", registry.Files{"net/main.tf": "", "net/run.sh*": "locked", "net/own.sh*": "locked"})
		b.unit("app", gitSource)
		b.write("app/own.sh", "the unit's")
		b.fill("app")
		top := b.copyOf("app")
		b.write(top+"/net/run.sh", "locked")
		b.write(top+"/net/own.sh", "the unit's")
		if losesTimes {
			b.must(os.Chtimes(top+versionFile, time.Time{}, time.Now().Add(time.Hour)))
		}
		b.fill("app")
		for name, want := range map[string]bool{"main.tf": false, "run.sh": true, "own.sh": false} {
			info, err := os.Stat(top + "/net/" + name)
			if b.must(err); (info.Mode()&0o100 != 0) != want {
				t.Errorf("loses times: %v: %s has the mode %v", losesTimes, name, info.Mode())
			}
		}
	}
}
