//go:build unix

package wrapper_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/serve/copies/planmark"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

const branch = "git::https://git.acme.dev/infra/db.git?ref=main"

// pullBranch locks other files for a branch. Its plan packs fn.zip over a committed one, and its apply notes which files it has run with.
func (w *checkout) pullBranch(revision string) {
	const db = `resource "terraform_data" "db" {
  provisioner "local-exec" { command = "cat ${path.module}/script ${path.module}/fn.zip > ran" }
}
`
	archive := filepath.Join(w.home, "db.zip")
	pkg := pack(w.T, archive, registry.Files{"main.tf": db, "script": revision, "fn.zip": " stale"})
	w.index.Modules = append(w.index.Modules[:2:2], stage.RemoteModule{Source: branch, Package: pkg})
	if !slices.Contains(w.flags, archive) {
		w.flags = append(w.flags, "--archive", archive)
	}
	w.write("main.tf", `module "db" { source = "`+branch+`" }`)
	w.saveIndex()
}

func (w *checkout) savePlan(file string) {
	w.Helper()
	w.before("plan", "printf ' packed' > .terraform/modules/db/fn.zip")
	w.want(2, "plan", "plan", "-detailed-exitcode", "-out="+file)
}

func (w *checkout) wantRun(want string) {
	w.Helper()
	if got := w.read("ran"); got != want {
		w.Errorf("the apply has run with %q, want %q", got, want)
	}
}

// The plan's own modules.json cannot tell that a branch has moved.
func TestSavedPlanIsAppliedOnlyWithItsModules(t *testing.T) {
	t.Parallel()
	forTools(t, func(b *bed) {
		w := newCheckout(b)
		w.pullBranch("first")
		w.want(0, "init", "init")
		w.savePlan("saved")
		w.pullBranch("second")
		w.want(0, "providers", "providers", "schema", "-json")
		w.wantIn(w.want(1, "", "apply", "saved").Stderr, modinstall.ErrPlanOutdated.Error())
		w.want(0, "show", "show", "saved")
		w.wantRun("")

		w.pullBranch("first")
		w.want(0, "apply", "apply", "saved")
		w.wantRun("first packed")
	})
}

func TestPlanBehindALinkIsAppliedOnlyWithItsModules(t *testing.T) {
	w := terraformCheckout(t)
	w.pullBranch("first")
	w.want(0, "init", "init")
	w.must(w.command("sh", "-c", "touch saved; ln -s saved latest").Run())
	w.savePlan("latest")
	w.pullBranch("second")
	w.want(0, "providers", "providers", "schema", "-json")
	for _, file := range []string{"latest", "saved"} {
		w.wantIn(w.want(1, "", "apply", file).Stderr, modinstall.ErrPlanOutdated.Error())
	}
	w.wantRun("")
}

func TestSavedPlanKeepsItsModulesAfterAPull(t *testing.T) {
	w := terraformCheckout(t)
	w.pullBranch("first")
	w.want(0, "init", "init")
	w.savePlan("saved")
	w.pullBranch("second")
	w.want(0, "apply", "apply", "saved")
	w.wantRun("first packed")
}

func TestUsedRunnerAppliesAPlanOfAnotherJob(t *testing.T) {
	w := terraformCheckout(t)
	w.want(0, "init", "init")
	w.must(w.command("sh", "-c", "mkdir ../runner; mv .terraform* ../runner").Run())
	w.pull(newer)
	w.want(0, "init", "init")
	w.want(0, "plan", "plan", "-out=saved")
	w.must(w.command("sh", "-c", "rm -r .terraform*; mv ../runner/.terraform* .").Run())
	w.wantIn(w.want(0, "apply", "apply", "saved").Stdout, `"net `+newer+`"`)
	if got := w.read(".terraform/modules/net/data/0") + " " + w.lockedDemo(); got != newer+" "+newer {
		t.Errorf("the apply has had the module and the provider %s", got)
	}
}

// Earlier releases have saved such plans too.
func TestPlanOfTheBareToolIsComparedByVersion(t *testing.T) {
	w := terraformCheckout(t)
	w.want(0, "init", "init")
	w.barePasses("plan", "-out=saved")
	w.pull(newer)
	w.want(0, "validate", "validate")
	w.wantIn(w.want(1, "", "apply", "saved").Stderr, modinstall.ErrPlanOutdated.Error(), older+" → "+newer)
	w.pull(older)
	w.want(0, "init", "init")
	w.want(0, "apply", "apply", "saved")
}

func TestUnmarkedPlanIsRefusedOnceItsPackedFileIsSetAside(t *testing.T) {
	w := terraformCheckout(t)
	w.pullBranch("first")
	w.want(0, "init", "init")
	for _, name := range []string{"outdated", "current"} {
		w.write(".terraform/modules/db/fn.zip", " packed")
		w.barePasses("plan", "-out="+name)
		if name == "outdated" {
			w.want(0, "get", "get", "-update")
			w.wantIn(w.want(1, "", "apply", name).Stderr, planmark.ErrFilesMissing.Error(), "fn.zip")
		}
	}
	w.want(0, "apply", "apply", "current")
	w.wantRun("first packed")
}

