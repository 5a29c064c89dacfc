package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

// Bazel 9.3 and newer can demand that all extensions and repository rules say how reproducible they are. A query fetches
// the repositories of this module, and no toolchains of others, which are not all ready for it.
func TestMetadata(t *testing.T) {
	t.Parallel()
	p := newSourceProject(t, workspace.Module{
		Mirror: []string{"acme/null:3.2.1"},
		Attrs:  []string{`version = "1.9.0"`, `other_versions = ["1.9.5"]`, `tool_key = "//:acme.asc"`, `tflint_version = "0.64.0"`},
		Deps:   []string{`tf.local(from_path = True)`},
	})
	p.write("acme.asc", p.reg.DefaultKey().Armored())
	p.offer("terraform", "1.9.5", testtools.Terraform(t))
	tflint, _ := testtools.TFLint(t)
	p.offer("tflint", "0.64.0", tflint)
	// As under with_mirror, whose wrapper tf.local must skip.
	wrapper := filepath.Join(t.TempDir(), "terraform")
	testtools.WriteScript(t, wrapper, "#!/bin/sh\n")
	p.must(os.WriteFile(wrapper+".params.json", nil, 0o644))
	p.setEnv("PATH=" + filepath.Dir(wrapper) + ":" + filepath.Dir(testtools.Terraform(t)) + ":" + os.Getenv("PATH"))
	query := "deps(set(@tf_toolchains//:mirror_" + hostPlatform() +
		" @tf_toolchains//:terraform @tf_toolchains//:terraform/1.9.5/" + hostPlatform() +
		" @tf_toolchains//:tflint/" + hostPlatform() + " @rules_tf_mirror//tools:tfmirror))"
	result := p.bazel("query", "--incompatible_require_repo_extension_metadata=all", query)
	if strings.Contains(result.Stderr, "Unrecognized option") {
		result = p.bazel("query", query) // an older Bazel can still fetch the repositories
	}
	if result.ExitCode != 0 {
		t.Fatal(result)
	}
	for _, repository := range []string{"null_", "terraform_1.9.5", "tflint_0.64.0", "local_tool", "tfmirror_host"} {
		if len(p.external(repository)) == 0 {
			t.Errorf("no repository %s was fetched, so this test shows nothing", repository)
		}
	}
	for _, dir := range p.external("local_tool") {
		if got, err := os.Readlink(filepath.Join(dir, "terraform")); err != nil || got == wrapper {
			t.Errorf("tf.local has taken %s: %v", got, err)
		}
	}
}
