package bench

import (
	"flag"
	"fmt"
	"testing"
	"time"
)

var otherHelper = flag.String("other-helper", "", "another build of tfmirror, which takes turns with this one in BenchmarkNewRequirement")

// BenchmarkNewRequirement locks one addition to 1,000 directories, after more edits of mirror_json than a lock looks through for the
// earlier version of a requirement. Only the restored directory has one.
//
//	go test -run '^$' -bench NewRequirement -benchtime 5x ./tests/bench
func BenchmarkNewRequirement(b *testing.B) {
	j := patternJob(b, 1000)
	root := fmt.Sprintf(requires, 1, "~> 1.0") + "module \"shared\" { source = \"../shared\" }\nterraform {\n  backend \"local\" {}\n}\n"
	run := func(program, args string) { j.run(b, j.command(b, program, args)) }
	for i := range 25 {
		j.writeBelow(b, fmt.Sprintf("added%d/main.tf", i), root)
		if i == 10 {
			run("git", "rm -qr added0")
		}
		run(j.helper, lockPattern)
		run("git", "add -A")
		run("git", "commit -qm a")
	}
	run("git", "gc -q") // a clone has deltas
	for _, c := range []struct{ name, file, text string }{
		{"new_directory", "new/main.tf", root},
		{"new_call", "team0/d6/net.tf", "module \"net\" {\n  source  = \"acme/net/aws\"\n  version = \"~> 1.0\"\n}\n"},
		{"restored_directory", "added0/main.tf", root},
	} {
		b.Run(c.name, func(b *testing.B) {
			measure := func(helper string) time.Duration {
				run("git", "restore .")
				run("git", "clean -qfd")
				j.writeBelow(b, c.file, c.text)
				cmd := j.command(b, helper, lockPattern)
				j.run(b, cmd)
				return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
			}
			var own, other time.Duration
			for b.Loop() {
				own += measure(j.helper)
				if *otherHelper != "" {
					other += measure(*otherHelper)
				}
			}
			b.ReportMetric(own.Seconds()/float64(b.N), "cpu-s/op")
			if other > 0 {
				b.ReportMetric(other.Seconds()/float64(b.N), "other-cpu-s/op")
			}
			b.ReportMetric(0, "ns/op") // leaves the column out
		})
	}
}
