package layout

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
)

// Whether a package reads the user's settings depends on all that it imports, so none is exempt.
func TestEveryPackageIsIsolated(t *testing.T) {
	const top = "../.."
	isIsolated := map[string]bool{} // by each directory that has tests
	err := filepath.WalkDir(top, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == top {
			return err
		}
		isIgnoredByGo := entry.Name() == "testdata" || strings.HasPrefix(entry.Name(), ".")
		isOtherModule := name == filepath.Join(top, "tests", "provider")
		if entry.IsDir() && (isIgnoredByGo || isOtherModule) {
			return fs.SkipDir
		}
		if dir := filepath.Dir(name); strings.HasSuffix(name, "_test.go") && !isIsolated[dir] {
			isIsolated[dir] = hasIsolatingMain(t, name)
		}
		return nil
	})
	if err != nil || len(isIsolated) == 0 {
		t.Fatalf("found the tests of %d packages: %v", len(isIsolated), err)
	}
	for dir, ok := range isIsolated {
		if !ok {
			t.Errorf("the tests in %s would use your own settings. Import rules_tf_mirror/tests/harness/isolate in isolate_test.go, and add:\n"+
				"func TestMain(m *testing.M) { isolate.Run(m) }", dir)
		}
	}
}

// hasIsolatingMain reports whether a file has a TestMain, and starts the tests only through isolate.Run.
func hasIsolatingMain(t *testing.T, name string) bool {
	file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	declares, calls := map[string]bool{}, map[string]bool{}
	for node := range ast.Preorder(file) {
		switch node := node.(type) {
		case *ast.FuncDecl:
			declares[node.Name.Name] = true
		case *ast.CallExpr:
			calls[types.ExprString(node)] = true
			calls[types.ExprString(node.Fun)] = true
		}
	}
	return declares["TestMain"] && calls["isolate.Run"] && !calls["m.Run()"]
}
