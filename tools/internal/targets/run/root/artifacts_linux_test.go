package root

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
)

var artifactMB = flag.Int64("artifact-mb", 32, "size of the artifact in TestArtifactIsHashedOnce")

// bytesRead returns how much this process and its finished children have read.
func (p *project) bytesRead() (count int64) {
	if _, err := fmt.Sscanf(fsutil.Load("/proc/self/io"), "rchar: %d", &count); err != nil {
		p.Skip("the kernel does not count reads")
	}
	return count
}

// A plan hashes an artifact once. It reads one that has changed a second time, to stage it.
func TestArtifactIsHashedOnce(t *testing.T) {
	p := withTerraform(t)
	p.usePackage("small")
	p.Module = "_main" // the tree of this module includes the staged copy
	p.Directories = []string{"_main"}
	p.Values = p.runfile("prod.tfvars.json", `{"zip": "app/fn.zip"}`)
	p.must(os.Rename("live/main.tf", "main.tf"))
	plans := map[string]func(){
		"target": func() { p.ok("plan") },
		"roots": func() {
			p.step(step.Request{Action: step.Locate})
			p.step(step.Request{Action: step.Plan})
		},
	}
	measure := func(plan func()) int64 {
		before := p.bytesRead()
		plan()
		return p.bytesRead() - before
	}
	p.ok("plan")
	size := *artifactMB << 20
	for name, plan := range plans {
		p.runfile(packageFile, "small")
		base := measure(plan)
		file := p.top + "/prod.runfiles/" + p.runfile(packageFile, name)
		p.must(os.Chmod(file, 0o755), os.Truncate(file, size))
		rebuilt := float64(measure(plan)-base) / float64(size)
		unchanged := float64(measure(plan)-base) / float64(size)
		t.Logf("%s: %d MB are read %.2f times if unchanged, and %.2f times if rebuilt", name, *artifactMB, unchanged, rebuilt)
		if unchanged < 0.5 || unchanged > 1.5 || rebuilt > 2.5 {
			t.Errorf("%s: want one read, and a second one for the copy", name)
		}
	}
}

func TestRebuiltPlanIsReplacedAtTerminal(t *testing.T) {
	p := withTerraform(t)
	p.Setenv("CI", "")
	terminal, shown := testtools.OpenTerminal(t, 80)
	defer shown()
	p.terminal = terminal
	p.usePackage("v1")
	p.ok("plan")
	p.runfile(packageFile, "v2")
	p.refusesRebuilt("//app:zip", "apply", "-auto-approve")
	p.write("live/main.tf", "variable zip {}") // the new plan is empty, so nobody has to answer
	p.want(0, "0 added", "apply")
	p.logged()
}
