package main

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// Every Bazel action and test pays for what the helper does before main. Allocations measure that independently of the machine's load.
func TestStartUpAllocations(t *testing.T) {
	t.Parallel()
	const packageLimit, totalLimit = 768 << 10, 5 << 20
	cmd := exec.CommandContext(t.Context(), testtools.Helper(t), "--help")
	cmd.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	total := 0
	for _, match := range regexp.MustCompile(`(?m)^init (\S+) .* (\d+) bytes`).FindAllStringSubmatch(string(out), -1) {
		size, _ := strconv.Atoi(match[2])
		if size > packageLimit {
			t.Errorf("%s allocates %d bytes at start-up, want at most %d: use sync.OnceValue", match[1], size, packageLimit)
		}
		total += size
	}
	if total == 0 || total > totalLimit {
		t.Errorf("all packages allocate %d bytes at start-up, want between 1 and %d", total, totalLimit)
	}
}
