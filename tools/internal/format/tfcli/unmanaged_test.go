package tfcli

import (
	"fmt"
	"testing"
)

// The layouts are those of Terraform 1.16, whose init ignores -compact-warnings.
func TestWithoutUnmanagedWarning(t *testing.T) {
	const rule = "\x1b[33m│\x1b[0m \x1b[0m"
	for _, layout := range []string{
		"\nWarning: %s\n\nA list:\n - hashicorp/aws\n\nAdvice that ends with\nTF_REATTACH_PROVIDERS set.\n",
		"\x1b[33m╷\x1b[0m\x1b[0m\n" + rule + "\x1b[1m\x1b[33mWarning: \x1b[0m\x1b[0m\x1b[1m%s\x1b[0m\n" + rule + "\n" +
			rule + " - hashicorp/aws\n\x1b[33m╵\x1b[0m\x1b[0m\n",
	} {
		other := fmt.Sprintf(layout, "Deprecated parameter")
		for _, rest := range []string{other, "Initialized.\n"} {
			if got := WithoutUnmanagedWarning(other + fmt.Sprintf(layout, unmanagedSummary) + rest); got != other+rest {
				t.Errorf("got %q, want %q", got, other+rest)
			}
		}
	}
}
