package terragrunt

import (
	"maps"
	"path/filepath"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Outcome is what the configuration of a unit evaluates to. Comparing two shows whether an edit reaches the unit.
type Outcome struct {
	Source [2]string // and version

	values []cty.Value // of all arguments. An unknown one is followed by the values that it is made of
	files  []string    // that were evaluated; absolute, without links
	stack  string      // the directory of the outermost stack file that generates the unit, or ""
}

// Equal reports whether a unit gets the same arguments in both.
func (o Outcome) Equal(other Outcome) bool {
	return slices.EqualFunc(o.values, other.values, cty.Value.RawEquals)
}

// Outcomes evaluates the unit in an absolute directory. withEdit evaluates it again as if a file had another text, and writes nothing.
func (e *Evaluator) Outcomes(dir string) (now Outcome, withEdit func(file string, text []byte) Outcome) {
	dir = fsutil.RealPath(dir)
	now = e.outcome(dir)
	return now, func(file string, text []byte) Outcome {
		if !slices.Contains(now.files, file) {
			return now
		}
		parsed, _ := hclfile.ParseText(string(text), file)
		if parsed == nil {
			return Outcome{}
		}
		edited := *e
		edited.parsed, edited.copies, edited.isTemplate = maps.Clone(e.parsed), maps.Clone(e.copies), maps.Clone(e.isTemplate)
		edited.parsed[file] = flatten("", blockKey{}, parsed.Body)
		if now.stack != "" { // its values may have changed
			edited.FindRemote = e.findKnownRemote
			edited.Stack(now.stack)
		}
		return edited.outcome(dir)
	}
}

// findKnownRemote is a FindRemote that keeps the template which a directory has.
func (e *Evaluator) findKnownRemote(r *Remote) error {
	known := e.copies[r.Dir].remote
	if known == nil {
		return errUnrecorded
	}
	r.Package, r.Subdir, r.Template = known.Package, known.Subdir, known.Template
	return nil
}

func (e *Evaluator) outcome(dir string) (o Outcome) {
	var all []field
	u, s, err := e.unit(filepath.Join(anywhere, fsutil.Relative(e.top, dir)))
	if err == nil {
		o.Source, all = [2]string{u.Source.Text, u.Version.Text}, s.arguments()
	} else {
		all = append(all, e.copies[dir].valuesField) // its template may use any of them
	}
	var runs []*run
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if source := e.copies[dir].sourceField; source.scope != nil {
			all, runs, o.stack = append(all, source), append(runs, source.scope.run), e.onDisk(source.scope.unitDir)
		}
	}
	seen := map[hcl.Expression]bool{}
	for _, f := range all {
		o.values = f.appendValues(o.values, seen)
	}
	if err == nil {
		runs = append(runs, s.run)
	}
	for _, r := range runs {
		for _, opened := range r.opened {
			o.files = append(o.files, e.realPath(e.original(e.onDisk(opened.file))))
		}
	}
	return o
}

// arguments returns a unit's source and version, and the other attributes of all its layers, since a merge may keep parts of each.
func (s *scope) arguments() []field {
	merged, _ := s.merged()
	all := []field{merged[terraformKey]["source"], merged[terraformKey]["version"]}
	for _, layer := range s.layers() {
		if layer.scope == nil || !layer.isMerged {
			continue
		}
		for _, b := range layer.scope.blocks {
			for _, name := range slices.Sorted(maps.Keys(b.attributes)) {
				if isSource := b.blockKey == terraformKey && (name == "source" || name == "version"); !isSource && b.kind != "locals" {
					all = append(all, field{scope: layer.scope, expr: b.attributes[name].Expr})
				}
			}
		}
	}
	return all
}

// appendValues appends the value of a field. If that is not known in full, as with "${get_env("BASE")}?ref=${local.ref}", it also appends
// the largest known expressions in it, and in the definitions of its unknown references.
func (f field) appendValues(all []cty.Value, seen map[hcl.Expression]bool) []cty.Value {
	value := f.evaluate().value
	if all = append(all, value); value.IsWhollyKnown() || f.expr == nil || seen[f.expr] {
		return all
	}
	seen[f.expr] = true
	var known hcl.Range
	hclfile.VisitExpression(f.expr, func(node hclsyntax.Node) {
		expr, isExpression := node.(hclsyntax.Expression)
		if !isExpression || known.Start.Byte <= expr.Range().Start.Byte && expr.Range().End.Byte <= known.End.Byte {
			return
		}
		part := field{scope: f.scope, expr: expr}
		if value := part.evaluate().value; value.IsWhollyKnown() {
			all, known = append(all, value), expr.Range()
		} else if _, isReference := expr.(*hclsyntax.ScopeTraversalExpr); isReference {
			all = part.definition().appendValues(append(all, value), seen)
		}
	})
	return all
}
