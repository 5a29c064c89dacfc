package e2e

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"rules_tf_mirror/tests/fakes/bazelregistry"
	"rules_tf_mirror/tests/fakes/forges"
	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

// likeBazel93 hides the hashes of the registry's files from --lockfile_mode=off. Before 9.3, Bazel reads them all the same
// (bazelbuild/bazel#31245).
const likeBazel93 = `bazel() {
	[[ $* == *--lockfile_mode=off* ]] || { client "$@"; return; }
	local status=0 saved=$(mktemp)
	cp MODULE.bazel.lock "$saved"
	sed -i '/^  "registryFileHashes": {$/,/^  }/{/^    /d}' MODULE.bazel.lock
	client "$@" || status=$?
	mv "$saved" MODULE.bazel.lock
	return $status
}
`

// serveBazelModules gives Bazel its own modules over HTTP. One of them adds to the lockfile when toolchains are resolved.
func (p *project) serveBazelModules() *bazelregistry.Registry {
	modules := bazelregistry.Start(p.t)
	modules.AddKotlin()
	p.must(p.ws.UseModules(modules))
	return modules
}

// workflowSteps returns the scripts of a GitHub workflow with one job.
func (p *project) workflowSteps(text string) []string {
	return slices.Concat(slices.Collect(maps.Values(p.workflowJobs(text)))...)
}

// workflowJobs returns the scripts of each job, except those that configure the machine. A step's secrets have made-up values.
func (p *project) workflowJobs(text string) map[string][]string {
	var workflow struct {
		Jobs map[string]struct {
			Steps []struct {
				Run, Uses string
				With, Env map[string]string
			}
		}
	}
	p.must(yaml.Unmarshal([]byte(text), &workflow))
	scripts := map[string][]string{}
	for name, job := range workflow.Jobs {
		for _, step := range job.Steps {
			if step.Uses == forges.SetupAction {
				scripts[name] = append(scripts[name], setupSteps(step.With)...)
			}
			for variable, value := range step.Env {
				if strings.HasPrefix(value, "${{ secrets.") {
					scripts[name] = append(scripts[name], "export "+variable+"=made-up")
				}
			}
			if step.Run != "" && !strings.HasPrefix(step.Run, "sudo ") && !strings.Contains(step.Run, "~/.bazelrc") {
				scripts[name] = append(scripts[name], step.Run)
			}
		}
	}
	return scripts
}

// setupSteps returns the scripts of the setup action, for a job that has to fill the cache. The first one has the check.
func setupSteps(inputs map[string]string) []string {
	scripts := []string{forges.CheckSteps(inputs), forges.ActionStep("fill_cache", inputs) + "\ngrep -qx complete=true \"$GITHUB_OUTPUT\""}
	if inputs["with-mirror"] != "false" {
		scripts = append(scripts, forges.ActionStep("set_variables", inputs))
	}
	return scripts
}

// beforeSteps is a format for the event, a temporary directory and the repository cache.
const beforeSteps = `exec 2>&1
export GITHUB_EVENT_NAME=%s RUNNER_TEMP='%s' INPUT_REPOSITORY_CACHE='%s' RUNNER_OS=Linux RUNNER_ARCH=X64 GITHUB_RUN_ATTEMPT=1
export GITHUB_ENV=$RUNNER_TEMP/env GITHUB_PATH=$RUNNER_TEMP/path GITHUB_OUTPUT=$RUNNER_TEMP/outputs
export GITHUB_BASE_REF=main
export -f bazel client
touch "$GITHUB_ENV" "$GITHUB_PATH"
mkdir -p "$HOME"
`

// runSteps runs steps of a workflow for an event, with the job's own cache. It returns all output.
func (p *project) runSteps(event string, steps ...string) string {
	script := strings.ReplaceAll(strings.Join(steps, forges.BetweenSteps), "~/.cache/bazel-downloads", "'"+p.ws.RepositoryCache+"'")
	return p.paste(".", fmt.Sprintf(beforeSteps, event, p.t.TempDir(), p.ws.RepositoryCache)+script)
}

// restore copies the downloads of an earlier job, and keeps their modification times, as actions/cache does.
func (p *project) restore(earlier *project) {
	p.must(os.MkdirAll(p.ws.RepositoryCache, 0o755))
	run(p.t, p.ws.Dir, nil, "cp", "-a", earlier.ws.Downloads(), p.ws.RepositoryCache)
}

// downloads returns the checksums of the files in the repository cache.
func (p *project) downloads() (sums []string) {
	files, err := filepath.Glob(filepath.Join(p.ws.Downloads(), "sha256", "*", "file"))
	p.must(err)
	for _, file := range files {
		sums = append(sums, filepath.Base(filepath.Dir(file)))
	}
	return sums
}

