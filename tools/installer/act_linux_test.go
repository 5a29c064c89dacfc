package main

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// deployStandIn records its step, its flag --all and the plans that it finds. The step in $FAILING_STEP fails, after it has done its work.
const deployStandIn = `#!/bin/bash
echo $1 $(grep -o -e '--all=.*' <<<"$*") $(cat plans.gpg) >>$FORGE/events
[[ $1 != plan ]] || { echo "$PLAN_KEY-$GITHUB_RUN_ID" >plans.gpg; echo "review=$REVIEW" >>"$GITHUB_OUTPUT"; }
[[ $1 != "$FAILING_STEP" ]]
`

// The manual's deployment workflow and its predecessors run with act, which evaluates conditions, inputs and outputs. The cases share
// the forge's cache.
func TestWorkflowsWithAct(t *testing.T) {
	act := testtools.Optional(t, "ACT")
	testtools.WithoutNetwork(t, func(t *testing.T) {
		f := newForge(t, nil)
		read := func(path string) string {
			text, err := os.ReadFile(path)
			f.must(err)
			return string(text)
		}
		single, matrix := read("testdata/copied-validate.yaml"), read("testdata/copied-matrix.yaml")
		pipeline := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindStringSubmatch(read("../../docs/integrations/deploying.md"))[1]
		f.write(f.top+"/repository", files{archiveDir + "/bin/tfdeploy": deployStandIn})
		f.sh("cd repository; chmod +x .rules_tf_mirror/bin/*; git add .; git commit -qm pipeline")
		const (
			withGo = "go 1.26.3"
			manual = "workflow_dispatch"
			check  = "bazel run --lockfile_mode=error" + checkEvent
		)
		fromCache := []string{shortMirrorEvent, "terraform from cache"}
		fallback := []string{fallbackEvent, "terraform from bazel"}
		export := []string{shortCheckEvent, shortMirrorEvent}
		cold := []string{withGo, "bazel run --lockfile_mode=off" + checkEvent}
		plan := slices.Concat([]string{shortCheckEvent}, cold, []string{"plan --all=false"})
		exportFull := []string{withGo, check, "bazel run --lockfile_mode=error @tf_toolchains//:bundle --", bundleEvent}
		full := strings.Replace(matrix, "bundle: true", "bundle: full, repository-cache: ~/own", 1)
		planWith := func(workflow, variable string) string {
			return strings.Replace(workflow, "needs: lock\n", "needs: lock\n    env: { "+variable+" }\n", 1)
		}
		withoutCache := slices.Concat(export, []string{withGo}, fallback)
		for _, c := range []struct {
			name, workflow         string
			env                    []string
			event, approvedRun     string // by default, the event is a pull request
			fails, restoresNothing bool
			want                   []string
		}{
			{name: "failed check", workflow: matrix, env: []string{"FAILING=--check"}, fails: true, want: []string{withGo, check}},
			{name: "first job", workflow: single, want: slices.Concat([]string{withGo, check, fillEvent, "save"}, fromCache)},
			{name: "pull request", workflow: pipeline, want: []string{shortCheckEvent, shortCheckEvent, "preview"}},
			{name: "merge", workflow: pipeline, event: "push", env: []string{"GITHUB_RUN_ID=7"}, want: plan},
			{
				name: "approval", workflow: pipeline, event: manual, approvedRun: "7",
				want: slices.Concat([]string{shortCheckEvent}, cold, []string{"apply key-7"}),
			},
			{
				name: "review after a failed plan", workflow: pipeline, event: manual, fails: true,
				env: []string{"GITHUB_RUN_ID=8", "REVIEW=true", "FAILING_STEP=plan"}, want: slices.Concat(plan, cold, []string{"apply key-8"}),
			},
			{
				name: "failed apply", workflow: pipeline, event: manual, approvedRun: "8", env: []string{"FAILING_STEP=apply"}, fails: true,
				want: slices.Concat([]string{shortCheckEvent}, cold, []string{"apply key-8", "stop key-8"}),
			},
			{
				name: "own cache", restoresNothing: true,
				workflow: strings.Replace(single, "/setup\n", "/setup\n        with: { repository-cache: ~/own }\n", 1),
				want:     slices.Concat([]string{withGo, check, ownFillEvent}, fromCache),
			},
			{name: "matrix", workflow: matrix, want: slices.Concat(export, fromCache)},
			{name: "container", workflow: planWith(matrix, "HOME_NAME: container"), want: withoutCache},
			{name: "no zstd", workflow: planWith(matrix, "COMPRESSION: gzip"), want: withoutCache},
			{
				name: "full", workflow: planWith(full, "HOME_NAME: container"), restoresNothing: true,
				want: slices.Concat(exportFull, []string{bundleEvent, "terraform from bundle"}),
			},
			{
				name: "replaced", workflow: full, env: []string{"BETWEEN_JOBS=echo | tee -a artifact-*/*"}, fails: true, restoresNothing: true,
				want: exportFull,
			},
			{
				name: "expired", workflow: full, env: []string{"BETWEEN_JOBS=rm -r artifact-*"}, restoresNothing: true,
				want: slices.Concat(exportFull, []string{withGo}, fallback),
			},
			{
				name: "other files", fails: true, want: export,
				workflow: strings.Replace(matrix, "@v7\n      - uses:", "@v7\n      - run: echo >>infra/MODULE.bazel\n      - uses:", 1),
			},
		} {
			log, err := f.act(act, cmp.Or(c.event, "pull_request"), c.approvedRun, c.workflow, c.env)
			f.equal(c.name+" fails", c.fails, err != nil)
			f.sh("touch events; sed -i 's| /.*/bundle$||' events")
			f.equal(c.name+" restores nothing", c.restoresNothing, len(f.take("restores")) == 0)
			events := f.take("events")
			if c.workflow == pipeline { // its job check runs beside the others
				events, c.want = slices.Sorted(slices.Values(events)), slices.Sorted(slices.Values(c.want))
			}
			f.equal(c.name, c.want, events)
			if t.Failed() {
				t.Fatalf("%s", log)
			}
		}
	})
}

