package e2e

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
)

const (
	pipelinePage    = "integrations/ci.md"
	manualsScripts  = "docs/integrations/ci"
	scriptsAsCopied = "tests/e2e/testdata/copied-pipeline" // from the manual of 0c7277b6; never edit them
)

// writePipeline replaces the directory ci of a repository with the scripts in a directory of this checkout.
func writePipeline(t *testing.T, repository, scripts string) {
	for _, tool := range []string{"jq", "openssl"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("the pipeline needs " + tool)
		}
	}
	run(t, repository, nil, "sh", "-ec", "rm -rf ci; mkdir ci")
	entries, err := os.ReadDir(filepath.Join(moduleDir, scripts))
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		testtools.WriteScript(t, filepath.Join(repository, "ci", entry.Name()), string(readFile(t, moduleDir, scripts, entry.Name())))
	}
}

// pipelineFixture has a repository with stand-ins for the short commands. tflock lists the directories in $LISTED, or three without a
// base, and adds the members in $MORE to the last. Each plan writes the same file into a shared module, and its apply needs its own.
// The plan of $OUTPUTS changes an output. The command in $FAILING fails. The Terraform on PATH must never run.
// The function unit makes app a unit with a rendered configuration. Its dependency has the outputs in $STATE.
const pipelineFixture = `
git init --quiet --bare ../origin
git init --quiet --initial-branch=main
git remote add origin ../origin
mkdir -p .rules_tf_mirror/bin ../bin live/{net,app,'web site'} modules/fn
for dir in live/* modules/*; do echo "# $dir" >"$dir/main.tf"; done
echo plans.enc >.gitignore
cat >.rules_tf_mirror/bin/tflock <<'END'
#!/bin/bash
[[ $FAILING != tflock ]] || exit 1
[[ ${*: -1} != --base= ]] || LISTED='net,app,web site'
jq -n --arg listed "$LISTED" --argjson more "{$MORE}" '
  {"net": [], "app": ["live/net"], "web site": ["live/app"]} as $after
  | $listed | split(",")
  | map({directory: "live/\(.)", program: "terraform", backend: "s3", after: $after[.], targets: [], stack: ""})
  | {directories: (.[:-1] + (.[-1:] | map(. + $more)))}'
END
cat >.rules_tf_mirror/bin/terraform <<'END'
#!/bin/bash -e
name=${PWD##*/} plan=${*: -1} zip=../../modules/fn/code.zip
[[ "$1 $name" != "$FAILING" ]]
cat >/dev/null # must not swallow the list of directories
case $1 in
  plan) sleep 0.02; echo "secret of $name" | tee "${plan#-out=}" >$zip ;;
  show) [[ $name == "$OUTPUTS" ]] && action=update || action=no-op; echo '{"output_changes": {"id": {"actions": ["'$action'"]}}}' ;;
  apply) grep -q "secret of $name" "$plan"; cmp "$plan" $zip; echo "$name" >>../../../applied ;;
esac
END
printf '#!/bin/sh\necho plain >>"%s"\n' "$PWD/../applied" | tee ../bin/terraform >../bin/terragrunt
chmod +x .rules_tf_mirror/bin/* ../bin/*
`

// pipelinePrelude prints the exit code of a script that fails, and the directories that were applied.
const pipelinePrelude = `
PATH=$PWD/../bin:$PATH
export PLAN_KEY=made-up LISTED=
merge() { git add --all; git commit -q --allow-empty -m a; git push -q origin main; }
plan() { git clean -dfxq --exclude=plans.enc; git fetch -q --prune; ci/plan applied >&2 || echo "plan: $?"; }
apply() { git clean -dfxq --exclude=plans.enc; : >../applied; ci/apply >&2 || echo "apply: $?" >>../applied; cat ../applied; }
unit() {
  cat >.rules_tf_mirror/bin/terragrunt <<'END'
#!/bin/bash
case $1 in
  render) echo "{$CONFIG}" ;;
  output) echo "{$STATE}" ;;
  *) exec "${0%/*}/terraform" "$@" ;;
esac
END
  chmod +x .rules_tf_mirror/bin/terragrunt; merge
  CONFIG=$1 LISTED=${2-net,app} MORE='"program": "terragrunt"' plan
  [[ ! -e plans.enc ]] || apply
}
mocks() { unit '"dependency": {"net": {"config_path": "../net", "mock_outputs": {"id": "mock"}'"${1:+, $1}}}"; }
saved() { [[ ! -e plans.enc ]] || echo saved; }
`

