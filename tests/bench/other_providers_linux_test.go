package bench

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"reflect"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// New resources need no API server, so neither configuration sends a request.
const (
	googleTopics = `provider "google" {
  project         = "example"
  access_token    = "made-up"
  universe_domain = "mock.test"
}
resource "google_pubsub_topic" "it" {
  count = 10
  name  = "topic-${count.index}"
}
`
	kubernetesConfigMaps = `provider "kubernetes" {
  host  = "https://kubernetes.mock.test"
  token = "made-up"
}
resource "kubernetes_config_map_v1" "it" {
  count = 10
  metadata { name = "map-${count.index}" }
}
`
)

const savePlan = "terraform init -no-color; terraform plan -no-color -out=tfplan"

// BenchmarkOtherProviders initializes a clean checkout and plans ten new resources, with a committed lock file or none. It alternates
// the wrapper and the plain tool, which links its provider with -plugin-dir. Both are warm, and Bazel only sets the wrapper's variables,
// beforehand. $TEST_CLOUD_MIRROR is an unpacked filesystem mirror with hashicorp/google and hashicorp/kubernetes. The registry's proxy
// forwards nothing, and any request to it fails the benchmark.
//
//	unshare -rn go test ./tests/bench -run '^$' -bench OtherProviders -benchtime 5x
func BenchmarkOtherProviders(b *testing.B) {
	roots := []struct{ provider, binary, resources string }{
		{"google", strip(b, cloudProvider(b, "google")), googleTopics},
		{"kubernetes", cloudProvider(b, "kubernetes"), kubernetesConfigMaps}, // strip cannot read conda-forge's build
	}
	reportSHAInstructions(b)
	c := newComparison(b, "Plan: 10 to add")
	var dirs []string
	for _, root := range roots {
		required := c.publish("hashicorp/"+root.provider, root.binary)
		c.must(c.ws.Write(root.provider+"/main.tf", "terraform {\n  required_providers {\n"+required+"  }\n}\n"+root.resources))
		dirs = append(dirs, root.provider)
	}
	c.savePlugins("", dirs...)
	c.install("")
	c.lockAndFill()
	job := c.newRunner(task{hasLockFiles: true})
	job.env = append(job.env, fmt.Sprint("GCE_METADATA_HOST=127.0.0.1:", c.reg.Port()))
	job.measure(job.restorePlugins()+job.restoreDownloads()+withMirror+`--env=sh >"$HOME/variables"; bazel shutdown`, 0)

	for _, dir := range dirs {
		for _, lockFiles := range []string{"committed", "none"} { // in this order, because clean removes the lock file from Git
			b.Run(dir+"/"+lockFiles, func(b *testing.B) {
				job := job
				job.comparison, job.dir = c.in(b), job.ws.Path(dir)
				job.compareWarm(task{command: savePlan, plans: 1, hasLockFiles: lockFiles == "committed"})
			})
		}
	}
}

func cloudProvider(b *testing.B, name string) string {
	mirror := testtools.Optional(b, "TEST_CLOUD_MIRROR")
	found, _ := filepath.Glob(filepath.Join(mirror, "*/hashicorp", name, "*", hostPlatform, "terraform-provider-*"))
	if len(found) == 0 {
		b.Fatal("TEST_CLOUD_MIRROR lacks hashicorp/" + name)
	}
	return found[0]
}

// compareWarm compares the plans of a first round, which warms both sides, and measures the later rounds.
func (j runner) compareWarm(t task) {
	const withWrapper = `. "$HOME/variables"; `
	run := func(setup string) load {
		j.clean(t)
		return j.measure(setup+t.command, t.plans)
	}
	run(j.withPlugins())
	want := j.savedPlan()
	run(withWrapper)
	if got := j.savedPlan(); !reflect.DeepEqual(got, want) {
		j.Fatalf("the plans differ:\nwrapper: %v\nplain:   %v", got, want)
	}
	var plain, wrapped load
	for j.Loop() {
		plain.add(run(j.withPlugins()))
		wrapped.add(run(withWrapper))
	}
	plain.report(j.B, "plain")
	wrapped.report(j.B, "wrapped")
	j.ReportMetric(plain.cpu.Seconds()/wrapped.cpu.Seconds(), "cpu-speedup")
	j.ReportMetric(wrapped.peakMB/plain.peakMB, "memory-ratio")
	j.ReportMetric(0, "ns/op")
}

// savedPlan returns the file of savePlan as the plain tool reads it, without its timestamp.
func (j runner) savedPlan() (plan map[string]any) {
	out, err := j.script(j.dir, j.env, "terraform show -json tfplan").Output()
	j.must(err)
	j.must(json.Unmarshal(out, &plan))
	delete(plan, "timestamp")
	return plan
}
