package buildgen

import (
	"context"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/label"
	"github.com/bazelbuild/bazel-gazelle/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/model/deployment"
	"rules_tf_mirror/tools/internal/model/inventory"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// remover finds the default roots that environments replace, and that can go without a loss. The result is then what sync would have
// written, had the directive been there from the start.
type remover struct {
	tree      *tree
	states    evaluator
	packages  packageLister
	head      lastCommit
	hasCommit func() bool // true if that cannot be found out
}

func (m remover) find(roots []*root) map[*root]bool {
	removable := map[*root]bool{}
	for _, r := range roots {
		if !r.standsBesideEnvironments() || !r.module.isValid() || !r.pkg.writable {
			continue
		}
		isGenerated := m.isUncommitted(r) && isUnedited(r)
		if isGenerated && !m.mayHaveState(r) && m.passesOnPins(r) {
			removable[r] = true
		}
	}
	if len(removable) == 0 {
		return nil
	}
	mentioned := mentionedLabels(m.tree, roots)
	maps.DeleteFunc(removable, func(r *root, _ bool) bool { return mentioned[r.label()] })
	return removable
}

func (m remover) isUncommitted(r *root) bool {
	rules := m.head.rules()
	if rules == nil {
		return !m.hasCommit()
	}
	// One that has moved is committed under another label.
	hasItsState := func(e inventory.Entry) bool { return e.HasAddress(m.states.evaluate(r).State.Outline()) }
	return rules.Find(r.label()) == nil && !slices.ContainsFunc(rules.Roots, hasItsState)
}

// mayHaveCommit is false only for a Git repository without any commit. Another system may have the history of a workspace outside Git.
func mayHaveCommit(ctx context.Context, t *tree) bool {
	repo, _, _ := git.Find(t.abs("MODULE.bazel"))
	if repo == nil {
		return true
	}
	commit, err := repo.Offline().Line(ctx, "rev-list", "--all", "--max-count=1")
	return err != nil || commit != ""
}

// isUnedited reports whether a root's rule has nothing but what sync writes.
func isUnedited(r *root) bool {
	isWrittenBySync := func(attribute string) bool {
		value := r.rule.Attr(attribute)
		switch attribute {
		case "name", "module":
			return true
		case "providers", "remote_modules", builtAttribute: // passesOnPins compares them
			return build.Strings(value) != nil
		case "after":
			l, ok := value.(*build.ListExpr)
			return ok && !slices.ContainsFunc(l.List, func(e build.Expr) bool { return !isInferred(e) })
		case "visibility":
			return slices.Equal(build.Strings(value), workspaceVisibility)
		case "plan_checks":
			return areDirected(r.pkg, rootKind, build.Strings(value))
		}
		return false
	}
	isEdited := slices.ContainsFunc(r.rule.AttrKeys(), func(attribute string) bool { return !isWrittenBySync(attribute) })
	return !isEdited && len(r.rule.Args()) == 0 && !hasComments(r)
}

// areDirected reports whether directives give all of some checks to the rules of a kind.
func areDirected(d *directory, kind string, checks []string) bool {
	for directive, labels := range checksOf(d.config) {
		if directive.kind != kind {
			continue
		}
		return checks != nil && !slices.ContainsFunc(checks, func(text string) bool {
			return !slices.ContainsFunc(labels, func(l label.Label) bool { return l.String() == d.absolute(text) })
		})
	}
	return false
}

// hasComments reports whether a root has a comment of the user's. A directive directly above it is not about the rule.
func hasComments(r *root) bool {
	call, ok := r.pkg.file.File.Stmt[r.rule.Index()].(*build.CallExpr)
	if !ok {
		return true
	}
	comments := slices.DeleteFunc(slices.Clone(call.Before), func(c build.Comment) bool { return directiveComment.MatchString(c.Token) })
	comments = slices.Concat(comments, call.Suffix, call.End.Before)
	for _, argument := range call.List {
		build.Walk(argument, func(e build.Expr, _ []build.Expr) {
			comments = slices.Concat(comments, e.Comment().Before, e.Comment().Suffix)
			if l, ok := e.(*build.ListExpr); ok {
				comments = append(comments, l.End.Before...)
			}
		})
	}
	return slices.ContainsFunc(comments, func(c build.Comment) bool { return strings.TrimSpace(c.Token) != inferredComment })
}

// mayHaveState reports whether a root has been initialized in this checkout, or has a local state that no environment takes over.
func (m remover) mayHaveState(r *root) bool {
	if _, err := os.Stat(m.tree.abs(deployment.BackendRecord(r.label()))); !os.IsNotExist(err) {
		return true
	}
	isTaken := map[string]bool{}
	for _, other := range r.pkg.roots {
		if other.environment != nil {
			isTaken[m.states.evaluate(other).State.Address.Location] = true
		}
	}
	files := m.states.deployments.StateFiles([]*deployment.Evaluated{m.states.evaluate(r)})
	return slices.ContainsFunc(files, func(f deployment.StateFile) bool {
		return !isTaken[f.Path] && fsutil.Exists(fsutil.Absolute(m.tree.top, f.Path))
	})
}

// passesOnPins reports whether each environment of a root's module is going to list all that the root lists now.
func (m remover) passesOnPins(r *root) bool {
	for _, text := range attrStrings(r.rule, builtAttribute) {
		if !m.packages.requiresBuilt(r.module, r.pkg.absolute(text)) {
			return false
		}
	}
	heirs := slices.DeleteFunc(slices.Clone(r.pkg.roots), func(other *root) bool { return other.environment == nil })
	return len(heirs) > 0 && !slices.ContainsFunc(heirs, func(heir *root) bool {
		if heir.target == nil || !heir.target.IsValid() {
			return true
		}
		written := rule.NewRule(rootKind, heir.name)
		m.packages.setPackages(written, heir.rule, heir.module, heir.target, m.packages.retained(heir))
		return !listsAll(written, r.rule, "providers") || !listsAll(written, r.rule, "remote_modules")
	})
}

func (p packageLister) requiresBuilt(d *directory, target string) bool {
	for address := range d.read.Built {
		if p.built.labels[address].String() == target {
			return true
		}
	}
	return false
}

func listsAll(r, old *rule.Rule, attribute string) bool {
	listed := attrStrings(r, attribute)
	return !slices.ContainsFunc(attrStrings(old, attribute), func(entry string) bool { return !slices.Contains(listed, entry) })
}

var absoluteLabel = regexp.MustCompile(`//[^\s"':]*:[\w.+@-]+`)

// mentionedLabels returns the labels in BUILD and .bzl files, except for the entries of after that sync is going to replace.
func mentionedLabels(t *tree, roots []*root) map[string]bool {
	isIgnored := map[build.Expr]bool{}
	for _, r := range roots {
		for _, e := range elements(r.rule, "after") {
			isIgnored[e] = isInferred(e) && r.orderMode() == writeOrder
		}
		if r.rule != nil {
			isIgnored[r.rule.Attr("name")] = true
		}
	}
	mentioned := map[string]bool{}
	for _, d := range t.all {
		if d.file != nil {
			build.Walk(d.file.File, func(e build.Expr, _ []build.Expr) {
				if text, ok := e.(*build.StringExpr); ok && !isIgnored[e] {
					target, _, _ := strings.Cut(text.Value, "#") // as in tfvars_from
					mentioned[d.fullLabel(target)] = true
					for _, found := range absoluteLabel.FindAllString(text.Value, -1) {
						mentioned[found] = true
					}
				}
			})
		}
		for _, name := range d.files {
			if path.Ext(name) == ".bzl" || path.Join(d.path, name) == d.broken {
				text, _ := os.ReadFile(t.abs(path.Join(d.path, name))) // Bazel could not load it either
				for _, found := range absoluteLabel.FindAllString(string(text), -1) {
					mentioned[found] = true
				}
			}
		}
	}
	return mentioned
}

// removable returns the roots that Generate is going to delete, as far as the pins that are chosen by now allow.
func (w *Workspace) removable() map[*root]bool {
	return remover{tree: w.tree, states: w.states, packages: w.packages, head: w.head, hasCommit: w.hasCommit}.find(w.roots)
}

// removeReplaced takes the removable roots out of the workspace, and reports the other replaced ones.
func (w *Workspace) removeReplaced() {
	isRemoved := w.removable()
	for r := range isRemoved {
		r.pkg.roots = slices.DeleteFunc(r.pkg.roots, func(other *root) bool { return other == r })
		r.pkg.removedRoots = append(r.pkg.removedRoots, r.rule)
		w.Removed = append(w.Removed, r.label())
	}
	w.roots = slices.DeleteFunc(w.roots, func(r *root) bool { return isRemoved[r] })
	w.Replaced = findReplaced(w.roots, &w.Findings)
	if left := statesLeftBehind(isRemoved, w.roots, w.states); len(left) > 0 {
		w.warn("environments replace a default root, and none has its state: %s. If plain Terraform has deployed into that state, "+
			"give it to an environment before you apply", w.list(left))
	}
}

// statesLeftBehind describes the known remote states of removed roots that no root of their module takes over. Sync cannot see
// whether they exist.
func statesLeftBehind(removed map[*root]bool, others []*root, e evaluator) (left []string) {
	for r := range removed {
		address := e.evaluate(r).State.Address
		hasIt := func(other *root) bool {
			return other.module == r.module && e.evaluate(other).State.Address.Same(address)
		}
		if address.IsKnown() && address.Backend != "local" && !slices.ContainsFunc(others, hasIt) {
			left = append(left, address.String()+" of "+r.label())
		}
	}
	return left
}

// deleteRule deletes a rule of the directory's BUILD file. The directives and other comments that adjoin it stay.
func (d *directory) deleteRule(r *rule.Rule) {
	statements := d.file.File.Stmt
	if i := r.Index(); i > 0 {
		own, previous := statements[i].Comment(), statements[i-1].Comment()
		previous.After = slices.Concat(previous.After, own.Before, own.After)
	}
	r.Delete()
}
