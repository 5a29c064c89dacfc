package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// test is a top-level test.
type test struct{ pkg, dir, name string }

func (t test) String() string { return t.pkg + " " + t.name }

// listTests returns the tests of the groups that have not passed, in the order in which they should start. A package that several groups
// name belongs to the first. The position of a test depends only on its name and the order, so an order can be repeated in another commit.
func listTests(ctx context.Context, groups []string, order string, hasPassed map[string]bool) (queue []test, _ error) {
	rank := func(t test) []byte { return new(sha256.Sum256([]byte(order + " " + t.String())))[:] }
	for _, group := range groups {
		tests, err := testsOf(ctx, strings.Split(group, ","))
		if err != nil {
			return nil, err
		}
		tests = slices.DeleteFunc(tests, func(t test) bool { return hasPassed[t.String()] || slices.Contains(queue, t) })
		slices.SortFunc(tests, func(a, b test) int { return bytes.Compare(rank(a), rank(b)) })
		queue = append(queue, tests...)
	}
	return queue, nil
}

var testName = regexp.MustCompile(`^(Test|Fuzz)($|\P{Ll})`)

// testsOf reads the names from the sources. Asking the test binaries would link even those for which no time is left.
func testsOf(ctx context.Context, patterns []string) (tests []test, _ error) {
	cmd := exec.CommandContext(ctx, "go", append([]string{"list", "-json=ImportPath,Dir,TestGoFiles,XTestGoFiles"}, patterns...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list %s: %w", strings.Join(patterns, " "), err)
	}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p struct {
			ImportPath, Dir           string
			TestGoFiles, XTestGoFiles []string
		}
		if err := decoder.Decode(&p); err != nil {
			return nil, err
		}
		for _, name := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				return nil, err
			}
			for _, declaration := range file.Decls {
				if f, ok := declaration.(*ast.FuncDecl); ok && f.Recv == nil && f.Name.Name != "TestMain" && testName.MatchString(f.Name.Name) {
					tests = append(tests, test{p.ImportPath, p.Dir, f.Name.Name})
				}
			}
		}
	}
	return tests, nil
}
