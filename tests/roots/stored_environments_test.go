//go:build unix

package roots

import (
	"encoding/json"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tests/harness/testtools"
)

// testStoredEnvironments runs the workspace that format generation 4 left. It has its own MODULE.bazel.
func testStoredEnvironments(m monorepo) {
	m = m.withEnv(nullProvider(m))
	m.commit()
	m.Cleanup(func() {
		m.sh(0, "git reset -q --hard HEAD~; git clean -qfd; rm -rf .bazel-tf envs stored-plans")
		m.sh(0, "bazel run --script_path="+m.top+"/bin/roots "+target)
	})
	m.unpack("a532746")
	m.restoreFacts()
	m.sh(0, "git add -A -- . ':!*.terraform.lock.hcl' ':!stored-plans'; git commit -q -m stored")

	m.sh(0, syncCommand+" -- --check")
	m.sh(0, "bazel build $(for d in app checked db spaces; do echo //envs/$d:dev //envs/$d:prod; done)")
	m.run("plans", testStoredEnvironmentPlans)
	m.expectSyncKeeps(syncCommand, "MODULE.bazel.lock")
}

// nullProvider returns the variable with the binary that the stored packages start.
func nullProvider(m monorepo) string {
	found, _ := filepath.Glob(testtools.Providers(m.TB) + "/*/hashicorp/null/*/" + platform + "/terraform-provider-*")
	if len(found) == 0 {
		m.Fatal("PROVIDERS lacks hashicorp/null")
	}
	return "NULL_PROVIDER=" + found[0]
}

// restoreFacts puts the stored facts into a lockfile of this Bazel's format, if that has facts.
func (m monorepo) restoreFacts() {
	var lock map[string]json.RawMessage
	m.must(json.Unmarshal([]byte(m.read("MODULE.bazel.lock")), &lock))
	if lock["facts"] == nil {
		return
	}
	lock["facts"] = json.RawMessage(m.read("facts.json"))
	text, err := json.MarshalIndent(lock, "", "  ")
	m.must(err)
	m.write("MODULE.bazel.lock", string(text))
}

// Without -auto-approve and without input, only a saved plan can be applied.
func testStoredEnvironmentPlans(m monorepo) {
	m.requireStoredVersion()
	s := stored{monorepo: m}
	want := s.states()
	expect := func(file, inputs string) { want["envs/"+file] = storedState{want["envs/"+file].Lineage, inputs} }

	m.refuses("bazel-bin/envs/checked/prod apply")
	for _, root := range []string{"app/dev", "app/prod", "checked/dev", "spaces/prod"} {
		m.sh(0, "bazel-bin/envs/"+root+" apply")
	}
	for root, version := range map[string]string{"db/dev": "3.2.0", "db/prod": "3.1.0"} {
		m.sh(0, "bazel-bin/envs/"+root+" apply")
		m.equal(strings.Contains(m.read("envs/db/.terraform.lock.hcl"), `"`+version+`"`), true)
	}
	expect("app/prod.tfstate", "prod-v2")
	expect("checked/dev.tfstate", "dev-allowed")
	expect("spaces/terraform.tfstate.d/prod/terraform.tfstate", "prod-v2")
	expect("db/dev.tfstate", " dev-flag") // null_resource has no input
	expect("db/prod.tfstate", " prod-v2")
	m.equal(s.states(), want)

	// A new plan would have the edited value.
	m.replace("envs/out/main.tf", "v2", "v3")
	defer m.replace("envs/out/main.tf", "v3", "v2")
	m.want(0, "bazel run "+target+" -- apply --auto-approve --from=stored-plans", "out:dev=applied out:prod=applied")
	expect("out/dev.tfstate", "dev-v2")
	expect("out/prod.tfstate", "prod-v2")
	m.equal(s.states(), want)
}

// expectSyncKeeps runs sync, which converts providers.json and adds the versions files. All else stays, apart from one file. So do the
// versions of the mirror, and the lists of the targets.
func (m monorepo) expectSyncKeeps(sync, except string) {
	versions := func() string {
		packages, _ := m.sh(0, "bazel cquery --output=files @tf_toolchains//:mirror | sort")
		return packages
	}
	before := versions()
	m.equal(before == "", false)
	m.sh(0, sync+"; git diff --exit-code -- . ':!providers.json' ':!"+except+"'; "+sync+" -- --check")
	m.equal(strings.Contains(m.read("providers.json"), "wanted_by"), false)
	m.equal(versions(), before)
}