// checkRecordCommand runs the command that messages advise. It restores a deleted lockfile, and evaluates no other module's extension.
func checkRecordCommand(p *project) {
	locked := p.lockfile()
	p.must(os.Remove(p.ws.Path("MODULE.bazel.lock")))
	p.pass("build", manifest)
	if len(p.facts()) == 0 || strings.Contains(p.lockfile(), bazelregistry.KotlinExtension) {
		p.t.Errorf("want facts, and no entry of rules_kotlin:\n%s", p.lockfile())
	}
	p.write("MODULE.bazel.lock", locked)
}

// checkUpgradeJob upgrades and prunes one provider, and runs the workflow on main with the earlier cache. The job downloads only the new
// package, and drops only the old one. Its check needs no Bazel, and so nothing from Bazel's registry.
func checkUpgradeJob(p *project, modules *bazelregistry.Registry, steps []string) (job *project) {
	const demo = terraformHost + "/acme/demo"
	checksum := func(version string) string {
		return p.facts()["package/"+demo+"/"+version+"/"+hostPlatform()]["sha256"].(string)
	}
	old := checksum("1.1.0")
	release := p.reg.Host(terraformHost).Provider("acme/demo").Version("1.2.0", defaultPlatforms).Protocols("6.0")
	release.Zip(hostPlatform()).Files(registry.File{Name: release.ExecutableName(), Mode: 0o755, Path: testtools.Provider(p.t)})
	p.must(p.ws.Commit(p.t.Context()))
	p.lock(0, nil, "--upgrade=acme/demo")
	p.lock(0, nil, "--prune") // the replaced version
	p.must(p.ws.Commit(p.t.Context()))
	p.shutdown()

	job = p.newJob("upgrade")
	job.restore(p)
	before := job.downloads()
	p.reg.Reset()
	modules.Reset()
	job.runSteps("push", steps...)
	job.shutdown()

	p.wantRequests(map[string]int{registry.EndpointZip: 1})
	if requests := modules.Requests(); len(requests) > 0 {
		p.t.Errorf("the push has requested Bazel's modules: %q", requests)
	}
	if after := job.downloads(); !slices.Contains(before, old) || slices.Contains(after, old) || !slices.Contains(after, checksum("1.2.0")) {
		p.t.Errorf("want the cache to have 1.2.0 in place of %s\nbefore: %q\nafter: %q", old, before, after)
	}
	return job
}

// checkUntrustedLockfiles gives a repository in the lockfile a command. The check must not run it, in a pull request or once it is on main.
func checkUntrustedLockfiles(job *project, check string) {
	dir := job.t.TempDir()
	mark, archive := filepath.Join(dir, "mark"), filepath.Join(dir, "empty.tar.gz")
	job.must(os.WriteFile(archive, registry.Files{"BUILD.bazel": ""}.TarGz(), 0o644))
	hasRun := func() bool {
		_, err := os.Stat(mark)
		return err == nil
	}
	// The lock target resolves no toolchain, but Bazel loads the execution platforms for every target.
	job.must(job.ws.Append("MODULE.bazel", `bazel_dep(name = "rules_kotlin", version = "1.9.6")
use_repo(use_extension("@rules_kotlin//:extensions.bzl", "kotlin"), "kotlin_toolchains")
register_execution_platforms("@kotlin_toolchains//:all")
`))
	job.pass("build", "//:providers_lock")
	job.editLockfile(func(lock, _ map[string]any) {
		entry := lock["moduleExtensions"].(map[string]any)[bazelregistry.KotlinExtension].(map[string]any)["general"].(map[string]any)
		entry["generatedRepoSpecs"] = map[string]any{"kotlin_toolchains": map[string]any{
			"repoRuleId": "@@bazel_tools//tools/build_defs/repo:http.bzl%http_archive",
			"attributes": map[string]any{"url": "file://" + archive, "patch_cmds": []string{"touch " + mark}},
		}}
	})
	job.runSteps("pull_request", check)
	job.must(job.ws.Commit(job.t.Context()))
	run(job.t, job.ws.Dir, nil, "git", "update-ref", "refs/remotes/origin/main", "HEAD")
	// The short command evaluates no other extension. Only Bazel runs a lock target that the workflow spells in its own way.
	job.runSteps("push", check, forges.CheckSteps(map[string]string{"lock-target": "@//:providers_lock"}))
	if hasRun() {
		job.t.Fatal("the edited lockfile has run a command before the check")
	}
	job.pass("build", "--lockfile_mode=error", "//:providers_lock")
	if !hasRun() {
		job.t.Error("the edit runs no command even if Bazel trusts the lockfile, so this test shows nothing")
	}
}
