package wrapper_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// withS3 returns a bed that reaches S3 without the registry's proxy.
func (b *bed) withS3(s3 *testtools.S3) *bed {
	return b.with(s3.Environ()...).with("NO_PROXY=127.0.0.1", "no_proxy=127.0.0.1")
}

func TestS3Backend(t *testing.T) {
	testtools.Optional(t, "WEED")
	testtools.WithoutNetwork(t, func(t *testing.T) {
		s3 := testtools.StartIsolatedS3(t)
		forTools(t, func(b *bed) {
			w := newTwins(b.withS3(s3), "s3")
			w.writeBoth("main.tf", oneFile)
			w.write("backend.hcl", fmt.Sprintf("key = \"%s/mixed\"\n", b.Tool))
			w.reference.write("backend.hcl", fmt.Sprintf("key = \"%s/reference\"\n", b.Tool))
			w.writeBoth("backend.tf", s3.Backend("unused"))
			w.bed = w.with("TF_CLI_ARGS_init=-backend-config=backend.hcl")
			w.reference = w.reference.with("TF_CLI_ARGS_init=-backend-config=backend.hcl")
			w.removeType("hidden-init apply hidden-state fast-plan fast-show apply hidden-output")

			// That program would inherit the hidden providers.
			w.write("profiles", "[profile other]\ncredential_process = false\n")
			for _, command := range []string{"init", "plan", "output"} {
				w.with("AWS_CONFIG_FILE=profiles").want(0, command, command)
			}
		})
	})
}

// The cases of the roots' fast plans: an alias, drift, a type that only the state has, an import and a function.
func TestWithAWS(t *testing.T) {
	binary := testtools.AWSProvider(t)
	testtools.WithoutNetwork(t, func(t *testing.T) {
		s3 := testtools.StartIsolatedS3(t)
		b := newBed(t, provider.Terraform).withS3(s3).with(fastplan.ModeVariable + "=") // this provider needs no override
		dir := b.unpack("registry.terraform.io/hashicorp/aws", "1.0.0", "")
		b.must(os.Symlink(fsutil.RealPath(binary), filepath.Join(dir, "terraform-provider-aws")))
		b.write("backend.tf", s3.Backend("live"))
		b.write("main.tf", testtools.AWSFirst("wrapped"))
		b.want(0, "hidden-init", "init")
		b.wantIn(b.want(0, "hidden-state fast-plan", "plan", "-out=tfplan").Stdout, "4 to add")
		b.want(0, "apply", "apply", "tfplan")

		s3.Delete(t, "wrapped/lost")
		s3.Put(t, "wrapped/found", "found")
		b.write("main.tf", testtools.AWSSecond("wrapped")+testtools.AWSFunction)
		plan := []string{"plan", "-out=tfplan", "-generate-config-out=generated.tf"}
		want, generated := b.bare(plan...), b.read("generated.tf")
		b.remove("generated.tf")
		got := b.want(0, "hidden-state fast-plan", plan...)
		b.wantIn(got.Stdout, "1 to import, 1 to add, 1 to change, 1 to destroy")
		b.wantSame("plan", want, got)
		if b.read("generated.tf") != generated {
			t.Errorf("the plan has generated:\n%s\nwant:\n%s", b.read("generated.tf"), generated)
		}
		b.wantSame("show", b.bare("show", "-json", "tfplan"), b.want(0, "fast-show", "show", "-json", "tfplan"))
		b.want(0, "hidden-output", "output", "-json")
	})
}
