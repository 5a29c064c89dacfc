package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// The manual's workflows run with act, which evaluates the actions' conditions, inputs and outputs. The cases share the forge's cache.
func TestWorkflowsWithAct(t *testing.T) {
	act := testtools.Optional(t, "ACT")
	testtools.WithoutNetwork(t, func(t *testing.T) {
		f := newForge(t, nil)
		page, err := os.ReadFile("../../docs/integrations/github-actions.md")
		f.must(err)
		blocks := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(string(page), -1)
		single, matrix := blocks[0][1], blocks[1][1]
		const (
			withGo = "go 1.26.3"
			check  = "bazel run --lockfile_mode=error" + checkEvent
		)
		fromCache := []string{shortMirrorEvent, "terraform from cache"}
		fallback := []string{"bazel run " + onDemand + targetEvent, "terraform from bazel"}
		export := []string{shortCheckEvent, shortMirrorEvent}
		exportFull := []string{withGo, check, "bazel run --lockfile_mode=error @tf_toolchains//:bundle --", bundleEvent}
		full := strings.Replace(matrix, "bundle: true", "bundle: full, repository-cache: ~/own", 1)
		planWith := func(workflow, variable string) string {
			return strings.Replace(workflow, "needs: lock\n", "needs: lock\n    env: { "+variable+" }\n", 1)
		}
		withoutCache := slices.Concat(export, []string{withGo}, fallback)
		for _, c := range []struct {
			name, workflow, variable string
			fails, restoresNothing   bool
			want                     []string
		}{
			{name: "failed check", workflow: matrix, variable: "FAILING=--check", fails: true, want: []string{withGo, check}},
			{name: "first job", workflow: single, want: slices.Concat([]string{withGo, check, fillEvent, "save"}, fromCache)},
			{name: "second job", workflow: single, want: slices.Concat([]string{shortCheckEvent}, fromCache)},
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
			log, err := f.act(act, c.workflow, c.variable)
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

// act runs a workflow for a pull request on this host, with one job of its matrix. It uses neither Docker nor a server.
func (f forge) act(program, workflow, variable string) ([]byte, error) {
	f.write(f.top, files{
		"workflow.yaml": strings.ReplaceAll(workflow, "./"+archiveDir, "./infra/"+archiveDir),
		"event.json":    `{"repository": {"default_branch": "main"}}`,
	})
	cmd := f.command(program, "pull_request", "--workflows=workflow.yaml", "--eventpath=event.json", "--matrix=dir:live/dev",
		"--platform=ubuntu-latest=-self-hosted", "--no-skip-checkout", "--no-cache-server", "--container-daemon-socket=-",
		"--secret=GITHUB_TOKEN=made-up")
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
