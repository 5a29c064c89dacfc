package tgcache_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestStatesOutliveADownloadAfterARefill(t *testing.T) {
	const state = "net/terraform.tfstate"
	states := registry.Files{
		state: "default", "net/terraform.tfstate.d/dev/terraform.tfstate": "dev", "net/.terraform/environment": "dev",
		"any.name": `{"serial":1,"lineage":"a","encrypted_data":"b"}`,
	}
	download := func(b *bed, top string) {
		b.must(os.RemoveAll(top))
		b.write(top+versionFile, "another")
	}
	for name, c := range map[string]struct {
		happens func(b *bed, top string)
		want    registry.Files
	}{
		"no download": {func(*bed, string) {}, states},
		"a download":  {download, states},
		"two failed downloads": {func(b *bed, top string) {
			for range 2 {
				b.must(os.RemoveAll(top))
				b.fill("app")
			}
		}, states},
		"a plain apply before": {func(b *bed, top string) {
			b.must(os.WriteFile(top+"/"+state, []byte("newer"), 0o600))
			download(b, top)
		}, registry.Files{state: "newer"}},
		"a plain apply after": {func(b *bed, top string) {
			download(b, top)
			b.write(top+"/"+state, "second")
		}, registry.Files{state: "second", replaced + "/" + state: "default"}},
		"a newer state in the remains of a failed download": {func(b *bed, top string) {
			b.must(os.RemoveAll(top))
			b.write(top+"/"+state, "second")
		}, registry.Files{state: "second", replaced + "/" + state: "default"}},
		"a second refill": {func(b *bed, top string) {
			b.unit("app", gitSource+".1")
			b.lock(gitPackage+".1", "", net("next"))
			b.fill("app")
			download(b, top)
		}, states},
		"a file in the way at first": {func(b *bed, top string) {
			download(b, top)
			b.write(top+"/net", "not a directory")
			if b.try(b.cache(), "app", "plan") == nil {
				b.Error("Terragrunt starts without the states")
			}
			b.must(os.Remove(top + "/net"))
		}, states},
		"replaced and removed between two commands": {func(b *bed, top string) {
			b.write(top+"/"+state, "another file")
			b.must(os.Remove(top + "/any.name"))
			b.fill("app")
			download(b, top)
		}, registry.Files{state: "another file", "any.name": ""}},
		"edited before --source-update": {func(b *bed, top string) {
			b.write(top+"/"+state, "edited")
			b.must(b.try(b.cache(), "app", "init --source-update"))
			download(b, top)
		}, registry.Files{state: "edited"}},
		"removed by the user": {func(b *bed, top string) { b.must(os.Remove(top + "/" + state)) }, registry.Files{state: ""}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBed(t)
			b.unit("app", gitSource)
			b.lock(gitPackage, "", net("locked"))
			b.fill("app")
			top := b.copyOf("app")
			download(b, top)
			for file, text := range states {
				b.write(top+"/"+file, text)
			}
			b.fill("app")
			c.happens(b, top)
			if err := b.cache().Check(t.Context(), b.path("app"), top, tfcli.UsesConfiguration); !errors.Is(err, tgcache.ErrNotLocked) {
				b.must(err)
			}
			b.expect(top, c.want)
			if held := b.glob(top + "/../*.held"); len(held) > 0 {
				t.Errorf("%q remains", held)
			}
		})
	}
}

// No later run repeats these messages.
func TestQuietReportsWhatHappensToAState(t *testing.T) {
	for name, remains := range map[string]registry.Files{"restored": {}, "replaced": {"net/terraform.tfstate": "second"}} {
		t.Run(name, func(t *testing.T) {
			b := newBed(t)
			b.unit("app", gitSource)
			b.lock(gitPackage, "", net("locked"))
			b.fill("app")
			top := b.copyOf("app")
			b.write(top+versionFile, "another")
			b.write(top+"/net/terraform.tfstate", "first")
			b.fill("app")
			b.must(os.RemoveAll(top))
			b.write(top+versionFile, "another")
			for file, text := range remains {
				b.write(top+"/"+file, text)
			}

			var said strings.Builder
			quiet := b.cache()
			quiet.Printer = &printer.Printer{Stderr: &said, Least: printer.Error}
			if err := quiet.Check(t.Context(), b.path("app"), top, tfcli.UsesConfiguration); !errors.Is(err, tgcache.ErrNotLocked) {
				b.must(err)
			}
			if got := strings.Count(said.String(), "net/terraform.tfstate"); got != 1 {
				t.Errorf("the state is named %d times, want once:\n%s", got, &said)
			}
		})
	}
}

func TestDownloadAfterARefillSetsOtherFilesAside(t *testing.T) {
	b := newBed(t)
	b.unit("app", gitSource)
	b.lock(gitPackage, "", net("locked"))
	b.fill("app")
	top := b.copyOf("app")
	for file, text := range (registry.Files{versionFile: "another", "net/terraform.tfstate": "state", "net/key.pem": "key"}) {
		b.write(top+"/"+file, text)
	}
	for range 2 { // the second download deletes nothing of the user's but the state
		b.write(top+"/net/.terraform.lock.hcl", "lock")
		b.fill("app")
		b.must(os.RemoveAll(top))
		b.write(top+versionFile, "another")
		_ = b.cache().Check(t.Context(), b.path("app"), top, tfcli.UsesConfiguration) // the source is not locked
	}
	b.expect(top, registry.Files{"net/terraform.tfstate": "state", replaced + "/net/key.pem": "key"})
	if aside := b.glob(top + "/" + replaced + "*"); len(aside) != 1 {
		t.Errorf("set aside: %q, want one directory", aside)
	}
}

