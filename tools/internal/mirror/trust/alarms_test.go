package trust

import (
	"regexp"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
)

// Every alarm is complete, has a reason of its own, and is short enough to be read.
func TestAlarms(t *testing.T) {
	t.Parallel()
	seen, name := map[Reason]bool{}, regexp.MustCompile(`^[a-z0-9_]+$`)
	sentence := regexp.MustCompile(`^[^|\n]+([.:]|%s)$`)
	for _, a := range alarms {
		if seen[a.Reason] || !name.MatchString(string(a.Reason)) || len(a.Says) > 80 {
			t.Errorf("%s: %q", a.Reason, a.Says)
		}
		for _, text := range []string{a.Says, a.Found, a.Do} {
			if !sentence.MatchString(text) {
				t.Errorf("%s: %q is no sentence", a.Reason, text)
			}
		}
		if a.Kind != "" && a.Kind != fact.Canceled && !a.Kind.Refused() {
			t.Errorf("%s: kind %s is none of a refusal", a.Reason, a.Kind)
		}
		if a.Lifted != "" && prices[a.Lifted] == "" {
			t.Errorf("%s does not say what the exception %q gives up", a.Reason, a.Lifted)
		}
		seen[a.Reason] = true
	}
}
