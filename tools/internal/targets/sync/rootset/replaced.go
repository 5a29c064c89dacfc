package rootset

import (
	"context"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// remover finds the default roots that environments replace, and that can go without a loss. The result is then what sync would have
// written, had the directive been there from the start.
type remover struct {
	tree      *buildtree.Tree
	states    Evaluator
	packages  packageLister
	head      lastCommit
	hasCommit func() bool // true if that cannot be found out
}

func (m remover) find(roots []*Root) map[*Root]bool {
	removable := map[*Root]bool{}
	for _, r := range roots {
		if !r.standsBesideEnvironments() || !r.Module.IsValid() || !r.pkg.IsWritable {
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
	maps.DeleteFunc(removable, func(r *Root, _ bool) bool { return mentioned[r.Label()] })
	return removable
}

func (m remover) isUncommitted(r *Root) bool {
	rules := m.head.rules()
	if rules == nil {
		return !m.hasCommit()
	}
	// One that has moved is committed under another label.
	hasItsState := func(e inventory.Entry) bool { return e.HasAddress(m.states.Evaluate(r).State.Outline()) }
	return rules.Find(r.Label()) == nil && !slices.ContainsFunc(rules.Roots, hasItsState)
}

// mayHaveCommit is false only for a Git repository without any commit. Another system may have the history of a workspace outside Git.
func mayHaveCommit(ctx context.Context, t *buildtree.Tree) bool {
	repo, _, _ := git.Find(t.Abs("MODULE.bazel"))
	if repo == nil {
		return true
	}
	commit, err := repo.Offline().Line(ctx, "rev-list", "--all", "--max-count=1")
	return err != nil || commit != ""
}

// isUnedited reports whether a root's rule has nothing but what sync writes.
func isUnedited(r *Root) bool {
	isWrittenBySync := func(attribute string) bool {
		value := r.Rule.Attr(attribute)
		switch attribute {
		case "name", "module":
			return true
		case "providers", "remote_modules", builtAttribute: // passesOnPins compares them
			return build.Strings(value) != nil
		case "after":
			l, ok := value.(*build.ListExpr)
			return ok && !slices.ContainsFunc(l.List, func(e build.Expr) bool { return !isInferred(e) })
		case "visibility":
			return slices.Equal(build.Strings(value), buildtree.WorkspaceVisibility)
		case "version":
			return len(r.Module.ModuleRules) > 0 && buildtree.Plain(value) == r.Module.ModuleRules[0].AttrString(attribute)
		case "plan_checks":
			return r.pkg.AreDirected(buildtree.RootKind, build.Strings(value))
		}
		return false
	}
	isEdited := slices.ContainsFunc(r.Rule.AttrKeys(), func(attribute string) bool { return !isWrittenBySync(attribute) })
	return !isEdited && len(r.Rule.Args()) == 0 && !hasComments(r)
}

// hasComments reports whether a root has a comment of the user's. A directive directly above it is not about the rule.
func hasComments(r *Root) bool {
	call, ok := r.pkg.File.File.Stmt[r.Rule.Index()].(*build.CallExpr)
	if !ok {
		return true
	}
	comments := slices.DeleteFunc(slices.Clone(call.Before), func(c build.Comment) bool {
		return buildtree.DirectiveComment.MatchString(c.Token)
	})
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
func (m remover) mayHaveState(r *Root) bool {
	if _, err := os.Stat(m.tree.Abs(deployment.BackendRecord(r.Label()))); !os.IsNotExist(err) {
		return true
	}
	isTaken := map[string]bool{}
	for _, other := range r.pkg.roots {
		if other.Environment != nil {
			isTaken[m.states.Evaluate(other).State.Address.Location] = true
		}
	}
	files := m.states.Deployments.StateFiles([]*deployment.Evaluated{m.states.Evaluate(r)})
	return slices.ContainsFunc(files, func(f deployment.StateFile) bool {
		return !isTaken[f.Path] && fsutil.Exists(fsutil.Absolute(m.tree.Top, f.Path))
	})
}

// passesOnPins reports whether each environment of a root's module is going to list all that the root lists now.
func (m remover) passesOnPins(r *Root) bool {
	for _, text := range buildtree.AttrStrings(r.Rule, builtAttribute) {
		if !m.packages.requiresBuilt(r.Module, r.pkg.Absolute(text)) {
			return false
		}
	}
	heirs := slices.DeleteFunc(slices.Clone(r.pkg.roots), func(other *Root) bool { return other.Environment == nil })
	return len(heirs) > 0 && !slices.ContainsFunc(heirs, func(heir *Root) bool {
		if heir.Consumer == nil || !heir.Consumer.IsValid() {
			return true
		}
		written := rule.NewRule(buildtree.RootKind, heir.name)
		m.packages.setPackages(written, heir.Rule, heir.Module, heir.Consumer, m.packages.retained(heir))
		return !listsAll(written, r.Rule, "providers") || !listsAll(written, r.Rule, "remote_modules")
	})
}

func listsAll(r, old *rule.Rule, attribute string) bool {
	listed := buildtree.AttrStrings(r, attribute)
	return !slices.ContainsFunc(buildtree.AttrStrings(old, attribute), func(entry string) bool { return !slices.Contains(listed, entry) })
}

var absoluteLabel = lazyregexp.New(`//[^\s"':]*:[\w.+@-]+`)

// mentionedLabels returns the labels in BUILD and .bzl files, except for the entries of after that sync is going to replace.
func mentionedLabels(t *buildtree.Tree, roots []*Root) map[string]bool {
	isIgnored := map[build.Expr]bool{}
	for _, r := range roots {
		for _, e := range buildtree.Elements(r.Rule, "after") {
			isIgnored[e] = isInferred(e) && r.orderMode() == writeOrder
		}
		if r.Rule != nil {
			isIgnored[r.Rule.Attr("name")] = true
		}
	}
	mentioned := map[string]bool{}
	for _, d := range t.All {
		if d.File != nil {
			build.Walk(d.File.File, func(e build.Expr, _ []build.Expr) {
				if text, ok := e.(*build.StringExpr); ok && !isIgnored[e] {
					target, _, _ := strings.Cut(text.Value, "#") // as in tfvars_from
					mentioned[fullLabel(d, target)] = true
					for _, found := range absoluteLabel.FindAllString(text.Value, -1) {
						mentioned[found] = true
					}
				}
			})
		}
		for _, name := range d.Files {
			if path.Ext(name) == ".bzl" || path.Join(d.Path, name) == d.BrokenFile {
				text, _ := os.ReadFile(t.Abs(path.Join(d.Path, name))) // Bazel could not load it either
				for _, found := range absoluteLabel.FindAllString(string(text), -1) {
					mentioned[found] = true
				}
			}
		}
	}
	return mentioned
}

// removable returns the roots that Settle is going to delete, as far as the pins that are chosen by now allow.
func (s *Set) removable() map[*Root]bool {
	return remover{tree: s.tree, states: s.States, packages: s.packages, head: s.head, hasCommit: s.hasCommit}.find(s.All)
}

// removeReplaced takes the removable roots out of the set.
func (s *Set) removeReplaced() {
	isRemoved := s.removable()
	for r := range isRemoved {
		r.pkg.roots = slices.DeleteFunc(r.pkg.roots, func(other *Root) bool { return other == r })
		r.pkg.removedRoots = append(r.pkg.removedRoots, r.Rule)
		s.removed = append(s.removed, r.Label())
	}
	s.All = slices.DeleteFunc(s.All, func(r *Root) bool { return isRemoved[r] })
	if left := statesLeftBehind(isRemoved, s.All, s.States); len(left) > 0 {
		s.findings.Warn("environments replace a default root, and none has its state: %s. If plain Terraform has deployed into that state, "+
			"give it to an environment before you apply", s.findings.List(left))
	}
}

// statesLeftBehind describes the known remote states of removed roots that no root of their module takes over. Sync cannot see
// whether they exist.
func statesLeftBehind(removed map[*Root]bool, others []*Root, e Evaluator) (left []string) {
	for r := range removed {
		address := e.Evaluate(r).State.Address
		hasIt := func(other *Root) bool {
			return other.Module == r.Module && e.Evaluate(other).State.Address.Same(address)
		}
		if address.IsKnown() && address.Backend != "local" && !slices.ContainsFunc(others, hasIt) {
			left = append(left, address.String()+" of "+r.Label())
		}
	}
	return left
}

// findReplaced marks and returns the default roots that stand beside generated environments.
func findReplaced(roots []*Root, findings *buildtree.Findings) (labels []string) {
	for _, r := range roots {
		if r.standsBesideEnvironments() {
			r.isReplaced = true
			labels = append(labels, r.Label())
			findings.Warn("%s", environment.Replaced(r.Label()))
		}
	}
	return labels
}
