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
	"testing"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/serve/stage"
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
	}
}

func TestBuildFileThatAModuleReads(t *testing.T) {
	p := withTerraform(t)
	p.write("live/main.tf", p.publish("m", map[string]string{"main.tf": keyed(`fileset(path.module, "fn/*")`), "fn/BUILD": ""}))
	p.stops(fs.ErrNotExist, "plan")
	p.write(".bazelignore", "live/.terraform\r\n")
	p.want(0, "fn/BUILD", "plan")
}
