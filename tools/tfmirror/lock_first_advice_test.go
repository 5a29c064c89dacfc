package main

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// newAdoptingTeam has a commit from before the installation, and the installer's settings.
func newAdoptingTeam(t *testing.T) *team {
	w := newPatternTeam(t)
	setups["installer"](w)
	w.git("commit", "--allow-empty", "-m", "a")
	w.git("tag", "base")
	return w
}

func TestNewSignersShareAWarning(t *testing.T) {
	t.Parallel()
	for providers, warnings := range map[int]int{1: 1, 3: 1, 25: 2} { // one message has no room for 25
		t.Run(fmt.Sprint(providers), func(t *testing.T) {
			w := newAdoptingTeam(t)
			var pairs []string
			for i := range providers {
				pairs = append(pairs, fmt.Sprint("community", i), "~> 1.0")
				w.publish(pairs[2*i], "1.0.0")
			}
			w.root("prod", pairs...)
			w.publish("community0", "2.0.0")
			w.root("dev", "community0", "~> 2.0")
			fingerprint := teamKey().Fingerprint()
			want := map[string]int{"warning:": warnings, fingerprint: providers}
			w.expectMentions(w.lock(0), want)
			w.commit()

			summary := filepath.Join(t.TempDir(), "summary")
			w.expectMentions(w.lock(0, "--check", "--base=refs/tags/base", "--summary="+summary), want)
			w.expectMentions(fsutil.Load(summary), map[string]int{fingerprint: providers})
			var report struct{ Warnings []string }
			w.must(json.Unmarshal([]byte(w.lock(0, "--check", "--base=refs/tags/base", "--json")), &report))
			w.expectMentions(strings.Join(report.Warnings, "\n"), map[string]int{fingerprint: providers})
		})
	}
}

func TestStrayUnitFileOfAModuleIsExcludedAlone(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		text string
		code int
	}{
		"missing directory": {unitOf("../../gone"), 0},
		"syntax error":      {"terraform {", 0},
		"missing module":    {unitOf(registrySource("gonenet", "1.0.0")), codeNetwork},
	} {
		t.Run(name, func(t *testing.T) {
			w := newAdoptingTeam(t)
			w.write("modules/app/main.tf", needs("widget", "~> 1.0"))
			w.write("modules/app/terragrunt.hcl", c.text)
			w.write("live/prod/terragrunt.hcl", unitOf("../../modules//app"))
			w.expectSame("directives", []string{"# tf:exclude modules/app/terragrunt.hcl"}, w.follow(w.lock(c.code)))
			w.expectMentions(w.lock(0), map[string]int{"terragrunt.hcl": 0})
			w.commit()
			w.passesGate()
			w.expectUnit("live/prod", "~> 1.0", "1.0.0")
			w.expectMentions(w.lock(0, "--tree"), map[string]int{"\nmodules/app\n": 1})
		})
	}
}

func TestManyBrokenUnitsAreExcludedInRounds(t *testing.T) {
	w := newAdoptingTeam(t)
	for i := range 8 {
		w.write(fmt.Sprintf("old%d/terragrunt.hcl", i), unitOf("../gone"))
	}
	w.expectMentions(w.lock(0, "--json"), map[string]int{"# tf:exclude": 8})
	first := w.lock(0)
	_, offer, _ := strings.Cut(first, "# tf:exclude")
	w.expectMentions(offer, map[string]int{" more ": 0})
	w.expectSame("directives", 8, len(w.follow(first))+len(w.follow(w.lock(0))))
	w.expectMentions(w.lock(0), map[string]int{"warning": 0})
}

func TestUnknownSourceBesideACommittedLockFile(t *testing.T) {
	w := newAdoptingTeam(t)
	unit := deploys(sharedRepository + `?ref=${get_env("RELEASE")}`)
	w.write("prod/terragrunt.hcl", unit)
	w.write("prod/.terraform.lock.hcl", unitLock("widget", "1.0.0"))
	w.git("add", "prod")
	const byHand = "NAMESPACE/TYPE:CONSTRAINT"
	w.expectMentions(w.lock(0), map[string]int{"prod/terragrunt.hcl:2": 1, "locked already": 1, byHand: 0})
	w.expectMirror("widget/1.0.0")

	w.write("dev/terragrunt.hcl", unit)
	w.expectMentions(w.lock(0), map[string]int{"prod/terragrunt.hcl:2": 1, "dev/terragrunt.hcl:2": 1, "locked already": 1, byHand: 1})
}

func TestRunAfterAFailedFirstLockSaysWhatComesNext(t *testing.T) {
	w := newAdoptingTeam(t)
	w.root("prod", "widget", "~> 1.0")
	w.write("example/main.tf", moduletest.Call("gone", "../gone", ""))
	nextSteps := func(count int) map[string]int { return map[string]int{"Commit ": count, "terraform init": count} }
	failure := w.lock(codeInput)
	w.expectMentions(failure, nextSteps(0))
	w.follow(failure)
	w.expectMentions(w.lock(0), nextSteps(1))
	w.expectMentions(w.lock(0, "--dry-run"), nextSteps(0))
	w.commit()
	w.expectMentions(w.lock(0), nextSteps(0))
	w.passesGate()
}
