// Package bench counts and measures what tfmirror does, beside the real terraform: 11 providers, 6 of them by
// constraint, on 4 platforms.
//
//	go test -bench . -benchtime 3x ./tests/bench
//
// requests/op and MB/op are exact. Compare seconds only within one run. Each request takes 50 ms longer than the
// machine needs.
package bench

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
)

var onlySmallest = flag.Bool("smallest", false, "run each benchmark with only the smallest of its sizes")

// sizes returns those that a benchmark is to measure.
func sizes(ascending ...int) []int {
	if *onlySmallest {
		return ascending[:1]
	}
	return ascending
}

const (
	providers   = 11
	constrained = 6
	latency     = 50 * time.Millisecond
	packageSize = 1 << 20 // bytes
)

var platforms = registry.Platforms("darwin_amd64", "darwin_arm64", "linux_amd64", "linux_arm64")

// command is a row of the measurements.
type command struct {
	name     string
	requests int // that reach the registry
	args     string
}

const (
	extension = "@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories"
	lock      = "lock --manifest request.json --lockfile MODULE.bazel.lock --extension " + extension
)

var commands = []command{
	// Version lists, download answers, signed lists and their signatures.
	{"resolve", constrained + providers*4 + 2*providers, "resolve --request request.json --response response.json"},
	{"resolve_with_facts", 0, "resolve --request facts.json --response response.json"},
	// Everything is recorded. The selected versions stay, and all else is asked for again.
	{"lock_refresh", providers*4 + 2*providers, lock + " --refresh"},
	{"lock_check", providers*4 + 2*providers, lock + " --check"},
	// These trust what is committed.
	{"lock", 0, lock},
	{"lock_check_base", 0, lock + " --check --base HEAD"},
}

// job is a directory with a request and a root module that want the same, and the registry that serves both. What
// resolve has recorded is committed in MODULE.bazel.lock.
type job struct {
	reg    *registry.Registry
	dir    string
	helper string
}

func newJob(t testing.TB, providers int, platforms []string) *job {
	t.Helper()
	j := &job{reg: registry.Start(t), dir: t.TempDir(), helper: testtools.Helper(t)}
	var entries []map[string]string
	var required strings.Builder
	for i := range providers {
		name, constraint := fmt.Sprintf("hashicorp/p%03d", i), "1.1.0"
		if i < constrained {
			constraint = "~> 1.0"
		}
		for _, version := range []string{"1.0.0", "1.1.0", "2.0.0"} {
			v := j.reg.Host("registry.terraform.io").Provider(name).Version(version, platforms)
			v.EachZip(func(z *registry.Zip) { z.Size(packageSize) })
		}
		entries = append(entries, map[string]string{"source": name, "version": constraint})
		fmt.Fprintf(&required, "    p%03d = { source = %q, version = %q }\n", i, name, constraint)
	}
	j.write(t, "main.tf", "terraform {\n  required_providers {\n"+required.String()+"  }\n}\n")

	// The registry cannot sign as HashiCorp.
	signers := map[string][]string{"registry.terraform.io/hashicorp": {j.reg.DefaultKey().Fingerprint()}}
	request := map[string]any{
		"schema": 1, "tool": "terraform", "platforms": platforms, "providers": entries,
		"policy": map[string]any{"signers": signers},
	}
	j.writeJSON(t, "request.json", request)
	j.run(t, j.command(t, j.helper, commands[0].args))
	data, err := os.ReadFile(filepath.Join(j.dir, "response.json"))
	if err != nil {
		t.Fatal(err)
	}
	var response struct{ Facts map[string]any }
	if err := json.Unmarshal(data, &response); err != nil {
		t.Fatal(err)
	}
	request["facts"] = response.Facts
	j.writeJSON(t, "facts.json", request)
	j.writeJSON(t, "MODULE.bazel.lock", map[string]any{
		"lockFileVersion": 26, "moduleExtensions": map[string]any{}, "facts": map[string]any{extension: response.Facts},
	})
	j.run(t, j.command(t, "git", "init -q"))
	j.run(t, j.command(t, "git", "add MODULE.bazel.lock"))
	j.run(t, j.command(t, "git", "commit -qm a"))
	return j
}

