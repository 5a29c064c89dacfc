package bench

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

const requires = "terraform {\n  required_providers {\n    p = { source = \"acme/p%03d\", version = %q }\n  }\n}\n"

// patternJob is a repository without BUILD files. Of every ten directories, four are root modules, of which two have a committed lock
// file, two are Terragrunt units, and four are modules that those call. All call one shared module, which calls one of the registry.
func patternJob(t testing.TB, directories int) *job {
	j := &job{reg: registry.Start(t), dir: t.TempDir(), helper: testtools.Helper(t)}
	write := func(name, text string) { j.writeBelow(t, name, text) }
	for i := range providers {
		for _, version := range []string{"1.0.0", "1.1.0"} {
			j.reg.Host("registry.terraform.io").Provider(fmt.Sprintf("acme/p%03d", i)).Version(version, platforms)
		}
	}
	j.reg.Host("registry.terraform.io").Module("acme/net/aws").Version("1.0.0", "").Archive(registry.Files{"main.tf": ""}.TarGz(), 0)
	const callsRemote = "module \"net\" {\n  source  = \"acme/net/aws\"\n  version = \"~> 1.0\"\n}\n"
	write("shared/main.tf", fmt.Sprintf(requires, 0, ">= 1.0")+callsRemote)
	for i := range directories {
		dir, name := fmt.Sprintf("team%d/d%d/", i/10, i%10), 1+i/10%(providers-1)
		switch kind := i % 10; {
		case kind < 4:
			write(dir+"main.tf", fmt.Sprintf(requires, name, ">= 1.0")+"module \"shared\" { source = \"../../shared\" }\n")
		case kind < 6:
			write(dir+"terragrunt.hcl", fmt.Sprintf("terraform {\n  source = \"../d%d\"\n}\n", kind-4))
		default:
			write(dir+"main.tf", fmt.Sprintf(requires+"module \"m\" { source = \"../d%d\" }\n", name, "~> 1.0", kind-6))
			write(dir+"backend.tf", "terraform {\n  backend \"local\" {}\n}\n")
		}
		if i%10 >= 8 {
			write(dir+".terraform.lock.hcl", fmt.Sprintf("provider \"registry.terraform.io/acme/p%03d\" {\n  version = \"1.0.0\"\n}\n"+
				"provider \"registry.terraform.io/acme/p000\" {\n  version = \"1.1.0\"\n}\n", name))
		}
	}
	write(".gitignore", "/.cache\n") // this is also the home directory
	j.writeJSON(t, "request.json", map[string]any{
		"schema": 1, "tool": "terraform", "platforms": platforms, "mirror_json": "providers.json", "providers": []any{}, "has_facts": true,
	})
	write("MODULE.bazel.lock", "{\n  \"lockFileVersion\": 26,\n  \"moduleExtensions\": {},\n  \"facts\": {}\n}\n")
	j.run(t, j.command(t, "git", "init -q"))
	for _, step := range [][2]string{
		{"git", "add -A"}, {j.helper, lockPattern}, {"git", "add -A"}, {"git", "commit -qm a"},
	} {
		j.run(t, j.command(t, step[0], step[1]))
	}
	return j
}

// writeBelow also creates the directory of the file.
func (j *job) writeBelow(t testing.TB, name, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Join(j.dir, filepath.Dir(name)), 0o755); err != nil {
		t.Fatal(err)
	}
	j.write(t, name, text)
}

const lockPattern = lock + " --gather providers.json --requirement ..."

// patternVersions is the number of locked provider versions: one for the shared module, and two of each other provider.
const patternVersions = 1 + 2*(providers-1)

// patternStep is a run of the lock target in a patternJob.
type patternStep struct {
	name     string
	args     string
	isStale  bool           // a directory has been added, which the run has to find
	requests map[string]int // by endpoint
}

