package check

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
)

var (
	errNoRuns       = errors.New("no test was run")
	errSkippedTests = errors.New("test files would be skipped")
)

// test runs `terraform test`, and reports its runs to Bazel.
func (s *session) test(ctx context.Context) (int, error) {
	if err := s.checkTestsPackage(); err != nil {
		return 0, err
	}
	if s.Stage == "" {
		fmt.Fprintf(s.Stdout, "%s has no test files.\n", s.Label)
		return 0, nil
	}
	args := append([]string{"test", "-no-color"}, s.arguments...)
	if filter := os.Getenv("TESTBRIDGE_TEST_ONLY"); filter != "" { // --test_filter
		args = append(args, "-filter="+filter)
	}
	out, code, err := s.runStaged(ctx, args)
	runs := parseRuns(string(out))
	if report := os.Getenv("XML_OUTPUT_FILE"); report != "" && len(runs) > 0 {
		err = errors.Join(err, writeJUnit(report, runs, code != 0 || err != nil, string(out)))
	}
	if err == nil && code == 0 && len(runs) == 0 { // both tools succeed then
		err = fmt.Errorf("%w. Each *.tftest.hcl file needs a run block, and terraform must be 1.6 or later", errNoRuns)
	}
	return code, err
}

// checkTestsPackage fails if the module's tests directory has test files that the target lacks. If that directory is a
// package of its own no glob sees them, so this looks beside a source file in the checkout.
func (s *session) checkTestsPackage() error {
	var entries []os.DirEntry
	for _, name := range s.Anchors { // some may be links to other directories
		anchor, err := s.target.Runfile(name)
		if err == nil {
			anchor, err = filepath.EvalSymlinks(anchor)
		}
		if err != nil {
			return err
		}
		if entries, err = os.ReadDir(filepath.Join(filepath.Dir(anchor), "tests")); err == nil {
			break
		}
	}
	var skipped []string
	for _, entry := range entries {
		name := "tests/" + entry.Name()
		if filekind.IsTest(entry.Name(), provider.Tool(s.Tool)) && !slices.Contains(s.Files, path.Join(s.Module, name)) {
			skipped = append(skipped, name)
		}
	}
	if len(skipped) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s.\nThe BUILD file in tests/ hides them from %s. Delete it, or add the files to srcs through a filegroup, "+
		`or set skip = ["test"]`, errSkippedTests, strings.Join(skipped, ", "), s.Label)
}
