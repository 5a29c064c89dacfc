//go:build unix

package roots

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"

	"rules_tf_mirror/tests/harness/testtools"
)

var environments = []string{"dev", "prod"}

// Two roots of one directory fail to save their states at the same time.
func testUnsavedState(m monorepo) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	m.write("outage/main.tf", "terraform {\nbackend \"http\" {}\n}\nvariable \"env\" {}\n"+output("env", "var.env"))
	m.write("outage/BUILD.bazel", load+fmt.Sprintf(`tf_module(name = "module")
[tf_root_module(name = n, module = ":module", tfvars = {"env": n}, backend = {"http": {"address": "%s/" + n}}) for n in ["dev", "prod"]]`,
		server.URL))
	out, _ := m.sh(1, "roots apply --auto-approve --jobs=2 //outage/...")
	for _, env := range environments {
		file := "outage/errored." + env + ".tfstate"
		value, _ := m.sh(0, "terraform output -raw -state="+file+" env")
		m.equal(value, env)
		m.equal(strings.Count(out, file), 1)
		m.sh(0, "rm "+file) // it would stop `ci plan` in a later subtest
	}
}

// Two roots render a file in a shared module, and each must upload its own.
func testSharedFile(m monorepo) {
	m.publish(testtools.Providers(m.TB), "local")
	m.replace("MODULE.bazel", `mirror = [`, `mirror = ["`+host+`/acme/local:1.0.0", `)
	m.write("render/BUILD.bazel", load+public+`tf_module(name = "render")`)
	m.write("render/main.tf", `terraform {
  required_providers { local = { source = "`+host+`/acme/local" } }
}
variable "env" {}
resource "local_file" "it" {
  content  = var.env
  filename = "${path.module}/rendered"
}
resource "terraform_data" "upload" {
  triggers_replace = "v1"
  provisioner "local-exec" { command = "sleep 1; cat ${local_file.it.filename} >> uploaded" }
}`)
	for _, env := range environments {
		m.root("render/"+env, fmt.Sprintf("module \"it\" {\nsource = \"../\"\nenv = %q\n}", env), `deps = ["//render"]`, "")
	}
	m.want(0, "roots apply --auto-approve --jobs=2 //render/...", "dev=applied prod=applied")

	// The plan of prod keeps the file, which dev then overwrites.
	m.write("render/rendered", "prod")
	m.replace("render/main.tf", "v1", "v2")
	m.commit()
	m.want(0, "roots plan //render/... --out=rendering", "dev=planned prod=planned")
	commit, _ := m.sh(0, "git rev-parse HEAD")
	warns := func(log string) bool { return strings.Contains(log, strings.TrimSpace(commit)) }
	_, log := m.sh(0, "touch render/main.tf; roots apply --auto-approve --from=rendering //render/dev:tf")
	m.equal(warns(log), false)
	_, log = m.sh(0, "yes yes | roots apply --from=rendering //render/prod:tf")
	m.equal(warns(log), true) // dev has edited tracked files
	for _, env := range environments {
		m.equal(m.read("render/"+env+"/uploaded"), env+env)
	}
}
