package layout

import (
	"slices"
	"strings"
	"testing"
)

// groupMayImport lists, for each group of serve, the others that it may import. tools/internal/serve/doc.go describes them.
var groupMayImport = map[string][]string{
	"start":    {"wrapper", "copies", "checkout", "packages"},
	"wrapper":  {"fastplan", "copies", "checkout", "packages"},
	"fastplan": {"packages"},
	"copies":   {"checkout", "packages"},
	"checkout": {"packages"},
	"packages": {},
}

// belowGroups lists the packages of serve that are in no group. They import none.
var belowGroups = []string{"inuse", "onpath", "printer", "remember"}

func TestGroupsOfServeImportOneWay(t *testing.T) {
	for name, file := range goFiles(t) {
		group, isInServe := areaOf(name, "internal/serve/")
		if !isInServe || group == "doc.go" || strings.HasSuffix(name, "_test.go") {
			continue
		}
		allowed, isGroup := groupMayImport[group]
		if !isGroup && !slices.Contains(belowGroups, group) {
			t.Errorf("tools/%s is in none of the groups of tools/internal/serve/doc.go", name)
		}
		for _, spec := range file.Imports {
			path := strings.Trim(spec.Path.Value, `"`)
			imported, isSibling := areaOf(path, importPrefix+"serve/")
			if isSibling && imported != group && !slices.Contains(allowed, imported) && !slices.Contains(belowGroups, imported) {
				t.Errorf("tools/%s imports %s, but %s may import only %q", name, path, group, slices.Concat(allowed, belowGroups))
			}
		}
	}
}

func TestGroupsOfServeAreDocumented(t *testing.T) {
	files := goFiles(t)
	for group := range groupMayImport {
		if file := files["internal/serve/"+group+"/doc.go"]; file == nil || file.Doc == nil {
			t.Errorf("tools/internal/serve/%s/doc.go has no package comment", group)
		}
	}
}
