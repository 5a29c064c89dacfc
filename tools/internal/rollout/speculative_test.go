package rollout

import (
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

const everyAction = `resource "terraform_data" "changed" { input = "old\n  # terraform_data.fake will be destroyed\n" }
resource "terraform_data" "replaced" { triggers_replace = "old" }
resource "terraform_data" "keyed" { for_each = toset(["old \" will be updated"]) }
resource "terraform_data" "old" {}
resource "terraform_data" "tainted" {}
resource "terraform_data" "requested" {}
output "it" { value = { key = "old" } }
`

// The text of a plan must give the same changes as its JSON.
func TestSpeculativeCounts(t *testing.T) {
	withBoth(t, func(t *testing.T, tool string) {
		dir := t.TempDir()
		run := runIn(t, tool, dir)
		compare := func(configuration string, n int, flags ...string) (text string) {
			t.Helper()
			must(t, os.WriteFile(dir+"/main.tf", []byte(configuration), 0o600))
			text = string(run(append([]string{"plan", "-out=plan"}, flags...)...))
			want, err := readChanges(run("show", "-json", "plan"))
			must(t, err)
			got, ok := readSpeculative(text)
			if diff := cmp.Diff(want, got, cmpopts.IgnoreFields(Change{}, "Attributes")); !ok || diff != "" || len(got) != n {
				t.Fatalf("want %d changes; -JSON +text:\n%s\n%s", n, diff, text)
			}
			return text
		}
		compare(everyAction, 7) // in color
		run("apply", "plan")
		compare(everyAction+`output "only" { value = 1 }`, 1, "-no-color")
		run("taint", "terraform_data.tainted")
		const moved = "moved {\nfrom = terraform_data.old\nto = terraform_data.new\n}"
		text := compare(strings.ReplaceAll(everyAction, "old", "new")+moved, 8, "-no-color", "-replace=terraform_data.requested")
		if changes, ok := readSpeculative(strings.ReplaceAll(text, "will be destroyed", "will go")); ok {
			t.Errorf("an unknown heading gives %v", changes)
		}
	})
}
