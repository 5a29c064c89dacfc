//go:build unix

package roots

import (
	"fmt"
	"strings"
	"testing"
)

// TestUnprovenMoves applies changes whose files do not prove a move, in a fresh checkout as CI has it.
func TestUnprovenMoves(t *testing.T) {
	t.Parallel()
	m := newTestMonorepo(t)
	const apply = "rm -rf .bazel-tf; roots apply --auto-approve --changed=HEAD //unproven/..."
	const sync = "bazel run @rules_tf_mirror//tf:sync"
	server := m.startHTTPStates()
	module := func(resource string) string {
		return fmt.Sprintf("terraform {\nbackend \"http\" {}\n}\nresource \"terraform_data\" %q {}\n", resource)
	}
	m.write("unproven/BUILD.bazel", "# tf:environments envs=prod backend_config=address="+server.url+"/{dir}-{env}\n")
	m.write("unproven/db/main.tf", module("db"))
	m.sh(0, sync)
	m.commit()
	m.want(0, "roots apply --auto-approve //unproven/...", "db:prod=applied")

	m.replace("unproven/BUILD.bazel", "envs=prod", "envs=live") // the rule of prod stays
	m.sh(0, sync)
	m.refuses(apply)
	m.revert()

	m.sh(0, "git rm -qr unproven/db")
	m.write("unproven/pg/main.tf", module("db")+`resource "terraform_data" "more" {}`)
	m.sh(0, sync)
	abandoned := fmt.Sprintf("abandoned_states = [%q],", server.url+"/db-prod")
	m.equal(strings.Contains(m.refuses(apply), abandoned), true)
	m.equal([]string{server.get("db-live"), server.get("pg-prod")}, []string{"", ""})
	m.replace("unproven/pg/BUILD.bazel", `name = "prod",`, `name = "prod", `+abandoned)
	m.sh(0, apply)
	m.commit()

	// A macro gives a copy with other values the same state.
	m.write("unproven/root.bzl", load+fmt.Sprintf(`def root(name):
    tf_root_module(name = name, module = "//unproven/pg", tfvars = {"v": name}, backend_config = {"address": %q})
`, server.url+"/pg-prod"))
	m.write("unproven/qa/BUILD.bazel", `load("//unproven:root.bzl", "root")`+"\n"+`root(name = "qa")`)
	m.replace("unproven/pg/BUILD.bazel", "tf_module(", public+"tf_module(")
	m.want(1, "roots apply --auto-approve //unproven/qa", "qa:qa=failed")
	m.replace("unproven/pg/BUILD.bazel", `/pg-prod"`, `/new"`)
	refusal := m.refuses("bazel run //unproven/pg:prod -- init -migrate-state -force-copy -from http:" + server.url + "/pg-prod")
	m.equal([]any{strings.Contains(refusal, "//unproven/qa:qa"), server.get("new")}, []any{true, ""})
}
