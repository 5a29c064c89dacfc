package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// listed is a package as `go list` prints it. The import path of one that is compiled for the tests of p ends with " [p.test]".
type listed struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string
	DepOnly         bool
}

// list returns the packages in a directory, their tests and their dependencies, each after those that it imports.
func list(dir, goos, goarch string) (packages []listed, err error) {
	cmd := exec.Command("go", "list", "-deps", "-test", "-json=ImportPath,Dir,GoFiles,ImportMap,DepOnly", "./...")
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "GOOS="+goos, "GOARCH="+goarch, "CGO_ENABLED=0")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p listed
		if err := decoder.Decode(&p); err != nil {
			return nil, err
		}
		if isGenerated := strings.HasSuffix(p.ImportPath, ".test"); !isGenerated && p.ImportPath != "unsafe" {
			packages = append(packages, p)
		}
	}
	return packages, nil
}

// check returns the sorted type errors of the packages in a directory.
func check(dir, platform string) (problems []string, err error) {
	goos, goarch, _ := strings.Cut(platform, "/")
	packages, err := list(dir, goos, goarch)
	if err != nil {
		return nil, err
	}
	positions := token.NewFileSet()
	checked := map[string]*types.Package{"unsafe": types.Unsafe}
	for _, p := range packages {
		files, err := parse(positions, p)
		if err != nil {
			return nil, err
		}
		config := types.Config{
			IgnoreFuncBodies: p.DepOnly,
			Importer:         importer{checked, p.ImportMap},
			Sizes:            types.SizesFor("gc", goarch),
			Error:            func(err error) { problems = append(problems, err.Error()) },
		}
		path, _, _ := strings.Cut(p.ImportPath, " ")
		checked[p.ImportPath], _ = config.Check(path, positions, files, nil) // config.Error has got the errors
	}
	slices.Sort(problems)
	return slices.Compact(problems), nil // a package is checked with and without its tests
}

func parse(positions *token.FileSet, p listed) (files []*ast.File, err error) {
	for _, name := range p.GoFiles {
		file, err := parser.ParseFile(positions, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return files, nil
}

type importer struct {
	checked   map[string]*types.Package
	importMap map[string]string
}

func (i importer) Import(path string) (*types.Package, error) {
	if p := i.checked[cmp.Or(i.importMap[path], path)]; p != nil {
		return p, nil
	}
	return nil, fmt.Errorf("go list has not listed %s", path)
}
