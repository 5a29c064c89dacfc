package buildgen

import (
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/model/deployment"
	"rules_tf_mirror/tools/internal/model/environment"
)

// fileLabels returns the labels in an attribute of a root, and whether these are all.
func (r *root) fileLabels(t *tree, attribute string) (labels []string, isComplete bool) {
	head, tail := splitSum(r.attribute(t, attribute))
	if tail == nil {
		return nil, head == nil
	}
	for _, e := range tail.List {
		if text, ok := e.(*build.StringExpr); ok {
			labels = append(labels, text.Value)
		}
	}
	return labels, head == nil && len(labels) == len(tail.List)
}

// describe returns a root as it is going to be written.
func (r *root) describe(t *tree) deployment.Deployment {
	return r.describeWith(t, func(name string) build.Expr { return r.attribute(t, name) }, r.mark(t))
}

func (r *root) describeWith(t *tree, attribute func(name string) build.Expr, mark environment.Mark) deployment.Deployment {
	d := deployment.Written{Label: r.label(), Attribute: attribute, Split: r.pkg.splitLabel, IsFile: t.hasFile, Mark: mark}.Describe()
	d.Module = ""
	if r.module.isValid() {
		d.Module = r.module.path
	}
	return d
}

// evaluator finds the states of roots.
type evaluator struct {
	tree        *tree
	deployments *deployment.Evaluator
	findings    *Findings
}

// evaluate returns the state of a root, and the states that it reads. Both are unknown unless its module is valid.
func (e evaluator) evaluate(r *root) *deployment.Evaluated {
	if r.evaluated == nil {
		r.evaluated = e.deployments.Evaluate(r.describe(e.tree))
		for _, file := range r.evaluated.Unreadable {
			if err := e.deployments.ExceededLimit(file); err != nil {
				e.findings.problem("%s: %v", file, err)
			} else if e.tree.hasFile(file) {
				e.findings.warn("%s cannot be parsed, so sync does not know the states that it leads to", file)
			}
		}
	}
	return r.evaluated
}

// defaultState returns the state that a root without attributes would have.
func (e evaluator) defaultState(d *directory) deployment.State {
	return e.evaluate(&root{pkg: d, module: d}).State
}
