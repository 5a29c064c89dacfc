//go:build unix

package wrapper_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/serve/wrapper"
)

func TestUnitsBinaryIsNotOverruled(t *testing.T) {
	b := newBed(t, "terraform")
	// This Terragrunt runs the tool in the directory that RUNS_IN names.
	terragrunt := filepath.Join(b.in("own").dir, "terragrunt")
	testtools.WriteScript(t, terragrunt, "#!/bin/sh\ncd \"$RUNS_IN\" && exec terraform output\n")
	b.write("terragrunt.hcl", `include { path = find_in_parent_folders("root.hcl") }`)
	const inCopy, forOutputs = ".terragrunt-cache/a/b", ".terragrunt-cache/123"
	for _, c := range []struct {
		binary, dir, script string
		isRefused           bool
	}{
		{"/usr/bin/terraform", inCopy, "terragrunt output", false},
		{"tofu", inCopy, "terragrunt output", true},
		{"tofu", forOutputs, "terragrunt output", true},
		{"tofu", ".", terragrunt, true},
		{"tofu", inCopy, "terragrunt output --tf-path terraform", false},
		{"./tf.sh", ".", "terragrunt output", true},
		{"./tf.sh", inCopy, terragrunt, true},
		{"./tf.sh", inCopy, "terragrunt output --tf-path=./tf.sh", false},
		{"./tf.sh", inCopy, "TG_TF_PATH=./tf.sh " + terragrunt, false},
		{"./tf.sh", ".", "terraform output", false},
	} {
		b.write("../root.hcl", "terraform_binary = \""+c.binary+"\"")
		user := b.with("RUNS_IN="+b.in("live/"+c.dir).dir, "PATH="+filepath.Dir(terragrunt)+":"+os.Getenv("PATH"))
		r := user.run(user.withMirror("sh", "-c", c.script))
		hasRun := strings.Contains(b.started(), "output")
		if hasRun == c.isRefused || strings.Contains(r.Stderr, wrapper.ErrOtherBinary.Error()) != c.isRefused {
			t.Errorf("%+v: got %+v", c, r)
		}
	}
}

func TestUnitsBinaryIsFoundWhereverTerragruntReadsIt(t *testing.T) {
	const tofu, unread = `terraform_binary = "tofu"`, `include { path = run_cmd("where") }`
	for _, c := range []struct {
		unit, prod, code, script string
		isRefused                bool
	}{
		{`terraform_binary = get_env("TG_TF_PATH", "tofu")`, "", "main.tf", "terragrunt output", true},
		{`terraform_binary = get_env("TG_TF_PATH", "terraform")`, "", "main.tf", "terragrunt output", false},
		{"", tofu, "main.tf", "terragrunt output --config prod.hcl", true},
		{"", tofu, "main.tf", "terragrunt run --all output --config prod.hcl", true},
		{"", tofu, "main.tf", "TG_CONFIG=prod.hcl $UNSHIMMED", true},
		{"", tofu, "main.tf", "terragrunt output", false},
		{tofu, "", "main.tf", "terragrunt output --config prod.hcl", false},
		{unread, "", "main.tofu", "terragrunt output", true},
		{unread, "", "main.tofu", "terragrunt output --tf-path=terraform", false},
		{unread, "", "main.tf", "terragrunt output", false},
	} {
		b := newBed(t, "terraform")
		terragrunt := filepath.Join(b.in("own").dir, "terragrunt")
		testtools.WriteScript(t, terragrunt, "#!/bin/sh\ncd .terragrunt-cache/a/b && exec terraform output\n")
		b.write("terragrunt.hcl", c.unit)
		b.write("prod.hcl", c.prod)
		b.write(".terragrunt-cache/a/b/"+c.code, "")
		user := b.with("UNSHIMMED="+terragrunt, "PATH="+filepath.Dir(terragrunt)+":"+os.Getenv("PATH"))
		r := user.run(user.withMirror("sh", "-c", c.script))
		hasRun := strings.Contains(b.started(), "output")
		if hasRun == c.isRefused || strings.Contains(r.Stderr, wrapper.ErrOtherBinary.Error()) != c.isRefused {
			t.Errorf("%+v: got %+v", c, r)
		}
	}
}
