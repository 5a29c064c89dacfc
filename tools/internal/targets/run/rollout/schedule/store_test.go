package schedule

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

const emptyPlanJSON = `{"format_version": "1.2"}`

func sumOf(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

func TestSavedPlans(t *testing.T) {
	dir, archive := filepath.Join(t.TempDir(), "plans"), filepath.Join(t.TempDir(), sumOf("zip"))
	must(t, os.WriteFile(archive, []byte("zip"), 0o600))
	for _, modified := range []string{planPath(dir, "//live:tf", planSuffix), archivePath(dir, sumOf("zip"))} {
		plan := step.Response{
			Changes: true, Plan: []byte("plan"), JSON: []byte(emptyPlanJSON), Archives: map[string]string{"fn.zip": archive},
			Record: savedplan.Description{
				Outcome: savedplan.Changes, Flags: savedplan.Flags{{Name: "var", Digest: "1"}},
				Upstream: savedplan.Upstream{Outputs: "1", Kept: map[string]string{"kubeconfig": sumOf("text")}},
			},
		}
		must(t, Reserve(dir, false), planned(t, plan).Save(dir))
		saved, err := Open(dir)
		must(t, err)
		r := planned(t, step.Response{})
		must(t, r.Restore(saved))
		plan.Archives["fn.zip"] = archivePath(dir, sumOf("zip"))
		if diff := cmp.Diff(plan, r.Roots[0].plan); diff != "" {
			t.Errorf("-saved +restored:\n%s", diff)
		}
		must(t, os.WriteFile(modified, []byte("another"), 0o600))
		if err := r.Restore(saved); !errors.Is(err, errModified) {
			t.Errorf("%s was replaced: got %v", modified, err)
		}
		must(t, Reserve(dir, true))
		if left, _ := os.ReadDir(dir); len(left) != 1 {
			t.Errorf("want only .gitignore, got %v", left)
		}
	}
}

// The manifest is that of format generation 3.
func TestPlansOfEarlierRelease(t *testing.T) {
	for _, outdated := range []bool{false, true} {
		dir := t.TempDir()
		manifest := fmt.Sprintf(`{"schema":1,"roots":{"//live:tf":{"status":"planned","upstream":"","sha256":%q,"outdated":%t}},"deleted":[]}`,
			sumOf("plan"+emptyPlanJSON), outdated)
		for name, text := range map[string]string{"manifest.json": manifest, "live@tf.tfplan": "plan", "live@tf.tfplan.json": emptyPlanJSON} {
			must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		}
		saved, err := Open(dir)
		must(t, err)
		r := planned(t, step.Response{})
		must(t, r.Restore(saved))
		if isStale := savedplan.Check(r.Roots[0].plan.Record, savedplan.Description{}) != savedplan.None; isStale != outdated {
			t.Errorf("outdated: %t, stale: %t", outdated, isStale)
		}
	}
}
