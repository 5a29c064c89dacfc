package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
)

// writePipeline copies the scripts of docs/integrations/ci.md into a repository.
func writePipeline(t *testing.T, dir string) {
	for _, tool := range []string{"jq", "openssl"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("the pipeline needs " + tool)
		}
	}
	run(t, dir, nil, "mkdir", "ci")
	for _, script := range snippets(t, string(readFile(t, moduleDir, "docs/integrations/ci.md")), "(?s)```bash\n(.*?)```") {
		testtools.WriteScript(t, filepath.Join(dir, snippets(t, script, `(?m)^# (ci/\w+)`)[0]), script)
	}
}

// checkDeployment runs the jobs that follow the merge of an upgrade, which has changed only the locked.tfversions of live.
func checkDeployment(job *project, jobs map[string][]string) {
	origin := strings.TrimSpace(job.paste(".", "git remote get-url origin"))
	job.paste(".", `git checkout HEAD~ -- live/locked.tfversions
		git push --quiet origin "$(git commit-tree -m applied "$(git write-tree)"):refs/heads/applied"
		git reset --quiet --hard`)
	const newCheckout = "git clean -dfxq --exclude=plans.enc"
	for _, name := range []string{"plan", "apply"} {
		out := job.runSteps("push", append([]string{job.exportClient() + newCheckout}, jobs[name]...)...)
		if strings.Count(out, "Terraform has been successfully initialized") != 1 {
			job.t.Errorf("want %s to run in one directory:\n%s", name, out)
		}
	}
	job.wantInstalled("live", "1.2.0")
	if state := job.read("live/terraform.tfstate"); !strings.Contains(state, "demo_pet") {
		job.t.Errorf("the plan was not applied:\n%s", state)
	}
	run(job.t, origin, nil, "git", "diff", "--exit-code", "main", "applied")
	job.paste(".", "git clean -dfxq live plans.enc")
}

// pipelineFixture has a repository with stand-ins for tflock and Terraform. Only live/dev calls modules/net, through modules/app.
// The check reports the root in $UPGRADED. A plan writes a file into a local module, and the apply needs that file.
const pipelineFixture = `
git init --quiet --bare ../origin
git init --quiet --initial-branch=main
git remote add origin ../origin
mkdir -p .rules_tf_mirror/bin ../bin live/{common,dev,dev2,prod,shared} modules/{app,net}
for dir in live/* modules/*; do echo "# $dir" >$dir/main.tf; done
for dir in live/{dev,dev2,prod}; do echo '  backend "s3" {}' >$dir/backend.tf; done
printf '%s\n' tfplan plans.enc '*.zip' >.gitignore
cat >.rules_tf_mirror/bin/tflock <<'END'
#!/bin/bash
[[ $1 != "$FAILING" ]] || exit 1
[[ $1 == --tree ]] || exec echo "{${UPGRADED:+\"diff\": [{\"root\": \"$UPGRADED\"\}]}}"
echo '{"roots": [
  {"root": "'"${COMMON-live/common}"'", "uses": []},
  {"root": "live/dev", "uses": [{"kind": "local", "source": "modules/app", "uses": [{"kind": "local", "source": "modules/net"}]}]},
  {"root": "live/dev2", "uses": [{"kind": "module", "source": "modules/net"}]},
  {"root": "live/prod", "uses": [{"kind": "local", "source": "live/shared"}]},
  {"root": "live/shared", "uses": []}]}'
END
cat >../bin/terraform <<'END'
#!/bin/bash -e
dir=${1#-chdir=}
[[ "$2 $dir" != "$FAILING" ]]
case $2 in
  plan) echo secret | tee "$dir/tfplan" >modules/net/code.zip; touch -d '1 minute' "$dir/tfplan" modules/net/code.zip ;;
  apply) grep -q secret "$dir/tfplan"; grep -q secret modules/net/code.zip; echo "$dir" >>../applied ;;
esac
END
chmod +x .rules_tf_mirror/bin/tflock ../bin/terraform
`

const pipelinePrelude = `
PATH=$PWD/../bin:$PATH
export PLAN_KEY=made-up
merge() { for file; do mkdir -p "$(dirname "$file")"; echo x >>"$file"; done; git add --all; git commit -qm a; git push -q origin main; }
plan() { git clean -dfxq; git fetch -q --prune; ci/plan applied >&2; }
apply() { git clean -dfxq --exclude=plans.enc; : >../applied; ci/apply >&2 || echo failed >>../applied; cat ../applied; }
`

// The scripts of the manual select each directory that a change can affect, and apply exactly the plans of the latest commit.
func TestPipelineScripts(t *testing.T) {
	t.Parallel()
	top := t.TempDir()
	dir := filepath.Join(top, "checkout")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	writePipeline(t, dir)
	sh := func(script string) string {
		return strings.Join(strings.Fields(run(t, dir, isolate.Environ(top), "bash", "-ec", pipelinePrelude+script)), " ")
	}
	sh(pipelineFixture + "merge")

	const all = "live/dev live/dev2 live/prod"
	const lockFiles = "merge {.,live/dev}/locked.tfversions providers.json MODULE.bazel.lock; "
	const changed = "ci/changed before || echo failed"
	for _, c := range []struct{ name, script, want string }{
		{"an upgrade", lockFiles + "UPGRADED='live/dev' " + changed, "live/dev"},
		{"a shared module's own versions", lockFiles + "UPGRADED='modules/net' " + changed, ""},
		{"Terraform", "merge providers.json; UPGRADED=MODULE.bazel " + changed, all},
		{"a nested module", "merge modules/net/main.tf; " + changed, "live/dev"},
		{"a module among the roots", "merge live/shared/main.tf; " + changed, "live/prod"},
		{"a moved file", "git mv live/dev2/main.tf live/prod/dev2.tf; merge; " + changed, "live/dev2 live/prod"},
		{"another file", "merge live/.terraform-version; " + changed, all},
		{"a file that roots may link to", "merge live/common/main.tf; " + changed, all},
		{"a Bazel target", "COMMON=//live/common:tf " + changed, "failed"},
		{"an unknown difference", "FAILING=--check " + changed, all},
		{"a failed view", "FAILING=--tree " + changed, "failed"},

		{"no key", "PLAN_KEY= ci/plan applied >&2 || echo failed; [[ ! -e plans.enc ]]", "failed"},
		{"the first run", "plan; if grep -q secret plans.enc; then exit 1; fi; apply", all},
		{"no change", "plan; [[ ! -e plans.enc ]]", ""},
		{"a newer merge", "merge live/dev/a.tf; plan; merge live/prod/a.tf; git checkout -q HEAD~; apply; git checkout -q main", "failed"},
		{"both merges", "plan; apply", "live/dev live/prod"},
		{"another key", "merge live/{dev,prod}/main.tf; plan; PLAN_KEY=other apply", "failed"},
		{"a failed apply", "FAILING='apply live/prod' apply", "live/dev failed"},
		{"its revert", "git revert --no-commit HEAD; merge; plan; apply", all},
	} {
		if got := sh("git push -q origin HEAD:refs/heads/before; " + c.script); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