func TestUnmarkedPlanAfterAVisitToAnotherRef(t *testing.T) {
	for name, c := range map[string]struct{ packs, packsThere, isDownload bool }{
		"packed":                     {packs: true},
		"packed on both refs":        {packs: true, packsThere: true},
		"packed in a download":       {packs: true, isDownload: true},
		"packed on the other ref":    {packsThere: true},
		"not packed in its download": {isDownload: true},
	} {
		t.Run(name, func(t *testing.T) {
			const packed = ".terraform/modules/db/fn.zip"
			w := terraformCheckout(t)
			w.pullBranch("first")
			archive := filepath.Join(w.home, "next.zip")
			next := pack(t, archive, registry.Files{"main.tf": "", "script": "next", "fn.zip": " next"})
			w.index.Modules = append(w.index.Modules, stage.RemoteModule{Source: branch + "-next", Package: next})
			w.flags = append(w.flags, "--archive", archive)
			w.saveIndex()
			visit := func(source string, packs bool) {
				w.write("main.tf", `module "db" { source = "`+source+`" }`)
				w.want(0, "get", "get")
				if packs {
					w.write(packed, " packed")
				}
			}
			w.want(0, "init", "init")
			visit(branch, c.packs)
			if c.isDownload {
				w.remove(".terraform/modules/.tfmirror.json")
			}
			w.barePasses("plan", "-out=saved")
			visit(branch+"-next", c.packsThere)
			visit(branch, false)
			if c.packs {
				w.wantIn(w.want(1, "", "apply", "saved").Stderr, planmark.ErrFilesMissing.Error(), "fn.zip")
				return
			}
			w.want(0, "apply", "apply", "saved")
			w.wantRun("first stale")
		})
	}
}

func TestUnmarkedPlanIsRefusedIfItsPackedFileIsSetAsideWithoutARecord(t *testing.T) {
	w := terraformCheckout(t)
	w.pullBranch("first")
	w.want(0, "init", "init")
	w.write(".terraform/modules/db/fn.zip", " packed")
	w.barePasses("plan", "-out=saved")
	w.remove(".terraform/modules/modules.json")
	w.want(0, "init", "init")
	w.wantIn(w.want(1, "", "apply", "saved").Stderr, planmark.ErrFilesMissing.Error(), "fn.zip")
}

func TestStampKeepsNoTokenOfAFormerSource(t *testing.T) {
	const records, stamps = ".terraform/modules/modules.json", ".terraform/modules/.tfmirror.json"
	w := terraformCheckout(t)
	w.pullBranch("first")
	w.want(0, "init", "init")
	w.remove(stamps)
	w.write(records, strings.ReplaceAll(w.read(records), "https://git.acme", "https://oauth2:made-up@git.acme"))
	w.write(".terraform/modules/db/script", "older")
	w.want(0, "init", "init")
	if text := w.read(stamps); !strings.Contains(text, "set_aside") || strings.Contains(text, "made-up") {
		t.Errorf("want a file that is set aside, and no token:\n%s", text)
	}
}

func TestRunnerWithAnOlderDownloadAppliesAnUnmarkedPlan(t *testing.T) {
	w := terraformCheckout(t)
	w.want(0, "init", "init")
	w.must(w.command("sh", "-c", "rm .terraform/modules/.tfmirror.json; mkdir ../runner; mv .terraform* ../runner").Run())
	w.pull(newer)
	w.want(0, "init", "init")
	w.barePasses("plan", "-out=saved")
	w.must(w.command("sh", "-c", "rm -r .terraform*; mv ../runner/.terraform* .").Run())
	w.wantIn(w.want(0, "apply", "apply", "saved").Stdout, `"net `+newer+`"`)
}

func encryptingCheckout(t *testing.T) *checkout {
	t.Parallel()
	w := newCheckout(newBed(t, provider.OpenTofu).withProviders())
	w.write("encryption.tf", `terraform {
  encryption {
    key_provider "pbkdf2" "k" {
      passphrase               = "made up for this test"
      iterations               = 200000
      encrypted_metadata_alias = "team"
    }
    method "aes_gcm" "m" { keys = key_provider.pbkdf2.k }
    plan { method = method.aes_gcm.m }
  }
}
`)
	return &w
}

func TestEncryptedPlanIsAppliedOnlyWithItsModules(t *testing.T) {
	w := encryptingCheckout(t)
	w.pullBranch("first")
	w.want(0, "init", "init")
	w.savePlan("saved")
	if text := w.read("saved"); !strings.Contains(text, "encrypted_data") || strings.Contains(text, "acme") {
		t.Errorf("want an encrypted plan that names no source, got:\n%s", text)
	}
	w.pullBranch("second")
	w.want(0, "providers", "providers", "schema", "-json")
	w.wantIn(w.want(1, "", "apply", "saved").Stderr, modinstall.ErrPlanOutdated.Error())
	w.barePasses("show", "saved")

	w.pullBranch("first")
	w.want(0, "apply", "apply", "saved")
	w.wantRun("first packed")
}