var patternSteps = []patternStep{
	{name: "gather_new", args: lockPattern + " --check --base HEAD", isStale: true},
	{name: "check_base", args: lockPattern + " --check --base HEAD"},
	{name: "lock", args: lockPattern},
	{name: "lock_refresh", args: lockPattern + " --refresh", requests: map[string]int{
		registry.EndpointDownload:  patternVersions * len(platforms),
		registry.EndpointSums:      patternVersions,
		registry.EndpointSignature: patternVersions,

		registry.EndpointModuleDownload: 1,
		registry.EndpointModuleArchive:  1,
	}},
}

// run fails unless the step sends exactly its requests and changes no file. The words of a launcher precede the helper.
func (s patternStep) run(t testing.TB, j *job, launcher ...string) (state *os.ProcessState, requests int) {
	t.Helper()
	const added = "added/main.tf"
	if s.isStale {
		j.writeBelow(t, added, fmt.Sprintf(requires, 0, ">= 1.0"))
		defer os.RemoveAll(filepath.Join(j.dir, filepath.Dir(added)))
	}
	words := slices.Concat(launcher, []string{j.helper})
	cmd := j.command(t, words[0], s.args)
	cmd.Args = slices.Insert(cmd.Args, 1, words[1:]...)
	j.reg.Reset()
	out, err := cmd.CombinedOutput()
	isAsExpected := err == nil
	if s.isStale {
		isAsExpected = cmd.ProcessState.ExitCode() == 1 && bytes.Contains(out, []byte(added))
	}
	if !isAsExpected {
		t.Fatalf("%s: %v\n%s", s.name, err, out)
	}
	counts := j.reg.Counts()
	requests = j.reg.Count(registry.Filter{NotEndpoint: registry.EndpointConnect})
	if requests > 0 { // the number of connections varies
		delete(counts, registry.EndpointConnect)
	}
	if !maps.Equal(counts, s.requests) {
		t.Fatalf("%s: requests %v, want %v", s.name, counts, s.requests)
	}
	j.run(t, j.command(t, "git", "diff --exit-code"))
	return cmd.ProcessState, requests
}

func TestPatternRequests(t *testing.T) {
	t.Parallel()
	j := patternJob(t, 100)
	for _, step := range patternSteps {
		step.run(t, j)
	}
}

// BenchmarkPattern measures the lock target with requirements = ["..."]. The check of a pull request reads all directories and sends no
// request, whether it finds a new directory or none. Neither does a lock. With --refresh, it verifies each locked version once,
// however many directories use it, and asks for no list of versions. It needs GNU time.
//
//	go test -run '^$' -bench Pattern -benchtime 3x ./tests/bench
func BenchmarkPattern(b *testing.B) {
	// Linux would report at least this process's memory for a child of its own.
	gnuTime, err := exec.LookPath("time")
	if err != nil {
		b.Skip("GNU time is not on PATH")
	}
	usage := filepath.Join(b.TempDir(), "usage")
	for _, directories := range sizes(100, 1000) {
		j := patternJob(b, directories)
		for _, step := range patternSteps {
			b.Run(fmt.Sprint(step.name, "/", directories), func(b *testing.B) {
				var cpu time.Duration
				var peak int
				for b.Loop() {
					state, requests := step.run(b, j, gnuTime, "--quiet", "--format=%M", "--output="+usage)
					cpu += state.UserTime() + state.SystemTime()
					peak = max(peak, readKilobytes(b, usage))
					b.ReportMetric(float64(requests), "requests/op")
				}
				b.ReportMetric(cpu.Seconds()/float64(b.N), "cpu-s/op")
				b.ReportMetric(float64(peak)/1024, "peak-MB")
				b.ReportMetric(0, "ns/op") // leaves the column out
			})
		}
	}
}

func readKilobytes(b *testing.B, name string) (kilobytes int) {
	text, err := os.ReadFile(name)
	if err == nil {
		_, err = fmt.Sscan(string(text), &kilobytes)
	}
	if err != nil {
		b.Fatal(err)
	}
	return kilobytes
}
