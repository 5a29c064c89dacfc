package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// BenchmarkShortCommand alternates plain Terraform and .rules_tf_mirror/bin/terraform in an applied root module with hashicorp/random
// and a local state. Each side has its own clone, and nothing changes between the commands. The CPU time is that of one command, with all
// its processes. None may start Bazel. "output-without-provider" is the worst case, because Terraform then has no package to hash.
//
//	unshare -rn go test ./tests/bench -run '^$' -bench ShortCommand -benchtime 5x
func BenchmarkShortCommand(b *testing.B) {
	c := newComparison(b, "No changes.")
	required := c.publish("hashicorp/random", randomProvider(b))
	c.must(c.ws.Write("small/main.tf", "terraform {\n  required_providers {\n"+required+"  }\n}\n"+
		"resource \"random_pet\" \"it\" {}\noutput \"name\" { value = random_pet.it.id }\n"))
	c.must(c.ws.Write("bare/main.tf", "output \"name\" { value = \"bare\" }\n"))
	c.savePlugins("", "small")
	c.install("")
	c.lockAndFill()

	const apply = "for dir in . ../bare; do terraform -chdir=$dir init; terraform -chdir=$dir apply -auto-approve; done"
	plain := c.newRunner(task{dir: "small", hasLockFiles: true})
	plain.measure(plain.restorePlugins()+plain.withPlugins()+apply, 0)
	short := c.newRunner(task{dir: "small", hasLockFiles: true}).withShortCommands()
	short.measure(short.restoreDownloads()+apply+"; terraform output", 0)

	b.Run("output", func(b *testing.B) { compareCommand(b, plain, short, "terraform output", 0) })
	b.Run("output-without-provider", func(b *testing.B) { compareCommand(b, plain, short, "cd ../bare; terraform output", 0) })
	b.Run("plan", func(b *testing.B) { compareCommand(b, plain, short, "terraform plan -no-color", 1) })
	short.wantNoBazel()
}

// withShortCommands puts the scripts first on PATH.
func (j runner) withShortCommands() runner {
	j.env = append(j.env, "BAZEL=bazel", "PATH="+j.ws.Path(".rules_tf_mirror/bin")+":"+filepath.Join(j.home, "bin")+":"+j.path)
	return j
}

func (j runner) wantNoBazel() {
	if _, err := os.Stat(j.ws.OutputBase); err == nil {
		j.Error("a short command has started Bazel")
	}
}

// compareCommand repeats the command in each script, so that the start of the shell hardly counts.
func compareCommand(b *testing.B, plain, short runner, command string, plans int) {
	const repetitions = 10
	script := fmt.Sprintf("for _ in {1..%d}; do %s; done", repetitions, command)
	plain.comparison, short.comparison = plain.in(b), short.in(b)
	var theirs, ours load
	for b.Loop() {
		theirs.add(plain.measure(script, plans*repetitions))
		ours.add(short.measure(script, plans*repetitions))
	}
	commands := float64(b.N * repetitions)
	b.ReportMetric(theirs.cpu.Seconds()/commands, "plain-cpu-s")
	b.ReportMetric(ours.cpu.Seconds()/commands, "short-cpu-s")
	b.ReportMetric(ours.cpu.Seconds()/theirs.cpu.Seconds(), "cpu-ratio")
	b.ReportMetric(0, "ns/op")
}