func TestFlagsThatSelectAnotherRefLeaveTheCopy(t *testing.T) {
	const url = "git::https://" + gitHost + "/infra/modules.git"
	for flags, want := range map[string]bool{
		"--source-map " + url + "=" + url + "?ref=v2 --source-map a=b": true,
		"--source-map=a=b," + url + "=" + url:                          true,
		"--source-map " + url + "=" + gitPackage:                       false,
		"--source-map git::https://" + gitHost + "=b":                  false,
		"--config ../other/terragrunt.hcl":                             true,
		"--config terragrunt.hcl":                                      false,
	} {
		b := newBed(t)
		b.unit("app", gitSource)
		b.lock(gitPackage, "", net("locked"))
		b.fill("app")
		b.unit("other", gitSource+".1")
		b.write(b.copyOf("app")+versionFile, "another")
		b.must(b.try(b.cache(), "app", "plan "+flags))
		if isLeft := fsutil.Load(b.copyOf("app")+versionFile) == "another"; isLeft != want {
			t.Errorf("%s leaves the copy: %t, want %t", flags, isLeft, want)
		}
	}
}

func TestFailedDownloadUndoesTheRefill(t *testing.T) {
	b := newBed(t)
	b.unit("app", gitSource)
	b.lock(gitPackage, "", net("locked"))
	b.fill("app")
	top := b.copyOf("app")
	former := registry.Files{versionFile: "another", "net/main.tf": "other", "net/terraform.tfstate": "state", "net/key.pem": "key"}
	for file, text := range former {
		b.write(top+"/"+file, text)
	}
	b.must(os.Chmod(top, 0o700))
	before, err := os.Stat(top)
	b.must(err)
	b.fill("app")
	b.expect(top, net("locked"))
	b.must(os.RemoveAll(top))
	_ = b.cache().Check(t.Context(), b.path("app"), top, tfcli.UsesConfiguration) // the source is not locked
	b.expect(top, former)
	if after, err := os.Stat(top); err != nil || after.Mode() != before.Mode() {
		t.Errorf("got %v, %v, want the mode %v", after, err, before.Mode())
	}
}

// Which revision that is depends on Terragrunt's release.
func TestAutoincludeRunsTheRevisionOfPlainTerragrunt(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	auto := registry.Files{"net/auto.tf": gives("auto")}
	b.tag("v1", net("own"))
	b.tag("v1.1", auto)
	b.lock(gitPackage+".1", "", auto)
	for _, dir := range []string{"plain", "app"} {
		b.unit(dir, gitSource)
		b.write(dir+"/terragrunt.autoinclude.hcl", `terraform { source = "`+gitSource+`.1" }`)
	}
	want := []string{"<own>", "!<auto>", tgcache.ErrNotLocked.Error()}
	if strings.Contains(b.run(0, b.terragrunt, "plan", "--tf-path", b.program, "--working-dir", "plain"), "<auto>") {
		want = []string{"<auto>", silent}
	}
	b.shows(b.sh(0, "cd app; terragrunt plan"), want...)
	b.must(os.RemoveAll(b.path("app/.terragrunt-cache")))
	b.reg.Host(gitHost).SetDown(true)
	b.shows(b.sh(0, "cd app; terragrunt plan --experiment stack-dependencies --experiment cas"), "<auto>", silent)
}

// The shim cannot see that the unit rewrites its own ref while Terragrunt evaluates it.
func TestMisreadSourceLosesNoState(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.env = append(b.env, "TG_EXPERIMENT=cas")
	b.lock(gitPackage, "", net("locked"))
	b.tag("v1.1", net("other"))
	b.unit("app", gitSource+`${file("../suffix")}`, `locals { a = run_cmd("sh", "-c", "printf .1 > ../suffix") }`)
	const start = ": > suffix; cd app; "
	b.sh(0, start+"$UNSHIMMED apply -auto-approve")
	b.reg.Host(gitHost).SetDown(true)
	b.sh(1, start+"terragrunt plan")
	b.reg.Host(gitHost).SetDown(false)
	b.shows(b.sh(0, start+"terragrunt state list"), "terraform_data.kept")
}

// Signals reach Terragrunt as they would without the shim only if it has the shim's process.
func TestShimBecomesTerragruntWhileACopyIsHeld(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.lock(gitPackage, "", net("first"))
	b.lock(gitPackage+".1", "", registry.Files{"net/main.tf": gives("second")})
	b.unit("app", gitSource)
	b.sh(0, "cd app; terragrunt apply -auto-approve")
	const check = `test $PPID = $JOB && ls -d .terragrunt-cache/*/.tfmirror-*.held`
	b.unit("app", gitSource+".1", fmt.Sprintf(`locals { a = run_cmd("sh", "-c", %q) }`, check))
	b.shows(b.sh(0, "cd app; export JOB=$$; exec terragrunt plan"), ".held", "<second>", "1 to destroy")
}
