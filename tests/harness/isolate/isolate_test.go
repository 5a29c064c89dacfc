package isolate_test

import (
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
)

func TestMain(m *testing.M) { isolate.Run(m) }

func TestProxyStaysOnlyOnline(t *testing.T) {
	for online, want := range map[string]bool{"": false, "1": true} {
		t.Setenv("ONLINE", online)
		if got := isolate.Keeps("https_proxy"); got != want {
			t.Errorf("with ONLINE=%s, Keeps = %t", online, got)
		}
	}
}
