package schedule

import "testing"

func TestStateInLog(t *testing.T) {
	const indented, compact = "{\n  \"version\": 4,\n  \"lineage\": \"a\"\n}", `{"version":4,"lineage":"a"}`
	for printed, want := range map[string]string{indented: indented, compact: compact, indented[:20]: ""} {
		if got := printedState("{\"other\": 1}\n" + printed + "\n\nError: Failed to save state\n{}"); string(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
