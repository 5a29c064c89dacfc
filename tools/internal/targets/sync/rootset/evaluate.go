package rootset

import (
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
)

// fileLabels returns the labels that an attribute of a root lists literally.
func (r *Root) fileLabels(t *buildtree.Tree, attribute string) (labels []string) {
	if _, tail := buildtree.SplitSum(r.Attribute(t, attribute)); tail != nil {
		for _, e := range tail.List {
			if text, ok := e.(*build.StringExpr); ok {
				labels = append(labels, text.Value)
			}
		}
	}
	return labels
}

// Describe returns a root as it is going to be written.
func (r *Root) Describe(t *buildtree.Tree) deployment.Deployment {
	return r.describeWith(t, func(name string) build.Expr { return r.Attribute(t, name) }, r.mark(t))
}

func (r *Root) describeWith(t *buildtree.Tree, attribute func(name string) build.Expr, mark environment.Mark) deployment.Deployment {
	d := deployment.Written{Label: r.Label(), Attribute: attribute, Split: r.pkg.SplitLabel, IsFile: t.HasFile, Mark: mark}.Describe()
	d.Module = ""
	if r.Module.IsValid() {
		d.Module = r.Module.Path
	}
	return d
}

// Evaluator finds the states of roots.
type Evaluator struct {
	tree        *buildtree.Tree
	Deployments *deployment.Evaluator
	findings    *buildtree.Findings
}

// setModule makes the configuration of a module known.
func (e Evaluator) setModule(d *buildtree.Directory) {
	e.Deployments.SetModule(d.Path, d.Read.Deployment, d.Files)
}

// Evaluate returns the state of a root, and the states that it reads. Both are unknown unless its module is valid.
func (e Evaluator) Evaluate(r *Root) *deployment.Evaluated {
	if r.evaluated == nil {
		r.evaluated = e.Deployments.Evaluate(r.Describe(e.tree))
		for _, file := range r.evaluated.Unreadable {
			if err := e.Deployments.ExceededLimit(file); err != nil {
				e.findings.Problem("%s: %v", file, err)
			} else if e.tree.HasFile(file) {
				e.findings.Warn("%s cannot be parsed, so sync does not know the states that it leads to", file)
			}
		}
	}
	return r.evaluated
}

// DefaultState returns the state that a root without attributes would have.
func (e Evaluator) DefaultState(d *Dir) stateaddr.State {
	return e.Evaluate(&Root{pkg: d, Module: d}).State
}

// NamesWorkspace reports whether a hosted backend has one workspace, whatever is selected.
func NamesWorkspace(state stateaddr.State) bool {
	return tfcli.Backend{Type: state.Type}.IsHosted() && state.Address.IsKnown()
}
