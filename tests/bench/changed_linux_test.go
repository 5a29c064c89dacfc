package bench

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/harness/testtools"
)

// changedRoot calls a shared module, reads a file, and reads the state of the directory with the second number.
const changedRoot = `terraform {
  backend "s3" {
    bucket = "states"
    key    = "d%d"
  }
}
data "terraform_remote_state" "upstream" {
  backend = "s3"
  config  = { bucket = "states", key = "d%d" }
}
module "app" {
  source = "../../../modules/m%[3]d"
  policy = file("${path.module}/../../../policies/p%[3]d.json")
}
`

// BenchmarkChanged compares --changed with --tree, after an edit of one of ten shared modules. Each tenth directory starts a chain of
// nine that read the state of the one before.
//
//	go test -run '^$' -bench 'Changed$' -benchtime 5x ./tests/bench
func BenchmarkChanged(b *testing.B) {
	for _, directories := range sizes(30, 300, 3000) {
		b.Run(fmt.Sprint(directories), func(b *testing.B) {
			j := upgradeJob(b, 0, lockPattern)
			for i := range 10 {
				j.writeBelow(b, fmt.Sprintf("modules/m%d/main.tf", i), fmt.Sprintf(requires, i, "~> 1.0")+"variable \"policy\" {}\n")
				j.writeBelow(b, fmt.Sprintf("policies/p%d.json", i), "{}\n")
			}
			for i := range directories {
				j.writeBelow(b, fmt.Sprintf("live/e%d/d%d/main.tf", i/10, i), fmt.Sprintf(changedRoot, i, max(i-1, i/10*10), i%10))
			}
			j.run(b, j.command(b, j.helper, lockPattern))
			j.commitEdit(b, "modules/m5/new.tf")
			j.compareChanged(b, directories/2, "tree", func() *exec.Cmd { return j.command(b, j.helper, lockPattern+" --tree") })
		})
	}
}

// BenchmarkChangedUnits compares --changed with --tree and with Terragrunt's own filter, after an edit of a file that ten units read.
//
//	go test -run '^$' -bench ChangedUnits -benchtime 5x ./tests/bench
func BenchmarkChangedUnits(b *testing.B) {
	terragrunt := testtools.Optional(b, "TERRAGRUNT")
	for _, units := range sizes(60, 600) {
		j := lockedUnitsJob(b, units)
		j.commitEdit(b, "live/e1/env.hcl")
		b.Run(fmt.Sprint(units, "/tree"), func(b *testing.B) {
			j.compareChanged(b, 10, "tree", func() *exec.Cmd { return j.command(b, j.helper, lockPattern+" --tree") })
		})
		b.Run(fmt.Sprint(units, "/terragrunt"), func(b *testing.B) {
			const find = "find --dag --filter=[HEAD~1...HEAD]"
			j.compareChanged(b, 10, "terragrunt", func() *exec.Cmd { return j.command(b, terragrunt, find) })
		})
	}
}

// commitEdit commits the checkout, and then one more line in a file.
func (j *job) commitEdit(b *testing.B, name string) {
	for _, step := range []string{"git add -A && git commit -qm base", "echo >>" + name, "git add -A && git commit -qm edit"} {
		cmd := j.command(b, "sh", "-c")
		cmd.Args = append(cmd.Args, step)
		j.run(b, cmd)
	}
}

// compareChanged runs --changed, which has to list some number of directories, in turns with another command.
func (j *job) compareChanged(b *testing.B, want int, name string, other func() *exec.Cmd) {
	var ours, theirs time.Duration
	for b.Loop() {
		start := time.Now()
		out, err := j.command(b, j.helper, lockPattern+" --changed --base=HEAD~1").Output()
		if got := strings.Count(string(out), "\n"); err != nil || got != want {
			b.Fatalf("got %d directories and %v, want %d", got, err, want)
		}
		ours += time.Since(start)
		start = time.Now()
		j.run(b, other())
		theirs += time.Since(start)
	}
	b.ReportMetric(ours.Seconds()/float64(b.N), "changed-s/op")
	b.ReportMetric(theirs.Seconds()/float64(b.N), name+"-s/op")
	b.ReportMetric(ours.Seconds()/theirs.Seconds(), "changed/"+name)
	b.ReportMetric(0, "ns/op") // leaves the column out
}
