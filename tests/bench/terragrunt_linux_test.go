package bench

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tests/registry"
	"rules_tf_mirror/tests/testtools"
	"rules_tf_mirror/tests/workspace"
)

// service has nine resources, which every plan refreshes from the S3 server. The provider sleeps for over a second when it reads the
// versioning, as a slow API would. The resources do not depend on the unit, so one applied state serves all.
const service = `terraform {
  required_providers {
%s  }
}
provider "aws" {` + testtools.AWSSettings + `}
variable "parent" { default = "service" }
resource "aws_s3_bucket" "it" { bucket = "service" }
resource "aws_s3_bucket_versioning" "it" {
  bucket = aws_s3_bucket.it.id
  versioning_configuration { status = "Enabled" }
}
resource "aws_s3_object" "it" {
  count   = 7
  bucket  = "` + testtools.S3Bucket + `"
  key     = "objects/${count.index}"
  content = var.parent
}
output "id" { value = aws_s3_bucket.it.id }
`

const s3Backend = `terraform {
  backend "s3" {
    bucket                      = "` + testtools.S3Bucket + `"
    key                         = "%s"
    region                      = "us-east-1"
    endpoints                   = { s3 = %q }
    use_path_style              = true
    skip_credentials_validation = true
    skip_metadata_api_check     = true
    skip_requesting_account_id  = true
    skip_s3_checksum            = true
  }
}
`

const (
	rootOfUnits = "generate \"backend\" {\n  path = \"backend.tf\"\n  if_exists = \"overwrite\"\n  contents = <<EOT\n%sEOT\n}\n"
	unit        = "include \"root\" { path = find_in_parent_folders(\"root.hcl\") }\nterraform { source = \"../../modules/service\" }\n"
	dependency  = "dependency \"parent\" { config_path = \"../%s\" }\ninputs = { parent = dependency.parent.outputs.id }\n"

	unitsPerLayer = 4 // each depends on one of the layer before
)

// terragruntRepository has units in live, the same configuration in root, and a root with a small provider in small. All are applied,
// and have committed lock files.
type terragruntRepository struct {
	*comparison
	terragrunt string
	s3         *testtools.S3
}

func (r terragruntRepository) in(b *testing.B) terragruntRepository {
	c := *r.comparison
	c.B = b
	r.comparison = &c
	return r
}

func newTerragruntRepository(b *testing.B, units int) terragruntRepository {
	aws, _ := filepath.Glob(filepath.Join(testtools.Optional(b, "AWS_MIRROR"), awsSource, "*", hostPlatform, "terraform-provider-aws*"))
	random, _ := filepath.Glob(filepath.Join(testtools.Providers(b), "*/hashicorp/random/*", hostPlatform, "terraform-provider-*"))
	if len(aws) == 0 || len(random) == 0 {
		b.Fatal("AWS_MIRROR lacks hashicorp/aws, or PROVIDERS lacks hashicorp/random")
	}
	r := terragruntRepository{terragrunt: testtools.Optional(b, "TERRAGRUNT"), s3: testtools.StartIsolatedS3(b)}
	ws := &workspace.Workspace{
		Bazel: testtools.RequireBazel(b), Dir: b.TempDir(), OutputBase: b.TempDir(), RepositoryCache: b.TempDir(),
		Env: append(os.Environ(), "CHECKPOINT_DISABLE=1"),
	}
	r.comparison = &comparison{monorepo: monorepo{B: b, ws: ws}, reg: registry.Start(b)}
	b.Cleanup(func() {
		_ = ws.Shutdown(context.Background())
		r.must(workspace.RemoveAll(ws.OutputBase))
		r.must(workspace.RemoveAll(ws.RepositoryCache))
	})
	r.must(ws.Connect(r.reg))
	path, err := workspace.PathWithoutGo(b.TempDir())
	r.must(err)
	r.path = path

	stripped := filepath.Join(b.TempDir(), "aws") // as HashiCorp releases it
	r.run(exec.Command("strip", "-o", stripped, aws[0]))
	configuration := fmt.Sprintf(service, r.publish("hashicorp/aws", stripped))
	r.must(os.Remove(stripped))
	r.must(ws.Write("modules/service/main.tf", configuration))
	r.must(ws.Write("root/main.tf", configuration+fmt.Sprintf(s3Backend, "root", r.s3.URL)))
	r.must(ws.Write("small/main.tf", "terraform {\n  required_providers {\n"+r.publish("hashicorp/random", random[0])+"  }\n}\n"+
		fmt.Sprintf(s3Backend, "small", r.s3.URL)+"resource \"random_pet\" \"it\" {}\n"))
	r.applyRoots()
	r.writeUnits(units)
	r.lock()
	return r
}

// applyRoots also fills the plain tool's cache, and writes the lock files.
func (r terragruntRepository) applyRoots() {
	plugins := r.TempDir()
	env := append(append(r.terraformEnv(), r.s3.Environ()...), "TF_PLUGIN_CACHE_DIR="+plugins, "NO_PROXY=127.0.0.1", "PATH="+r.path)
	for _, dir := range []string{"root", "small"} {
		r.run(r.script(r.ws.Path(dir), env, `"$TERRAFORM" init; "$TERRAFORM" apply -auto-approve; rm -r .terraform`))
	}
	r.plugins = saveCache(r.B, plugins)
	r.must(os.RemoveAll(plugins))
}

func (r terragruntRepository) writeUnits(count int) {
	state := r.s3.Get(r, "root")
	lockFile, err := os.ReadFile(r.ws.Path("root/.terraform.lock.hcl"))
	r.must(err)
	r.must(r.ws.Write("live/root.hcl", fmt.Sprintf(rootOfUnits, fmt.Sprintf(s3Backend, "${path_relative_to_include()}", r.s3.URL))))
	name := func(i int) string { return fmt.Sprintf("u%02d", i) }
	for i := range count {
		text := unit
		if width := min(unitsPerLayer, (count+1)/2); i >= width {
			text += fmt.Sprintf(dependency, name(i-width))
		}
		r.must(r.ws.Write("live/"+name(i)+"/terragrunt.hcl", text))
		r.must(r.ws.Write("live/"+name(i)+"/.terraform.lock.hcl", string(lockFile)))
		r.s3.Put(r, name(i), state)
	}
}

// lock installs the rules, commits everything, and saves Bazel's cache.
func (r terragruntRepository) lock() {
	checkout, err := filepath.Abs("../..")
	r.must(err)
	_, err = r.ws.Install(r.Context(), checkout)
	r.must(err)
	r.must(r.ws.Append("MODULE.bazel", fmt.Sprintf( // the registry cannot sign as HashiCorp
		"tf.local(terraform = %q)\ntf.download(mirror = [\"hashicorp/aws:1.0.0\", \"hashicorp/random:1.0.0\"], platforms = [%q], "+
			"signers = {\"registry.terraform.io/hashicorp\": [%q]})\n",
		testtools.Terraform(r), hostPlatform, r.reg.DefaultKey().Fingerprint())))
	r.bazel("run", "//:providers_lock")
	r.bazel("build", "@tf_toolchains//:with_mirror")
	r.must(r.ws.Shutdown(r.Context()))
	r.downloads = saveCache(r.B, r.ws.Downloads())
	r.must(r.ws.Commit(r.Context()))
}
