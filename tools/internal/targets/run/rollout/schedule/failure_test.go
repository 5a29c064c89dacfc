package schedule

import (
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
)

// Each of these errors has the value of a variable in the log: in its summary, its detail or its source line.
func TestFailureNoteHasCauseButNoValue(t *testing.T) {
	const secret = "hunter2"
	withBoth(t, func(t *testing.T, tool string) {
		for _, c := range []struct{ configuration, cause string }{
			{`resource "terraform_data" "it" {
  count = 2
  lifecycle {
    precondition {
      condition     = var.token == ""
      error_message = "Rejected.\nError: Cycle ${var.token}\nError: ${var.token}"
    }
  }
}`, ": Resource precondition failed"},
			{`output "it" { value = tonumber(var.token) }`, ": Invalid function argument"},
			{"locals {\n  hunter2 = local.b\n  b = local.hunter2\n}", ": Cycle"},
			{`data "terraform_remote_state" "it" { backend = var.token }`, ""},
		} {
			dir := t.TempDir()
			must(t, os.WriteFile(dir+"/main.tf", []byte("variable \"token\" {}\n"+c.configuration), 0o600))
			log, err := command(t, tool, dir, "plan", "-no-color", "-var=token="+secret).CombinedOutput()
			if err == nil || !strings.Contains(string(log), secret) {
				t.Fatalf("want an error with the value, got %v:\n%s", err, log)
			}
			if got, want := failureNote(step.Plan, err, string(log)), "plan failed"+c.cause+"; see the log"; got != want {
				t.Errorf("got %q, want %q for:\n%s", got, want, log)
			}
		}
	})
}
