package tgcache_test

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tools/internal/format/provider"
)

// largeBed has units that share a source of 1,000 files.
func largeBed(t testing.TB, units int) *bed {
	b := newRealBed(t, provider.Terraform)
	files := net("locked")
	for i := range 999 {
		files[fmt.Sprintf("module%d/file%d.tf", i/10, i)] = strings.Repeat(fmt.Sprintf("# a line of file %d\n", i), 100)
	}
	b.tag("v1", files)
	b.lock(gitPackage, "", files)
	for i := range units {
		b.unit(fmt.Sprint("unit", i), gitSource)
	}
	b.withMirror(0, "true") // builds the helper
	return b
}

// withoutCopy times a step that has to make the copy of the first unit.
func (b *bed) withoutCopy(step func()) time.Duration {
	b.must(os.RemoveAll(b.path("unit0/.terragrunt-cache")))
	return timed(step)
}

func timed(step func()) time.Duration {
	start := time.Now()
	step()
	return time.Since(start)
}

func report(b *testing.B, total time.Duration, name string) {
	b.ReportMetric(total.Seconds()*1000/float64(b.N), name+"-ms")
}

func BenchmarkPlanOneUnit(b *testing.B) {
	beds := []*bed{largeBed(b, 30), largeBed(b, 300)}
	var totals [2]time.Duration
	for b.Loop() {
		for i, each := range beds {
			totals[i] += each.withoutCopy(func() { each.withMirror(0, "terragrunt", "plan", "--working-dir=unit0") })
		}
	}
	report(b, totals[0], "of-30")
	report(b, totals[1], "of-300")
	b.ReportMetric(totals[1].Seconds()/totals[0].Seconds(), "300/30")
	b.ReportMetric(float64(len(beds[1].glob("*"+copies))), "copies")
	b.ReportMetric(float64(len(beds[1].reg.Requests())), "requests")
}

// The times are those of the CPU, for a command and all that it starts.
func BenchmarkFilterOneUnit(b *testing.B) {
	bed := newRealBed(b, provider.Terraform)
	bed.tag("v1", net("locked"))
	bed.lock(gitPackage, "", net("locked"))
	for i := range 600 {
		bed.unit(fmt.Sprint("unit", i), gitSource)
	}
	shell := bed.withMirror(0, "--env=sh")
	plan := func(start string) time.Duration {
		bed.must(os.RemoveAll(bed.path("unit0/.terragrunt-cache")))
		cmd := exec.Command("sh", "-ec", start+"terragrunt run --all --filter ./unit0 -- plan")
		cmd.Dir, cmd.Env = bed.top, bed.env
		bed.must(cmd.Run())
		return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	var plain, served time.Duration
	for b.Loop() {
		plain += plan("TG_TF_PATH='" + bed.program + "' ")
		served += plan(shell)
	}
	report(b, plain, "plain")
	report(b, served, "served")
	b.ReportMetric(served.Seconds()/plain.Seconds(), "served/plain")
	b.ReportMetric(float64(len(bed.glob("*"+copies))), "copies")
}

// Terragrunt's clone is what its first command takes longer than its second.
func BenchmarkFill(b *testing.B) {
	bed := largeBed(b, 30)
	fill := func() { bed.fill("unit0") }
	plain := func() {
		bed.run(0, bed.terragrunt, "exec", "--tf-path", bed.program, "--working-dir=unit0", "--", "true")
	}
	var filling, current, cloning time.Duration
	for b.Loop() {
		filling += bed.withoutCopy(fill)
		current += timed(fill)
		cloning += bed.withoutCopy(plain)
		cloning -= timed(plain)
	}
	report(b, filling, "fill")
	report(b, current, "current")
	report(b, cloning, "clone")
	b.ReportMetric(cloning.Seconds()/filling.Seconds(), "clone/fill")
	b.ReportMetric(float64(len(bed.reg.Requests()))/float64(b.N), "requests/clone")
}

func BenchmarkPlanStoredStack(b *testing.B) {
	bed := newStoreBed(b)
	bed.stack("live", slices.Repeat([]string{"main"}, 10)...)
	bed.pull(storedCatalog("locked", "", ""))
	plan := func() { bed.locked(0, "cd live; terragrunt stack run plan") }
	plan()
	for b.Loop() {
		plan()
	}
}
