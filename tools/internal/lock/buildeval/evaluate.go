// Package buildeval runs a BUILD file without Bazel, to learn which strings its rules receive and what its globs match.
// It follows the macros and constants of the workspace. Rules, and all symbols of other repositories, are stand-ins that
// record their arguments.
package buildeval

import (
	"errors"
	"os"
	"path"
	"path/filepath"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"
)

// GlobAttribute is the Attribute of a path that a glob has matched.
const GlobAttribute = "glob"

// Use is a string that a rule receives, or a path that a glob matches.
type Use struct {
	Text      string
	Rule      string // name of the rule, if it is known
	Attribute string // empty for a positional argument
	Line      int    // where the statement of the BUILD file begins
}

// Workspace is what an evaluation reads. Paths are relative to Dir, with slashes. The top-level package is "".
type Workspace struct {
	Dir string
	// Locate returns the package and name of a label that is written in a package. ok is false in another repository.
	Locate func(from, label string) (pkg, name string, ok bool)
	// IsIgnored reports whether globs skip a file or directory.
	IsIgnored func(name string) bool

	loaded map[string]starlark.StringDict // by path
	parsed map[string]*syntax.File
}

var dialect = &syntax.FileOptions{Set: true, GlobalReassign: true, TopLevelControl: true}

// maxSteps ends a macro that does not terminate with stand-ins.
const maxSteps = 50_000_000

// Evaluate returns the uses in the BUILD file of a package. A statement that fails does not affect the others, and
// contributes its literal strings, and the literal globs of it and of the macros that it was running.
func (w *Workspace) Evaluate(pkg string, content []byte) ([]Use, error) {
	f, err := dialect.Parse("BUILD", content, 0)
	if err != nil {
		return nil, err
	}
	r := &recorder{pkg: pkg, files: &packageFiles{workspace: w, pkg: pkg}}
	thread, globals := r.newThread(), w.environment(pkg, f)
	for _, statement := range f.Stmts {
		start, _ := statement.Span()
		r.line = int(start.Line)
		chunk := &syntax.File{Options: dialect, Path: f.Path, Stmts: []syntax.Stmt{statement}}
		if err := starlark.ExecREPLChunk(chunk, thread, globals); err != nil {
			r.record("", "", literals(statement))
			for _, unfinished := range append(w.macroFiles(err), statement) {
				r.recordLiteralGlobs(unfinished)
			}
		}
	}
	return r.uses, nil
}

// environment gives a value to every name in a file, and removes its load statements.
func (w *Workspace) environment(pkg string, f *syntax.File) starlark.StringDict {
	names := starlark.StringDict{}
	syntax.Walk(f, func(node syntax.Node) bool {
		if ident, ok := node.(*syntax.Ident); ok {
			names[ident.Name] = predeclared(ident.Name)
		}
		return true
	})
	var others []syntax.Stmt
	for _, statement := range f.Stmts {
		load, ok := statement.(*syntax.LoadStmt)
		if !ok {
			others = append(others, statement)
			continue
		}
		symbols := w.load(pkg, load.ModuleName())
		for i, symbol := range load.From {
			if symbols.Has(symbol.Name) {
				names[load.To[i].Name] = symbols[symbol.Name]
			}
		}
	}
	f.Stmts = others
	return names
}

// load returns the symbols of a .bzl file, as far as it can be evaluated. Bazel reports a file that is really invalid.
func (w *Workspace) load(from, label string) starlark.StringDict {
	pkg, name, ok := w.Locate(from, label)
	if !ok {
		return nil
	}
	name = path.Join(pkg, name)
	if symbols, ok := w.loaded[name]; ok {
		return symbols
	}
	if w.loaded == nil {
		w.loaded = map[string]starlark.StringDict{}
		w.parsed = map[string]*syntax.File{}
	}
	w.loaded[name] = nil // ends a cycle
	content, err := os.ReadFile(w.abs(name))
	if err != nil {
		return nil
	}
	f, err := dialect.Parse(name, content, 0)
	if err != nil {
		return nil
	}
	w.parsed[name] = f
	names := w.environment(pkg, f)
	program, err := starlark.FileProgram(f, names.Has)
	if err != nil {
		return nil
	}
	discarded := &recorder{pkg: pkg, files: &packageFiles{workspace: w, pkg: pkg}}
	w.loaded[name], _ = program.Init(discarded.newThread(), names)
	return w.loaded[name]
}

// macroFiles returns the .bzl files in the call stack of an error.
func (w *Workspace) macroFiles(err error) (files []syntax.Node) {
	if failure, ok := errors.AsType[*starlark.EvalError](err); ok {
		for _, frame := range failure.CallStack {
			if f := w.parsed[frame.Pos.Filename()]; f != nil {
				files = append(files, f)
			}
		}
	}
	return files
}

func (w *Workspace) abs(name string) string { return filepath.Join(w.Dir, filepath.FromSlash(name)) }

// recorder collects the uses of one BUILD file.
type recorder struct {
	pkg   string
	files *packageFiles
	line  int
	uses  []Use
}

const recorderKey = "recorder"

func (r *recorder) newThread() *starlark.Thread {
	thread := &starlark.Thread{Print: func(*starlark.Thread, string) {}}
	thread.SetLocal(recorderKey, r)
	thread.SetMaxExecutionSteps(maxSteps)
	return thread
}

func recorderOf(thread *starlark.Thread) *recorder { return thread.Local(recorderKey).(*recorder) }

func (r *recorder) record(rule, attribute string, texts []string) {
	for _, text := range texts {
		r.uses = append(r.uses, Use{Text: text, Rule: rule, Attribute: attribute, Line: r.line})
	}
}

// recordLiteralGlobs records what the literal patterns of the globs in some code match.
func (r *recorder) recordLiteralGlobs(code syntax.Node) {
	syntax.Walk(code, func(node syntax.Node) bool {
		if call, ok := node.(*syntax.CallExpr); ok && len(call.Args) > 0 && isGlob(call.Fn) {
			r.record("", GlobAttribute, r.files.match(literals(call.Args[0]), nil, false))
		}
		return true
	})
}

func isGlob(function syntax.Expr) bool {
	if member, ok := function.(*syntax.DotExpr); ok {
		function = member.Name
	}
	name, ok := function.(*syntax.Ident)
	return ok && name.Name == "glob"
}

func literals(root syntax.Node) (texts []string) {
	syntax.Walk(root, func(node syntax.Node) bool {
		if literal, ok := node.(*syntax.Literal); ok && literal.Token == syntax.STRING {
			texts = append(texts, literal.Value.(string))
		}
		return true
	})
	return texts
}
