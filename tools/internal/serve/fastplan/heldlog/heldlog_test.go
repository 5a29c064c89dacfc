package heldlog

import (
	"io"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// attempt writes a text to a log, and returns what has been passed on while the command ran, and what has been held.
func attempt(t *testing.T, result *lazyregexp.Regexp, earlier, text string) (log *Log, passed, held string) {
	terminal, out := io.Pipe()
	log = Hold(out, result, earlier)
	if _, err := io.WriteString(log, text); err != nil {
		t.Fatal(err)
	}
	seen := make([]byte, 200)
	n, _ := terminal.Read(seen)
	return log, string(seen[:n]), log.Finish()
}

func TestPromptIsPassedOnAndDiagnosticIsHeld(t *testing.T) {
	const prompt = "Open this URL:\nhttps://sso.example\n"
	for _, diagnostic := range []string{"", "\nError: no schema\n", "\x1b[31m╷\x1b[0m\n│ Error: no schema\n"} {
		if _, passed, held := attempt(t, tfcli.FirstDiagnostic, "", prompt+diagnostic); passed != prompt || held != diagnostic {
			t.Errorf("passed on %q and held %q, want %q and %q", passed, held, prompt, diagnostic)
		}
	}
}

func TestPromptWithoutNewline(t *testing.T) {
	const prompt = "Enter a value: "
	if _, passed, held := attempt(t, tfcli.FirstResult, "", prompt); passed != prompt || held != "" {
		t.Errorf("passed on %q and held %q", passed, held)
	}
}

func TestSecondAttemptRepeatsNoProgress(t *testing.T) {
	const first, second = "a.a: Refreshing state... [id=No changes.]\n", "b.b: Refreshing state...\n"
	plans := []string{"\nNo changes. Your\n", "\n\x1b[0m\x1b[1m\x1b[32mNo changes.\n", "\nOpenTofu used the selected providers\n"}
	for _, plan := range plans {
		log, passed, held := attempt(t, tfcli.FirstResult, "", first+plan)
		if passed != first || held != plan {
			t.Errorf("the first attempt passed on %q and held %q", passed, held)
		}
		if _, passed, held := attempt(t, tfcli.FirstResult, log.Passed(), second+first+plan); passed != second || held != plan {
			t.Errorf("the second attempt passed on %q and held %q", passed, held)
		}
	}
}
