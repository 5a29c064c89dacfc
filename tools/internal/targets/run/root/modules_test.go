package root

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/serve/copies/planmark"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// packs is a module that writes an archive into its own directory when it plans, and needs it when it applies.
const packs = `data "archive_file" "fn" {
  type        = "zip"
  source_dir  = "${path.module}/fn"
  output_path = "${path.module}/fn.zip"
}
resource "terraform_data" "fn" {
  triggers_replace = data.archive_file.fn.output_sha256
  provisioner "local-exec" { command = "grep -q app.py ${data.archive_file.fn.output_path}" }
}
`

// publish serves a remote module, adds it to the mirror, and returns a call of it.
func (p *project) publish(name string, files map[string]string) string {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for name, text := range files {
		header := &zip.FileHeader{Name: name}
		header.SetMode(0o664) // not what a umask leaves
		file, err := w.CreateHeader(header)
		p.must(err)
		fmt.Fprint(file, text)
	}
	p.must(w.Close())
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		p.downloads.Add(1)
		_, _ = w.Write(archive.Bytes())
	}))
	p.Cleanup(server.Close)
	sum := fmt.Sprintf("%x", sha256.Sum256(archive.Bytes()))
	p.mirror.Modules = append(p.mirror.Modules, stage.RemoteModule{
		Source: server.URL + "/m.zip", Archive: p.runfile(sum, archive.String()),
		Package: fact.ModulePackage{Type: "zip", SHA256: sum, Content: digest.Of(files)},
	})
	return fmt.Sprintf("module %q { source = %q }\n", name, server.URL+"/m.zip")
}

// Every run checks what is installed, and tells the plain tool what it has replaced.
func TestInstalledModules(t *testing.T) {
	p := withTerraform(t)
	reads := keyed(`file("${path.module}/data")`)
	v1 := p.publish("m", map[string]string{"main.tf": reads, "data": "v1"})
	v2 := p.publish("m", map[string]string{"main.tf": reads, "data": "v2", "BUILD.bazel": ""})
	p.write("live/main.tf", v1)
	p.plainApply()
	for name, text := range map[string]string{"data": "edited", "main.tf": "", "more.tf": counter} {
		p.write("live/.terraform/modules/m/"+name, text)
		p.unchanged()
	}
	p.write("live/main.tf", v2)
	if p.want(0, `"v2"`, "plan"); fsutil.Exists("live/.terraform/modules/m/BUILD.bazel") {
		t.Error("the module is a package of the workspace")
	}
	p.write("live/main.tf", v1)
	p.plain("init")
	p.plain("plan", "-detailed-exitcode")
	p.unchanged()

	p.must(os.RemoveAll("live/.terraform"))
	p.runfile(p.mirror.Modules[0].Archive, fsutil.Load(p.top+"/prod.runfiles/"+p.mirror.Modules[1].Archive))
	if _, _, err := p.run("plan"); err == nil || fsutil.Exists("live/.terraform/modules/m") {
		t.Errorf("an altered archive is installed: %v", err)
	}
}

