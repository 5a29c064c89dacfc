package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// event is the part of a line of `go test -json` that is used here.
type event struct {
	Action, Package, Test string
	Output                string `json:",omitempty"`
}

// readPassed returns the top-level tests that have passed as a whole in one of the files NAME.json of a directory. The keys are as from
// test.String.
//
// Events do not show that -run has selected only some subtests. So .ci/tests names such tests in NAME.partial, and the files
// *-named.json are ignored, since the user has given tools/test that selection.
func readPassed(dir string) (map[string]bool, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	all := map[string]bool{}
	for _, entry := range entries {
		name, isEvents := strings.CutSuffix(entry.Name(), ".json")
		if !isEvents || strings.Contains(name, "-named") {
			continue
		}
		events, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil {
			return nil, err
		}
		partial, err := os.ReadFile(filepath.Join(dir, name+".partial"))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		maps.Copy(all, passedIn(events, strings.Fields(string(partial)), strings.HasPrefix(name, "short")))
	}
	return all, nil
}

// passedIn returns the tests whose last run has passed, except the partial ones. In a short run, a test with a skipped subtest is partial
// too, because that subtest may be long.
func passedIn(events []byte, partial []string, isShortRun bool) map[string]bool {
	hasPassed, isPartial := map[string]bool{}, map[string]bool{}
	for line := range bytes.Lines(events) {
		var e event
		if json.Unmarshal(line, &e) != nil || e.Test == "" { // a killed run can leave half a line
			continue
		}
		name, _, isSubtest := strings.Cut(e.Test, "/")
		key := test{pkg: e.Package, name: name}.String()
		switch {
		case e.Action == "fail":
			delete(hasPassed, key)
		case e.Action == "skip" && isShortRun:
			isPartial[key] = true
		case e.Action == "pass" && !isSubtest && !isPartial[key] && !slices.Contains(partial, name):
			hasPassed[key] = true
		}
	}
	return hasPassed
}