func (j *job) write(t testing.TB, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(j.dir, name), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func (j *job) writeJSON(t testing.TB, name string, value any) {
	t.Helper()
	data, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	j.write(t, name, string(data)+"\n")
}

// command returns a process that reaches only the registry.
func (j *job) command(t testing.TB, program, args string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, strings.Fields(args)...)
	cmd.Dir = j.dir
	cmd.Env = isolate.Environ(j.dir, j.reg.Env()...)
	return cmd
}

// run runs a command that must succeed. It returns the number of its requests and the bytes of the answers.
func (j *job) run(t testing.TB, cmd *exec.Cmd) (requests int, bytes int64) {
	t.Helper()
	j.reg.Reset()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", cmd.Args, err, out)
	}
	for _, request := range j.reg.Select(registry.Filter{NotEndpoint: registry.EndpointConnect}) {
		requests++
		bytes += request.Bytes
	}
	return requests, bytes
}

func TestRequests(t *testing.T) {
	t.Parallel()
	j := newJob(t, providers, platforms)
	// Three round trips: the registry answers nobody until all requests of a step are there.
	host := j.reg.Host("registry.terraform.io")
	host.Gather(registry.EndpointVersions, constrained)
	host.Gather(registry.EndpointDownload, providers*len(platforms))
	j.reg.Host("releases.registry.terraform.io").Gather("", 2*providers)
	for _, c := range commands {
		if got, _ := j.run(t, j.command(t, j.helper, c.args)); got != c.requests {
			t.Errorf("%s: %d requests, want %d: %v", c.name, got, c.requests, j.reg.Counts())
		}
	}
}

// measure runs a command again and again, each time without what it has left behind.
func (j *job) measure(b *testing.B, name, program, args string) {
	b.Run(name, func(b *testing.B) {
		var requests int
		var bytes int64
		for b.Loop() {
			b.StopTimer()
			for _, old := range []string{".terraform", ".terraform.lock.hcl", "archives"} {
				if err := os.RemoveAll(filepath.Join(j.dir, old)); err != nil {
					b.Fatal(err)
				}
			}
			b.StartTimer()
			requests, bytes = j.run(b, j.command(b, program, args))
		}
		b.ReportMetric(float64(requests), "requests/op")
		b.ReportMetric(float64(bytes)/1e6, "MB/op")
		b.ReportMetric(b.Elapsed().Seconds()/float64(b.N), "s/op")
		b.ReportMetric(0, "ns/op") // leaves the column out
	})
}

func BenchmarkMainJob(b *testing.B) {
	terraform := testtools.Terraform(b)
	j := newJob(b, providers, platforms)
	j.reg.Host("registry.terraform.io").SetLatency(latency)
	j.reg.Host("releases.registry.terraform.io").SetLatency(latency)
	for _, c := range commands {
		j.measure(b, "tfmirror_"+c.name, j.helper, c.args)
	}
	j.measure(b, "terraform_init", terraform, "init -no-color")
	j.measure(b, "terraform_providers_lock", terraform, "providers lock -platform="+strings.Join(platforms, " -platform="))
}

// BenchmarkGrowth shows that ten times as many providers cost ten times as much, and no more.
func BenchmarkGrowth(b *testing.B) {
	for _, n := range sizes(10, 100, 1000) {
		j := newJob(b, n, append(platforms, registry.Platforms("windows_amd64")...))
		for _, c := range commands[:3] {
			j.measure(b, fmt.Sprintf("%d/%s", n, c.name), j.helper, c.args)
		}
	}
}

// BenchmarkHash hashes a provider, unpacked and as a zip, beside sha256sum. TFMIRROR_BENCH_PROVIDER names the folder of
// a large one.
func BenchmarkHash(b *testing.B) {
	folder := os.Getenv("TFMIRROR_BENCH_PROVIDER")
	programs, _ := filepath.Glob(filepath.Join(folder, "terraform-provider-*"))
	if folder == "" || len(programs) != 1 {
		b.Skip("TFMIRROR_BENCH_PROVIDER names no folder of a provider")
	}
	j := &job{reg: registry.Start(b), dir: b.TempDir(), helper: testtools.Helper(b)}
	zip := filepath.Join(j.dir, "package.zip")
	j.run(b, j.command(b, "zip", "-q -j "+zip+" "+programs[0]))
	j.measure(b, "sha256sum", "sha256sum", programs[0])
	j.measure(b, "unpacked", j.helper, "hash "+folder)
	j.measure(b, "zip", j.helper, "hash "+zip)
}
