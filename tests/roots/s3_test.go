//go:build unix

package roots

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

// s3Block returns a backend block without a key.
func s3Block(s *testtools.S3) string {
	return "terraform {\n  backend \"s3\" {\n" + s.Settings() + "    use_lockfile                = true\n  }\n}\n"
}

// clone returns another checkout of the last commit, with its own Bazel server.
func (m monorepo) clone(name string) monorepo {
	dir := filepath.Join(m.top, name)
	m.sh(0, fmt.Sprintf("git clone -q . %s && cp helper/tfmirror %[1]s/helper/", dir))
	other := m.withEnv("BUILD_WORKSPACE_DIRECTORY=" + dir)
	other.Dir = dir
	other.replace(".bazelrc", m.top+"/output", dir+"-output")
	m.Cleanup(func() {
		other.sh(0, "bazel shutdown")
		m.must(workspace.RemoveAll(dir + "-output"))
	})
	return other
}

func testS3(m monorepo) {
	server := testtools.StartS3(m.TB)
	m = m.withEnv(server.Environ()...)
	m.commit()
	second := m.clone("second")
	m.run("terraform", func(m monorepo) { deployToS3(m, second.in(m.TB), server, "terraform") })
	m.run("tofu", func(m monorepo) {
		tofu := testtools.Tofu(m.TB)
		original := m.read("MODULE.bazel")
		m.Cleanup(func() { m.write("MODULE.bazel", original) })
		m.must(os.Symlink(tofu, m.top+"/bin/tofu"))
		m.replace("MODULE.bazel", "tf.download(", "tf.download(use_tofu = True,")
		m.replace("MODULE.bazel", fmt.Sprintf("terraform = %q", testtools.Terraform(m.TB)), fmt.Sprintf("tofu = %q", tofu))
		deployToS3(m, second.in(m.TB), server, "tofu")
		m.run("encryption", testEncryption)
	})
}

// deployToS3 plans dev, prod and their upstream root in one clone, and applies the plans in another.
func deployToS3(m, second monorepo, server *testtools.S3, tool string) {
	dir := "s3/" + tool
	expand := strings.NewReplacer("DIR", dir, "TOOL", tool, "ROOTS", "bazel run "+target+" --").Replace
	m.root(dir+"/net", s3Block(server)+`resource "terraform_data" "vpc" { input = "v1" }`+"\n"+output("id", `"net"`), "",
		expand(`backend_config = {"key": "DIR/net"}`))
	m.write(dir+"/app/main.tf", s3Block(server)+`variable "net" {}
variable "env" {}
resource "terraform_data" "app" { input = "${var.net}-${var.env}-${terraform.workspace}" }
`)
	m.write(dir+"/app/app.tfbackend", expand(`key = "DIR/app"`))
	m.write(dir+"/app/BUILD.bazel", load+expand(`tf_module(name = "module")
[
    tf_root_module(
        name = env,
        backend_files = ["app.tfbackend"],
        module = ":module",
        tfvars = {"env": env},
        tfvars_from = {"net": "//DIR/net:tf#id"},
        workspace = env,
    )
    for env in ["dev", "prod"]
]`))
	stored := func() []string {
		var all []string
		for _, key := range []string{dir + "/net", "env:/dev/" + dir + "/app", "env:/prod/" + dir + "/app", dir + "/app"} {
			all = append(all, m.inputs(server.Get(m.TB, key)))
		}
		return all
	}

	m.want(0, expand("roots apply --auto-approve //DIR/net:tf"), "net=applied")
	for _, env := range []string{"dev", "prod"} {
		m.refuses(expand("TF_WORKSPACE=" + env + " bazel run //DIR/app:" + env + " -- plan"))
		m.equal(server.Get(m.TB, "env:/"+env+"/"+dir+"/app"), "")
		m.sh(0, expand("bazel-bin/DIR/app/"+env+" workspace new "+env))
	}
	m.replace(dir+"/net/main.tf", "v1", "v2")
	m.commit()
	plans := m.top + "/plans-" + tool
	r := m.want(0, expand("roots plan //DIR/... --out="+plans), "net=planned app:dev=planned app:prod=planned")
	m.equal(r.Roots[2].State.Location, expand("state/env:/prod/DIR/app"))

	second.sh(0, "git checkout -q -- '*.lock' '*MODULE.bazel' && git pull -q")
	server.Put(m.TB, dir+"/net.tflock", `{"ID": "another run"}`)
	r = second.want(1, expand("ROOTS apply --auto-approve --from="+plans), "net=failed app:dev=skipped app:prod=skipped")
	m.equal(strings.Contains(r.Roots[0].Note, "partly"), false)
	m.equal(stored(), []string{"v1", "", "", ""})
	server.Delete(m.TB, dir+"/net.tflock")
	second.want(0, expand("ROOTS apply --auto-approve --from="+plans), "net=applied app:dev=applied app:prod=applied")
	m.equal(stored(), []string{"v2", "net-dev-dev", "net-prod-prod", ""})

	m.sh(0, expand(`cd DIR/net; TOOL init -backend-config=key=DIR/net; TOOL plan -detailed-exitcode
		cd ../app; TOOL init -backend-config=app.tfbackend
		for env in dev prod; do TOOL workspace select $env; TOOL plan -detailed-exitcode -var=net=net -var=env=$env; done`))

	// The plain tool has prod selected now. Rotated credentials are no backend change.
	for _, token := range []string{"", "-backend-config=secret_key=" + testtools.S3Secret + " -backend-config=access_key=" + testtools.S3Key} {
		m.sh(0, expand("TF_CLI_ARGS_init='"+token+"' bazel-bin/DIR/app/dev plan -detailed-exitcode"))
	}

	// Like the plain tool, an undeclared root that is initialized creates the workspace of TF_WORKSPACE.
	m.root(dir+"/review", strings.Replace(s3Block(server), "bucket", expand("key = \"DIR/review\"\nbucket"), 1)+
		`resource "terraform_data" "it" { input = terraform.workspace }`, "", "")
	m.sh(0, expand("bazel run //DIR/review:tf -- init; TF_WORKSPACE=new bazel-bin/DIR/review/tf apply -auto-approve"))
	m.equal(m.inputs(server.Get(m.TB, "env:/new/"+dir+"/review")), "new")
}