func TestEditsAndKeysOfAModuleAreNotLost(t *testing.T) {
	p := withTerraform(t)
	const modules = "live/.terraform/modules/"
	reads := keyed(`file("${path.module}/data")`)
	p.write("live/main.tf", p.publish("m", map[string]string{"main.tf": reads, "data": "v1", "gone": "v1"}))
	p.ok("plan")
	for name, text := range map[string]string{"main.tf": "# edit", "data": "edit", "key.pem": "key"} {
		p.write(modules+"m/"+name, text)
	}
	p.want(0, `"v1"`, "plan")
	p.write("live/main.tf", p.publish("m", map[string]string{"main.tf": reads, "data": "v2"}))
	p.want(0, `"v2"`, "plan")
	for name, want := range map[string]string{
		"m/key.pem": "key", "m/gone": "", ".tfmirror-replaced/m/main.tf": "# edit", ".tfmirror-replaced/m/data": "edit",
		".tfmirror-replaced/m~2/data": "",
	} {
		if got := fsutil.Load(modules + name); got != want {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}
}

// Earlier releases wrote no stamp, but a note with each file's hash, or its size and time.
func TestCopyOfAnEarlierReleaseIsTakenOver(t *testing.T) {
	p := withTerraform(t)
	const modules = "live/.terraform/modules/"
	files := map[string]string{"main.tf": keyed(`file("${path.module}/data")`), "data": "v1", "gone": "v1", "same": "v1"}
	p.write("live/main.tf", p.publish("m", files))
	p.ok("plan")
	p.must(os.Remove(modules + ".tfmirror.json"))
	p.write(modules+"m/key.pem", "key")
	p.write(modules+"m/data", "written by an apply")
	noted := map[string]string{"main.tf": digest.File(modules + "m/main.tf")}
	for _, name := range []string{"data", "gone", "same"} {
		noted[name] = digest.Stat(modules + "m/" + name)
	}
	notes := map[string]any{"m": map[string]any{"Content": digest.Of(files), "Files": noted, "Omitted": nil}}
	p.must(fsutil.SaveJSON(".bazel-tf/.shared/"+digest.Of("live")+".modules", notes))

	p.write("live/main.tf", p.publish("m", map[string]string{"main.tf": files["main.tf"] + "\n", "data": "v2", "same": "v1"}))
	p.want(0, `"v2"`, "plan")
	aside := fsutil.ListFiles(modules + ".tfmirror-replaced")
	if !slices.Equal(aside, []string{"m/data", "m/gone", "m/key.pem"}) || fsutil.Exists(modules+"m/gone") {
		t.Errorf("the copy has %q, and %q are set aside", fsutil.ListFiles(modules+"m"), aside)
	}
}

func TestPlanFileIsAppliedOnlyWithItsModules(t *testing.T) {
	appliesOnlyWithItsModules(withTerraform(t))
}

func TestEncryptedPlanFileIsAppliedOnlyWithItsModules(t *testing.T) {
	p := withTofu(t)
	p.Setenv("TF_ENCRYPTION", encryptionBody(`"sixteen characters"`))
	appliesOnlyWithItsModules(p)
}

func appliesOnlyWithItsModules(p *project) {
	p.write("live/main.tf", p.publish("m", map[string]string{"main.tf": counter, "script": "first"}))
	p.ok("plan", "-out=saved")
	p.publish("m", map[string]string{"main.tf": counter, "script": "second"})
	first := p.mirror.Modules[0]
	p.mirror.Modules[1].Source = first.Source // as when a branch has moved
	p.mirror.Modules = p.mirror.Modules[1:]
	p.stops(modinstall.ErrPlanOutdated, "apply", "saved")
	p.ok("validate")
	p.mirror.Modules[0] = first
	if p.want(0, "1 added", "apply", "saved"); fsutil.Load("live/.terraform/modules/m/script") != "first" {
		p.Error("the plan has run another script")
	}
}

// What a plan writes over a file of the package is still there for apply.
func TestModuleOverwritesItsFile(t *testing.T) {
	p := withTerraform(t)
	p.useProviders("archive")
	p.write("live/main.tf", p.publish("fn", map[string]string{"main.tf": packs, "fn/app.py": "pass", "fn.zip": "left over"}))
	p.plain("init")
	p.plain("plan", "-out=plain.tfplan")
	p.want(0, "1 added", "apply", "live/plain.tfplan")
	for _, p.InPlace = range []*bool{nil, new(false)} {
		p.ok("plan", "-replace=module.fn.terraform_data.fn")
		p.want(0, "1 added", "apply")
		p.ok("plan")
	}
	if aside := fsutil.ListFiles("live/.terraform/modules/.tfmirror-replaced"); len(aside) != 1 { // that of the plain tool's plan
		t.Errorf("the target has taken its own archives for edits: %q", aside)
	}
}

func TestPlanFileNeedsWhatItHasPacked(t *testing.T) {
	p := withTerraform(t)
	p.useProviders("archive")
	p.write("live/main.tf", p.publish("fn", map[string]string{"main.tf": packs, "fn/app.py": "pass", "fn.zip": "left over"}))
	p.ok("plan", "-out=saved")
	packed := fsutil.Load("live/.terraform/modules/fn/fn.zip")
	p.must(os.RemoveAll("live/.terraform"))
	p.stops(planmark.ErrFilesMissing, "apply", "saved")
	p.write("live/.terraform/modules/fn/fn.zip", packed)
	p.want(0, "1 added", "apply", "saved")
}

func TestBuildFileThatAModuleReads(t *testing.T) {
	p := withTerraform(t)
	p.write("live/main.tf", p.publish("m", map[string]string{"main.tf": keyed(`fileset(path.module, "fn/*")`), "fn/BUILD": ""}))
	p.stops(fs.ErrNotExist, "plan")
	p.write(".bazelignore", "live/.terraform\r\n")
	p.want(0, "fn/BUILD", "plan")
}

// OpenTofu confines only the modules in its data directory, so its installer must never evaluate the sources in a root's remote modules.
func TestTofuInstallsNoModuleForARoot(t *testing.T) {
	spy := filepath.Join(t.TempDir(), "tofu")
	testtools.WriteScript(t, spy, fmt.Sprintf("#!/bin/sh\necho \"$@\" >>\"$0.log\"\nexec %q \"$@\"\n", testtools.Tofu(t)))
	p := newProject(t, provider.OpenTofu, spy)
	files := map[string]string{"main.tf": `module "part" { source = "./part" }`, "part/main.tf": keyed(`"locked"`)}
	p.write("live/main.tf", p.publish("m", files))
	p.want(0, `"locked"`, "plan")
	p.ok("init")
	p.ok("get")
	inits := 0
	for line := range strings.Lines(fsutil.Load(spy + ".log")) {
		args := strings.Fields(line)
		if slices.Contains(args, "init") {
			inits++
		}
		if slices.Contains(args, "get") || slices.Contains(args, "init") && !slices.Contains(args, "-get=false") {
			t.Errorf("tofu may install modules: %s", line)
		}
	}
	if inits < 2 {
		t.Errorf("init has run %d times, want at least 2", inits)
	}

	files["main.tf"] = `module "part" { source = try(file("private.txt"), "./part") }`
	p.write("live/main.tf", p.publish("m", files))
	p.write("live/private.txt", p.mirror.Modules[0].Source)
	if code, out, err := p.run("plan"); code == 0 && err == nil || p.downloads.Load() != 0 {
		t.Errorf("a source has read a file of the root, with %d downloads: %v\n%s", p.downloads.Load(), err, out)
	}
}