// act runs a workflow for an event on this host, with one job of its matrix. It uses neither Docker nor a server.
func (f forge) act(program, event, approvedRun, workflow string, variables []string) ([]byte, error) {
	f.write(f.top, files{
		"workflow.yaml": strings.ReplaceAll(workflow, "./"+archiveDir, "./infra/"+archiveDir),
		"event.json": `{"repository": {"default_branch": "main"}, "inputs":
			{"run": "` + approvedRun + `", "plans": "` + approvedRun + `"}, "` + event + `":
			{"base": {"ref": "main"}, "head": {"repo": {"full_name": "acme/infra"}}}}`,
	})
	cmd := f.command(program, event, "--workflows=workflow.yaml", "--eventpath=event.json", "--matrix=dir:live/dev",
		"--platform=ubuntu-latest=-self-hosted", "--no-skip-checkout", "--no-cache-server", "--container-daemon-socket=-",
		"--secret=GITHUB_TOKEN=made-up", "--secret=PLAN_KEY=key", "--env=GITHUB_REPOSITORY=acme/infra")
	text := workflow + f.sh("cat repository/infra/.rules_tf_mirror/actions/*/action.yml")
	for _, use := range regexp.MustCompile(`uses: ((?:aws-)?actions/[\w-]+)\S*(@\w+)`).FindAllStringSubmatch(text, -1) {
		cmd.Args = append(cmd.Args, "--local-repository="+use[1]+use[2]+"="+f.top+"/"+use[1])
	}
	cmd.Env = append(cmd.Env, "ACT_DISABLE_VERSION_CHECK=1", "DOCKER_HOST=unix://"+f.top+"/no-docker")
	for _, variable := range variables {
		cmd.Args = append(cmd.Args, "--env="+variable)
	}
	return cmd.CombinedOutput()
}