func TestEncryptedPlanIgnoresTheCopyOfARemovedCall(t *testing.T) {
	w := encryptingCheckout(t)
	visit := func(revision string) {
		w.pullBranch(revision)
		w.want(0, "init", "init")
		w.write("main.tf", `resource "terraform_data" "own" {}`)
	}
	visit("first")
	w.want(0, "plan", "plan", "-out=saved")
	visit("second")
	w.want(0, "apply", "apply", "saved")
}

// A module may be named test, which makes the keys of its calls look like those of a test.
func TestEncryptedPlanIgnoresOnlyTheModulesOfTests(t *testing.T) {
	w := encryptingCheckout(t)
	const callsLocal = `module "test" { source = "./setup" }`
	visit := func(revision, main string) {
		w.pullBranch(revision)
		w.write("setup/main.tf", w.read("main.tf"))
		w.write("main.tf", main)
		w.want(0, "init", "init")
	}
	w.write("main.tftest.hcl", "run \"setup\" {\n  module { source = \"./setup\" }\n}\n")
	visit("first", callsLocal)
	w.want(0, "plan", "plan", "-out=with_call")
	visit("first", `resource "terraform_data" "own" {}`)
	w.want(0, "plan", "plan", "-out=without_call")

	visit("second", callsLocal)
	w.wantIn(w.want(1, "", "apply", "with_call").Stderr, modinstall.ErrPlanOutdated.Error())
	w.want(0, "apply", "apply", "without_call")
}

// Its changes are hidden, so a refusal could be false.
func TestFreshJobAppliesAnEncryptedPlanThatHasPacked(t *testing.T) {
	w := encryptingCheckout(t)
	w.pullBranch("first")
	w.want(0, "init", "init")
	w.savePlan("saved")
	w.remove(".terraform")
	w.want(0, "init", "init")
	w.want(0, "apply", "apply", "saved")
}

func TestFreshJobNeedsAPackedFileOnlyForItsReaders(t *testing.T) {
	w := terraformCheckout(t)
	w.pullBranch("first")
	w.want(0, "init", "init")
	w.want(0, "apply", "apply", "-auto-approve")
	planElsewhere := func(input string) {
		w.write("own.tf", `resource "terraform_data" "own" { input = "`+input+`" }`)
		w.savePlan("saved")
		w.remove(".terraform")
		w.want(0, "init", "init")
	}
	planElsewhere("${path.root}/.terraform/modules/db/fn.zip")
	w.wantIn(w.want(1, "", "apply", "saved").Stderr, planmark.ErrFilesMissing.Error(), "fn.zip")
	planElsewhere("unrelated/fn.zip")
	w.want(0, "apply", "apply", "saved")
}

func TestFreshJobNeedsWhatThePlanHasPacked(t *testing.T) {
	w := terraformCheckout(t)
	inFreshJob := func() {
		w.remove(".terraform")
		w.want(0, "init", "init")
	}
	w.pullBranch("first")
	inFreshJob()
	w.savePlan("saved")
	inFreshJob()
	w.wantIn(w.want(1, "", "apply", "saved").Stderr, planmark.ErrFilesMissing.Error(), "fn.zip")
	w.write(".terraform/modules/db/fn.zip", " packed by another plan")
	w.wantIn(w.want(1, "", "apply", "saved").Stderr, planmark.ErrFilesMissing.Error(), "fn.zip")
	w.write(".terraform/modules/db/fn.zip", " packed")
	w.want(0, "apply", "apply", "saved")
	w.wantRun("first packed")

	w.before("plan", "printf ' packed' > .terraform/modules/db/fn.zip")
	w.want(0, "plan", "plan", "-detailed-exitcode", "-out=idle")
	inFreshJob()
	w.want(0, "apply", "apply", "idle")
}

func TestSavedPlanKeepsAnEarlierEdit(t *testing.T) {
	w := terraformCheckout(t)
	w.pullBranch("first")
	w.want(0, "init", "init")
	const script = ".terraform/modules/db/script"
	w.write(script, "edited")
	w.must(os.Chtimes(w.path(script), time.Time{}, time.Now().Add(-time.Hour)))
	w.savePlan("saved")
	w.want(0, "get", "get", "-update")
	w.want(0, "apply", "apply", "saved")
	w.wantRun("edited packed")
}

func TestCrashLeavesAnOlderPlanItsMark(t *testing.T) {
	w := terraformCheckout(t)
	w.pullBranch("first")
	w.want(0, "init", "init")
	w.want(0, "plan", "plan", "-out=saved")
	w.pullBranch("second")
	w.before("plan", "exit 2")
	w.want(2, "plan", "plan", "-detailed-exitcode", "-out=saved")
	w.wantIn(w.want(1, "", "apply", "saved").Stderr, modinstall.ErrPlanOutdated.Error())
}
