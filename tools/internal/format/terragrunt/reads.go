package terragrunt

import (
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"

	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Reads are the files on which a unit or a stack depends. Its paths are absolute, and need not exist.
type Reads struct {
	Files     []string // that are read or looked for. Of a directory, only its existence counts
	Patterns  []string // of fileset and mark_glob_as_read
	Mentioned []string // files and directories that are passed on, as in an input or a hook's command
	Guesses   []Guess  // for the paths that cannot be computed
	Missing   []string // files that a function needs, and that no checkout has
	Variables []string // the names that get_env asks for

	HasUnknownConfiguration bool // a file that cannot be told may be a part of its configuration
}

// Add adds the files of another evaluation.
func (r *Reads) Add(other Reads) {
	r.Files, r.Patterns = slices.Concat(r.Files, other.Files), slices.Concat(r.Patterns, other.Patterns)
	r.Mentioned, r.Guesses = slices.Concat(r.Mentioned, other.Mentioned), slices.Concat(r.Guesses, other.Guesses)
	r.Missing, r.Variables = slices.Concat(r.Missing, other.Missing), slices.Concat(r.Variables, other.Variables)
	r.HasUnknownConfiguration = r.HasUnknownConfiguration || other.HasUnknownConfiguration
}

// noteIn has the evaluator note what it reads, if it traces. With nil, it notes nothing. Call the result to end that.
func (e *Evaluator) noteIn(reads *Reads) (restore func()) {
	former := e.reads
	if e.IsTracing {
		e.reads = reads
	}
	return func() { e.reads = former }
}

// noteFile notes a lookup, whether or not it succeeds: a new env.hcl nearer to a unit replaces the one that it has found.
func (e *Evaluator) noteFile(path string) {
	if e.reads != nil {
		e.reads.Files = append(e.reads.Files, e.original(e.onDisk(path)))
	}
}

// takesPath matches the functions whose first argument names a file, a directory or a pattern.
var takesPath = lazyregexp.New(`^(file\w*|templatefile|sops_decrypt_file|read_(tfvars_file|terragrunt_config)|mark_(glob_)?as_read|` +
	`find_in_parent_folders)$`)

// traced returns a function that notes the files of each call in an expression, also if the function is not implemented or an argument is
// unknown.
func (s *scope) traced(expr hcl.Expression, call *hclsyntax.FunctionCallExpr, f function.Function) function.Function {
	name := call.Name
	if s.reads != nil && name == "get_env" && len(call.Args) > 0 {
		if variable, isLiteral := hclfile.Literal(call.Args[0]); isLiteral {
			s.reads.Variables = xslices.AppendNew(s.reads.Variables, variable)
		}
	}
	if s.reads == nil || !takesPath.MatchString(name) && name != "run_cmd" {
		return f
	}
	return function.New(&function.Spec{
		VarParam: &function.Parameter{Type: cty.DynamicPseudoType, AllowNull: true, AllowUnknown: true, AllowDynamicType: true},
		Type:     function.StaticReturnType(cty.DynamicPseudoType),
		Impl: func(args []cty.Value, _ cty.Type) (cty.Value, error) {
			s.noteCall(expr, name, args)
			return f.Call(args)
		},
	})
}

func (s *scope) noteCall(expr hcl.Expression, name string, args []cty.Value) {
	if name == "run_cmd" {
		for _, text := range textsIn(cty.TupleVal(args)) {
			s.reads.Mentioned = append(s.reads.Mentioned, s.candidates(text)...)
		}
		return
	}
	if name != "fileset" {
		args = args[:min(1, len(args))]
	}
	if !cty.TupleVal(args).IsWhollyKnown() {
		for _, call := range hclfile.FunctionCalls(expr) { // the function does not know which of these has called it
			if call.Name == name {
				s.noteUnknown(call)
			}
		}
		return
	}
	s.notePath(name, filepath.Join(textsIn(cty.TupleVal(args))...))
}

// notePath notes the argument of a function that takes a path.
func (s *scope) notePath(name, argument string) {
	files := s.candidates(argument)
	switch name {
	case "find_in_parent_folders", "read_terragrunt_config": // locate notes each file
	case "fileset", "mark_glob_as_read":
		s.reads.Patterns = append(s.reads.Patterns, files...)
	case "mark_as_read":
		s.reads.Mentioned = append(s.reads.Mentioned, files...)
	default:
		s.reads.Files = append(s.reads.Files, files...)
		if name != "fileexists" && s.env == unknownEnv && !slices.ContainsFunc(files, s.mayExist) {
			s.reads.Missing = append(s.reads.Missing, files...)
		}
	}
	if name == "templatefile" && slices.ContainsFunc(files, s.callsFileFunction) {
		s.reads.Guesses = append(s.reads.Guesses, s.anyFile())
	}
}

func (s *scope) mayExist(file string) bool {
	_, err := s.locate(file)
	return !errors.Is(err, fs.ErrNotExist)
}

func (s *scope) callsFileFunction(template string) bool {
	real, err := s.locate(template)
	return err == nil && fileref.CallsFileFunction(fsutil.Load(real))
}

// candidates returns what a path may mean. Some functions start from the file that calls them, and others from the unit.
func (s *scope) candidates(name string) []string {
	ofFile, ofUnit := resolve(filepath.Dir(s.file), name), resolve(s.dir, name)
	return slices.Compact([]string{s.original(s.onDisk(ofFile)), s.original(s.onDisk(ofUnit))})
}

// noteSkippedLoops notes the calls that were never made, because they are in a loop over an unknown collection.
func (s *scope) noteSkippedLoops(expr hcl.Expression, context *hcl.EvalContext) {
	hclfile.VisitExpression(expr, func(node hclsyntax.Node) {
		loop, isLoop := node.(*hclsyntax.ForExpr)
		if !isLoop {
			return
		}
		calls := xslices.Filter(hclfile.FunctionCalls(loop), func(c *hclsyntax.FunctionCallExpr) bool { return takesPath.MatchString(c.Name) })
		if len(calls) == 0 {
			return
		}
		if collection, _ := s.budget.Evaluate(loop.CollExpr, context); !collection.IsKnown() {
			for _, call := range calls {
				s.noteUnknown(call)
			}
		}
	})
}

// textsIn returns the strings in a value. Of an unknown string, it returns the directory with which that is known to begin.
func textsIn(value cty.Value) (texts []string) {
	for _, part := range cty.DeepValues(value) {
		switch {
		case part.Type() != cty.String || part.IsNull():
		case part.IsKnown():
			texts = append(texts, part.AsString())
		case strings.Contains(part.Range().StringPrefix(), "/"):
			texts = append(texts, path.Dir(part.Range().StringPrefix()))
		}
	}
	return texts
}
