package printer_test

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/serve/printer"
)

func TestSeverityDecidesStreamAndPrefix(t *testing.T) {
	for least, want := range map[printer.Severity][2]string{
		printer.Progress: {"- 0\n", "tfmirror: 1\ntfmirror: warning: 2\ntfmirror: 3\ntfmirror: 4\n5\n"},
		printer.Error:    {"", "tfmirror: 3\ntfmirror: 4\n5\n"},
	} {
		var stdout, stderr strings.Builder
		p := printer.Printer{Stdout: &stdout, Stderr: &stderr, Least: least}
		for severity := range printer.Requested + 1 {
			p.Print(severity, "%d", severity)
		}
		if got := [2]string{stdout.String(), stderr.String()}; got != want {
			t.Errorf("from severity %d, the streams have %q, want %q", least, got, want)
		}
	}
}
