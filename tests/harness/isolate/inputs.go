package isolate

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
)

// trimInputs shortens the list of what the tests have read. To store or reuse a result, go test resolves every path in that list, which
// takes minutes for the millions of lines that tests with temporary repositories leave.
func trimInputs() {
	list := flag.Lookup("test.testlogfile")
	if list == nil {
		return
	}
	file := list.Value.String()
	text, err := os.ReadFile(file)
	if err != nil { // the result is not to be cached
		return
	}
	if os.WriteFile(file, []byte(lastingInputs(string(text), os.TempDir())), 0o600) != nil {
		_ = os.Remove(file) // with a partial list, go test would miss edits
	}
}

// lastingInputs returns lines such as "open PATH" without repeats, and without the files of deleted temporary directories. The checkout
// itself may be below tempDir.
func lastingInputs(text, tempDir string) string {
	realTempDir, err := filepath.EvalSymlinks(tempDir)
	if err != nil {
		return text
	}
	entries, err := os.ReadDir(tempDir)
	if err != nil {
		return text
	}
	remains := map[string]bool{}
	for _, entry := range entries {
		remains[entry.Name()] = true
	}
	isDeleted := func(dir, path string) bool {
		rest, isBelow := strings.CutPrefix(path, strings.TrimSuffix(dir, "/")+"/")
		top, _, _ := strings.Cut(rest, "/")
		return isBelow && !remains[top]
	}
	var kept strings.Builder
	seen := map[string]bool{}
	for line := range strings.Lines(text) {
		operation, path, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if operation == "chdir" {
			clear(seen) // a relative path now means another file
		} else if seen[line] || isDeleted(tempDir, path) || isDeleted(realTempDir, path) {
			continue
		}
		seen[line] = true
		kept.WriteString(line)
	}
	return kept.String()
}
