package check

import (
	"encoding/json"
	"encoding/xml"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// testRun is the result of a run block.
type testRun struct {
	File   string `json:"path"`
	Name   string `json:"run"`
	Status string `json:"status"` // pass, fail, error or skip
	output string
}

var (
	fileLine = lazyregexp.New(`^(\S.*\.(?:tf|tofu)test\.(?:hcl|json))\.\.\. `)
	runLine  = lazyregexp.New(`^  run "(.*)"\.\.\. (pass|fail|error|skip)\b`)
)

// parseRuns reads the output of `test`, with or without -json. Only terraform 1.11 and later could write a report itself.
func parseRuns(output string) (runs []*testRun) {
	file, last := "", &testRun{}
	for line := range strings.Lines(output) {
		var event struct {
			Run        testRun `json:"test_run"`
			Diagnostic struct{ Summary, Detail string }
		}
		isJSON := json.Unmarshal([]byte(line), &event) == nil
		if match := runLine.FindStringSubmatch(line); match != nil {
			event.Run = testRun{File: file, Name: match[1], Status: match[2]}
		}
		switch match := fileLine.FindStringSubmatch(line); {
		case event.Run.Status != "":
			last = &event.Run
			runs = append(runs, last)
		case event.Diagnostic.Summary != "":
			last.output += event.Diagnostic.Summary + ": " + event.Diagnostic.Detail + "\n"
		case isJSON:
		case match != nil:
			file, last = match[1], &testRun{}
		default:
			last.output += line
		}
	}
	return runs
}

type junitSuite struct {
	Name     string      `xml:"name,attr"`
	Tests    int         `xml:"tests,attr"`
	Failures int         `xml:"failures,attr"`
	Skipped  int         `xml:"skipped,attr"`
	Cases    []junitCase `xml:"testcase"`
}

type junitCase struct {
	Name    string  `xml:"name,attr"`
	Class   string  `xml:"classname,attr"`
	Failure *string `xml:"failure"`
	Skipped *string `xml:"skipped"`
}

// writeJUnit writes a suite for each file and a case for each run. A failure outside of all runs is a case of its own.
func writeJUnit(path string, runs []*testRun, failed bool, output string) error {
	hasFailed := func(run *testRun) bool { return run.Status != "pass" && run.Status != "skip" }
	if failed && !slices.ContainsFunc(runs, hasFailed) {
		runs = append(runs, &testRun{File: "test", Name: "setup and teardown", Status: "error", output: output})
	}
	var report struct {
		XMLName xml.Name      `xml:"testsuites"`
		Suites  []*junitSuite `xml:"testsuite"`
	}
	suite := &junitSuite{}
	for i, run := range runs {
		if i == 0 || suite.Name != run.File {
			suite = &junitSuite{Name: run.File}
			report.Suites = append(report.Suites, suite)
		}
		c := junitCase{Name: run.Name, Class: run.File}
		if hasFailed(run) {
			c.Failure = &run.output
			suite.Failures++
		} else if run.Status == "skip" {
			c.Skipped = new(string)
			suite.Skipped++
		}
		suite.Cases = append(suite.Cases, c)
		suite.Tests++
	}
	text, err := xml.MarshalIndent(report, "", "  ")
	if err != nil {
		return err
	}
	return fsutil.Write(path, slices.Concat([]byte(xml.Header), text, []byte("\n")), 0o644)
}