// The manual's scripts apply exactly the plans of the latest commit, and exit with 0 only if no directory is left. Each case continues
// the one before it. TestPipeline has the real programs.
func TestPipelineScripts(t *testing.T) {
	t.Parallel()
	top := t.TempDir()
	dir := filepath.Join(top, "checkout")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	writePipeline(t, dir, manualsScripts)
	sh := func(script string) string {
		return strings.Join(strings.Fields(run(t, dir, isolate.Environ(top), "bash", "-ec", pipelinePrelude+script)), " ")
	}
	sh(pipelineFixture + "merge")

	const all, refused = "net app web site", "plan: 1"
	const allowed = `"mock_outputs_allowed_terraform_commands": `
	for _, c := range []struct{ name, script, want string }{
		{"the first run", "plan; if grep -q secret plans.enc; then exit 1; fi; apply", all},
		{"no change", "plan; saved", ""},
		{"a pull request", "LISTED=net ci/plan main >&2; saved", ""},
		{"no key", "LISTED=net PLAN_KEY= plan; saved", refused},
		{"a failed list", "FAILING=tflock plan; saved", refused},
		{"a failed plan", "LISTED=net,app FAILING='plan app' plan; saved", refused},
		{"unknown outputs", "LISTED=net,app FAILING='show net' plan; saved", refused},
		{"a local state", `LISTED=net,app MORE='"backend": "local"' plan; saved`, refused},
		{"an unknown backend", `LISTED=net,app MORE='"backend": "unknown"' plan; saved`, refused},
		{"a root target", `LISTED=net,app MORE='"targets": ["//live/app"]' plan; saved`, refused},
		{"a program without a short command", `LISTED=net,app MORE='"program": "terragrunt"' plan; saved`, "plan: 127"},
		{"a cloud block", `LISTED=net MORE='"backend": "cloud"' plan; apply`, "net"},

		{"a newer merge", "LISTED=net plan; merge; git checkout -q HEAD~; apply; git checkout -q main", "apply: 1"},
		{"its checkout, as after a manual start", "apply", "apply: 1"},
		{"another key", "LISTED=net,app plan; [[ $(PLAN_KEY=other apply) == 'apply: '* ]]", ""},
		{"a failed init", "FAILING='init app' apply", "apply: 1"},
		{"a failed apply", "FAILING='apply app' apply", "net apply: 1"},
		{"the run after it", "plan; apply", all},

		{"an output without a reader", "merge; LISTED=net,app OUTPUTS=app plan; apply", "net app"},
		{"an output with two readers in a row", "merge; LISTED='net,app,web site' OUTPUTS=net plan; apply", "net apply: 10"},
		{"the next round", "plan; apply; git fetch -q; git rev-list origin/applied..HEAD", all},
		{"GitLab without plans", "plan; (" + gitLabJobs(t)["apply"] + ") >&2 || echo $?", ""},

		{"an excluded unit", `unit '"exclude": {"if": true, "actions": ["all"]}'`, "net"},
		{"only an excluded unit", `unit '"exclude": {"if": true, "actions": ["apply"]}' app`, ""},
		{"a flag that is off", `unit '"exclude": {"if": false, "actions": ["all"]}'`, "net app"},
		{"another excluded action", `unit '"exclude": {"if": true, "actions": ["destroy"]}'`, "net app"},
		{"mocks beside outputs", `export STATE='"id": {}'; mocks`, "net app"},
		{"mocks without outputs", `mocks '` + allowed + `["apply"]'`, refused},
		{"skipped outputs", `export STATE='"id": {}'; mocks '"skip": true'`, refused},
		{"a disabled dependency", `export STATE='"id": {}'; mocks '"enabled": false, ` + allowed + `["plan"]'`, refused},
		{"mocks that are meant for the apply", `mocks '"skip": true, ` + allowed + `["plan", "apply"]'`, "net app"},
		{"skipped outputs without mocks", `unit '"dependency": {"net": {"config_path": "../net", "skip": true}}'`, "net app"},
	} {
		if got := sh(c.script); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// A pull request can read PLAN_KEY and name any commit in its plans, so only GitHub's record of the run shows where they come from.
func TestManualShowsWorkflowThatChecksTheApprovedRun(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("jq"); err != nil {
		t.Skip("the workflow needs jq")
	}
	type step struct{ Run, Uses string }
	var workflow struct {
		Jobs map[string]struct{ Steps []step }
	}
	if err := yaml.Unmarshal([]byte(blockUnder(t, "integrations/github-actions.md", "Add the workflow", "yaml")), &workflow); err != nil {
		t.Fatal(err)
	}
	steps := workflow.Jobs["apply"].Steps
	download := slices.IndexFunc(steps, func(s step) bool { return strings.HasPrefix(s.Uses, "actions/download-artifact@") })
	const gh = `gh() { [[ $2 == repos/acme/infra/actions/runs/7* ]] && echo "$RECORD"; }; `
	const record = `{"head_sha": "abc", "head_branch": "main", "head_repository": {"full_name": "acme/infra"}, "event": "push"}`
	for name, c := range map[string]struct {
		id, old, new string
		isAccepted   bool
	}{
		"a push":         {isAccepted: true},
		"a manual start": {old: "push", new: "workflow_dispatch", isAccepted: true},
		"a pull request": {old: "push", new: "pull_request"},
		"another commit": {old: "abc", new: "def"},
		"another branch": {old: "main", new: "topic"},
		"a fork":         {old: "acme", new: "other"},
		"an unknown run": {id: "8"},
		"a path":         {id: "7/attempts/1"},
		"two lines":      {id: "7\n8"},
	} {
		cmd := exec.CommandContext(t.Context(), "bash", "-ec", gh+steps[download-1].Run)
		cmd.Env = isolate.Environ(t.TempDir(), "GITHUB_SHA=abc", "GITHUB_REPOSITORY=acme/infra", "RUN="+cmp.Or(c.id, "7"),
			"RECORD="+strings.Replace(record, c.old, c.new, 1))
		if out, err := cmd.CombinedOutput(); (err == nil) != c.isAccepted {
			t.Errorf("%s: want accepted: %t, got %v: %s", name, c.isAccepted, err, out)
		}
	}
}
