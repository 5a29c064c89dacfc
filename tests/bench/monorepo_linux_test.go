package bench

import (
	"bytes"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
)

// BenchmarkUnrelatedFiles runs the lock target for 100 directories, alone and beside 200,000 files of another language. HEAD is a plain
// commit for the locks, and a merge for the check. It needs GNU time.
//
//	go test -run '^$' -bench UnrelatedFiles -benchtime 3x ./tests/bench
func BenchmarkUnrelatedFiles(b *testing.B) {
	for _, files := range sizes(0, 200_000) {
		j := patternJob(b, 100)
		j.commitUnrelated(b, files)
		narrow := lock + " --gather providers.json --requirement shared/..."
		for team := range 10 {
			narrow += fmt.Sprintf(" --requirement team%d/...", team)
		}
		j.measureLock(b, fmt.Sprint("lock/", files), lockPattern, nil)
		j.measureLock(b, fmt.Sprint("lock_narrow/", files), narrow, nil)

		j.git(b, "checkout -qb side")
		j.writeBelow(b, "added/main.tf", fmt.Sprintf(requires, 1, "1.0.0"))
		j.commitLock(b, "")
		j.git(b, "checkout -q -", "merge -q --no-ff -m a side", "update-ref refs/remotes/origin/main HEAD^")
		j.measureLock(b, fmt.Sprint("check_base/", files), lockPattern+" --check --base origin/main", nil)
	}
}

// commitUnrelated adds ten files to each directory, and a BUILD file to every other one.
func (j *job) commitUnrelated(b *testing.B, files int) {
	for i := range files {
		dir := fmt.Sprintf("src/a%d/b%d/c%d/", i/10_000, i/100%100, i/10%10)
		if i%20 == 0 {
			j.writeBelow(b, dir+"BUILD.bazel", `filegroup(name = "all", srcs = glob(["*.java"]))`)
		} else {
			j.writeBelow(b, fmt.Sprintf("%sFile%d.java", dir, i), "")
		}
	}
	j.git(b, "add -A", "-c gc.auto=0 -c maintenance.auto=false commit -q --allow-empty -m a", "gc -q")
}

// BenchmarkNestedMerge locks a merge whose sides have upgraded ten directories each. They call remote modules that are nested 3 or 30 deep.
// The second should cost at most 15 times as much as the first. It needs GNU time.
//
//	go test -run '^$' -bench NestedMerge -benchtime 3x ./tests/bench
func BenchmarkNestedMerge(b *testing.B) {
	const call = "module \"m\" {\n  source  = \"acme/level%d/aws\"\n  version = \"~> 1.0\"\n}\n"
	for _, depth := range sizes(3, 30) {
		j := patternJob(b, 0)
		publish := func(version string) {
			for level := range depth {
				text := "# " + version + "\n"
				if level+1 < depth {
					text += fmt.Sprintf(call, level+1)
				}
				module := j.reg.Host("registry.terraform.io").Module(fmt.Sprintf("acme/level%d/aws", level))
				module.Version(version, "").Archive(registry.Files{"main.tf": text}.TarGz(), 0)
			}
		}
		publish("1.0.0")
		for i := range 10 {
			for _, stage := range []string{"dev", "prod"} {
				j.writeBelow(b, fmt.Sprintf("%s/s%d/main.tf", stage, i), fmt.Sprintf(call, 0)+"terraform {\n  backend \"local\" {}\n}\n")
			}
		}
		j.commitLock(b, "")
		j.git(b, "checkout -qb side")
		publish("1.1.0")
		j.commitLock(b, " --upgrade --root=//dev/...")
		j.git(b, "checkout -q -")
		publish("1.2.0")
		j.commitLock(b, " --upgrade --root=//prod/...")
		j.measureLock(b, fmt.Sprint(depth), lockPattern, func() {
			j.git(b, "reset -q --hard")
			if j.command(b, "git", "merge side").Run() == nil {
				b.Fatal("the merge has no conflict")
			}
			j.git(b, "checkout -q --ours MODULE.bazel.lock")
		})
	}
}

func (j *job) git(b *testing.B, commands ...string) {
	for _, args := range commands {
		j.run(b, j.command(b, "git", args))
	}
}

func (j *job) commitLock(b *testing.B, flags string) {
	j.run(b, j.command(b, j.helper, lockPattern+flags))
	j.git(b, "add -A", "commit -qm a")
}

// measureLock reports the time and the memory of a run, which must pass and skip nothing. prepare precedes each run, and may be nil.
func (j *job) measureLock(b *testing.B, name, args string, prepare func()) {
	b.Run(name, func(b *testing.B) {
		gnuTime, err := exec.LookPath("time")
		if err != nil {
			b.Skip("GNU time is not on PATH")
		}
		usage := filepath.Join(b.TempDir(), "usage")
		var seconds float64
		var peak int
		for b.Loop() {
			if prepare != nil {
				prepare()
			}
			cmd := j.command(b, gnuTime, "--quiet --format=%M")
			cmd.Args = append(append(cmd.Args, "--output="+usage, j.helper), strings.Fields(args)...)
			if out, err := cmd.CombinedOutput(); err != nil || bytes.Contains(out, []byte("Only the base's locked versions")) {
				b.Fatalf("%v\n%s", err, out)
			}
			seconds += (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
			peak = max(peak, readKilobytes(b, usage))
		}
		b.ReportMetric(seconds/float64(b.N), "cpu-s/op")
		b.ReportMetric(float64(peak)/1024, "peak-MB")
		b.ReportMetric(0, "ns/op") // leaves the column out
	})
}
