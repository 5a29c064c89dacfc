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

// The manual's workflow and its predecessors run with act, which evaluates conditions, inputs and outputs. The cases share the forge's
// cache.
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
		pipeline := read("../../tests/e2e/testdata/copied-scripts/github.yaml")
		f.write(f.top+"/repository", files{
			"ci/plan":                       "#!/bin/bash\necho plan $1 >>$FORGE/events\n[[ -z $PLAN_KEY ]] || echo $PLAN_KEY >plans.enc\n",
			"ci/apply":                      "#!/bin/bash\necho apply $(<plans.enc) $PLAN_KEY >>$FORGE/events\nexit $APPLY_CODE\n",
			archiveDir + "/bin/with_mirror": "#!/bin/bash\nexec \"${@:2}\"\n",
		})
		f.sh("cd repository; chmod +x ci/* .rules_tf_mirror/bin/*; git add .; git commit -qm pipeline")
		f.sh("mkdir artifact-9-plans; echo forged >artifact-9-plans/plans.enc")
		const (
			withGo = "go 1.26.3"
			manual = "workflow_dispatch"
			check  = "bazel run --lockfile_mode=error" + checkEvent
		)
		fromCache := []string{shortMirrorEvent, "terraform from cache"}
		fallback := []string{fallbackEvent, "terraform from bazel"}
		export := []string{shortCheckEvent, shortMirrorEvent}
		plan, apply := []string{"go ", "plan applied"}, []string{"go ", "apply key key"}
		exportFull := []string{withGo, check, "bazel run --lockfile_mode=error @tf_toolchains//:bundle --", bundleEvent}
		full := strings.Replace(matrix, "bundle: true", "bundle: full, repository-cache: ~/own", 1)
		planWith := func(workflow, variable string) string {
			return strings.Replace(workflow, "needs: lock\n", "needs: lock\n    env: { "+variable+" }\n", 1)
		}
		withoutCache := slices.Concat(export, []string{withGo}, fallback)
		for _, c := range []struct {
			name, workflow, variable string
			event, approvedRun       string // by default, the event is a pull request
			fails, restoresNothing   bool
			want                     []string
		}{
			{name: "failed check", workflow: matrix, variable: "FAILING=--check", fails: true, want: []string{withGo, check}},
			{name: "first job", workflow: single, want: slices.Concat([]string{withGo, check, fillEvent, "save"}, fromCache)},
			{name: "pull request", workflow: pipeline, want: []string{shortCheckEvent, shortMirrorEvent, "plan main"}},
			{name: "merge", workflow: pipeline, event: "push", variable: "GITHUB_RUN_ID=7", want: slices.Concat(export, plan)},
			{name: "manual plan", workflow: pipeline, event: manual, variable: "GITHUB_RUN_ID=8", want: slices.Concat(export, plan)},
			{
				name: "approval, after which a directory waits", workflow: pipeline, event: manual, approvedRun: "7", variable: "APPLY_CODE=10",
				want: slices.Concat(export, apply, plan),
			},
			{
				name: "failed apply", workflow: pipeline, event: manual, approvedRun: "8", variable: "APPLY_CODE=1", fails: true,
				want: slices.Concat(export, apply),
			},
			{
				name: "plans of a pull request", workflow: pipeline, event: manual, approvedRun: "9", fails: true,
				want: slices.Concat(export, []string{"go"}),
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
				name: "replaced", workflow: full, variable: "BETWEEN_JOBS=echo | tee -a artifact-*/*", fails: true, restoresNothing: true,
				want: exportFull,
			},
			{
				name: "expired", workflow: full, variable: "BETWEEN_JOBS=rm -r artifact-*", restoresNothing: true,
				want: slices.Concat(exportFull, []string{withGo}, fallback),
			},
			{
				name: "other files", fails: true, want: export,
				workflow: strings.Replace(matrix, "@v7\n      - uses:", "@v7\n      - run: echo >>infra/MODULE.bazel\n      - uses:", 1),
			},
		} {
			log, err := f.act(act, cmp.Or(c.event, "pull_request"), c.approvedRun, c.workflow, c.variable)
			f.equal(c.name+" fails", c.fails, err != nil)
			f.sh("touch events; sed -i 's| /.*/bundle$||' events")
			f.equal(c.name+" restores nothing", c.restoresNothing, len(f.take("restores")) == 0)
			f.equal(c.name, c.want, f.take("events"))
			if t.Failed() {
				t.Fatalf("%s", log)
			}
		}
	})
}

// act runs a workflow for an event on this host, with one job of its matrix. It uses neither Docker nor a server.
func (f forge) act(program, event, approvedRun, workflow, variable string) ([]byte, error) {
	f.write(f.top, files{
		"workflow.yaml": strings.ReplaceAll(workflow, "./"+archiveDir, "./infra/"+archiveDir),
		"event.json": `{"repository": {"default_branch": "main"}, "inputs": {"run": "` + approvedRun + `"}, "` + event + `":
			{"base": {"ref": "main"}, "head": {"repo": {"full_name": "acme/infra"}}}}`,
	})
	cmd := f.command(program, event, "--workflows=workflow.yaml", "--eventpath=event.json", "--matrix=dir:live/dev",
		"--platform=ubuntu-latest=-self-hosted", "--no-skip-checkout", "--no-cache-server", "--container-daemon-socket=-",
		"--secret=GITHUB_TOKEN=made-up", "--secret=PLAN_KEY=key", "--env=GITHUB_REPOSITORY=acme/infra")
	text := workflow + f.sh("cat repository/infra/.rules_tf_mirror/actions/*/action.yml")
	for _, use := range regexp.MustCompile(`uses: (actions/[\w-]+)\S*(@\w+)`).FindAllStringSubmatch(text, -1) {
		cmd.Args = append(cmd.Args, "--local-repository="+use[1]+use[2]+"="+f.top+"/"+use[1])
	}
	cmd.Env = append(cmd.Env, "ACT_DISABLE_VERSION_CHECK=1", "DOCKER_HOST=unix://"+f.top+"/no-docker")
	if variable != "" {
		cmd.Args = append(cmd.Args, "--env="+variable)
	}
	return cmd.CombinedOutput()
}
