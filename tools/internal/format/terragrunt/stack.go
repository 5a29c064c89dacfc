package terragrunt

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// StackDir is where Terragrunt generates the units of a stack file by default.
const StackDir = ".terragrunt-stack"

const maxStackBlocks = 10_000 // of one stack file with its nested stacks

// Stack is what a stack file generates, also through nested stacks. Its paths are absolute.
type Stack struct {
	Units   []StackUnit
	Nested  []string // the templates of nested stacks
	Unread  []Value  // the blocks that cannot be followed. Unknown is a sentence
	Invalid error    // as in Unit

	blocks int
}

// StackUnit is a directory that Terragrunt generates as a copy of another.
type StackUnit struct{ Dir, Template string }

// Stack evaluates the stack file in an absolute directory. It writes nothing, but from then on PortableUnit sees the generated units.
func (e *Evaluator) Stack(dir string) (stack Stack) {
	dir = fsutil.RealPath(dir)
	stack.addFile(e, filepath.Join(anywhere, fsutil.Relative(e.top, dir)), []string{dir})
	return stack
}

// addFile adds the blocks of the stack file in dir. way has the directories of the stack files that lead there, with its own.
func (stack *Stack) addFile(e *Evaluator, dir string, way []string) {
	file := filepath.Join(dir, config.StackFile)
	r := &run{Evaluator: e, unitDir: dir, isTracked: e.isTrackedFile(file), configs: map[string]result{}}
	s, err := r.open(file)
	if err != nil {
		stack.Invalid = cmp.Or(stack.Invalid, err)
		return
	}
	blocks := s.blocks
	for _, i := range s.includes {
		if i.scope == nil {
			stack.skip(i.path.text(), "an include depends on "+i.path.failure)
		} else {
			blocks = slices.Concat(blocks, i.scope.blocks)
		}
	}
	for _, b := range blocks {
		if b.parent == "" && (b.kind == "unit" || b.kind == "stack") {
			stack.addBlock(s, b, way)
		}
	}
	stack.Invalid = cmp.Or(stack.Invalid, r.invalid)
}

func (stack *Stack) addBlock(s *scope, b block, way []string) {
	if stack.blocks++; stack.blocks > maxStackBlocks {
		stack.Invalid = fmt.Errorf("%s: more than %d units and stacks", fsutil.Relative(s.top, way[0]), maxStackBlocks)
		return
	}
	f := s.fieldsOf(b)
	copied, reason := s.resolveBlock(b.kind, f)
	if b.kind == "stack" && slices.Contains(way, copied.Template) {
		reason = "contains itself"
	}
	if reason != "" {
		top := Value{File: filepath.Join(way[len(way)-1], config.StackFile), Line: 1}
		stack.skip(cmp.Or(f["source"].text(), top), fmt.Sprintf("%s %q %s", b.kind, b.label, reason))
		return
	}
	dir := s.onDisk(copied.Dir)
	s.copies[dir] = templateCopy{template: copied.Template, values: f["values"].evaluate(), isTracked: s.isTracked}
	s.isTemplate[copied.Template] = true
	if b.kind == "unit" {
		stack.Units = append(stack.Units, StackUnit{Dir: dir, Template: copied.Template})
		return
	}
	stack.Nested = append(stack.Nested, copied.Template)
	stack.addFile(s.Evaluator, copied.Dir, append(slices.Clip(way), copied.Template))
}

func (stack *Stack) skip(at Value, reason string) {
	stack.Unread = append(stack.Unread, Value{Unknown: reason, File: at.File, Line: at.Line})
}

// resolveBlock returns what a unit or stack block copies, or else the end of a sentence about the block.
func (s *scope) resolveBlock(kind string, f fields) (_ StackUnit, reason string) {
	source, path, isBeside := f["source"].text(), f["path"].text(), f["no_dot_terragrunt_stack"].text()
	switch cause := cmp.Or(source.Unknown, path.Unknown, isBeside.Unknown); {
	case cause != "":
		return StackUnit{}, "depends on " + cause
	case remoteSource.MatchString(source.Text):
		return StackUnit{}, "has a remote source, which Terragrunt downloads at every generation"
	case source.Text == "", !filepath.IsLocal(path.Text):
		return StackUnit{}, "needs a source, and a path below its directory"
	}
	template, err := s.locate(resolve(s.dir, source.Text))
	if err != nil {
		return StackUnit{}, "depends on " + err.Error()
	}
	file := filepath.Join(template, config.StackFile)
	if kind == "unit" {
		file = s.unitFile(template)
	}
	if _, err := s.locateToRead(file); err != nil {
		return StackUnit{}, "depends on " + err.Error()
	}
	if isBeside.Text == "true" {
		return StackUnit{filepath.Join(s.dir, path.Text), template}, ""
	}
	return StackUnit{filepath.Join(s.dir, StackDir, path.Text), template}, ""
}
