package resolution

import (
	"cmp"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// LocalModule is the Kind of a Node for a call by path.
const LocalModule fact.Subject = "local"

// Tree is what one directory, root or unit uses, nested as it is called.
type Tree struct {
	Root string  `json:"root"`
	Uses []*Node `json:"uses"`
}

// Node is one requirement with its locked version. Facts have no lines, so inside a remote module the file and the line are those of the
// workspace's call.
type Node struct {
	Kind    fact.Subject `json:"kind"`
	Call    string       `json:"call,omitempty"` // such as module.net; empty inside a remote module
	Source  string       `json:"source"`         // as in a Dependency, or the directory of a local module
	Version string       `json:"version"`
	Rule    Rule         `json:"rule,omitempty"`
	Line
	Uses   []*Node `json:"uses,omitempty"`
	SameAs string  `json:"same_as,omitempty"` // the address of another call of this local module, which has the Uses

	Directory string `json:"directory,omitempty"` // of a remote template in its repository. Call is "template" or "stack"
}

// Walk calls visit for each node, with the remote module that has the requirement. That is nil for one in the workspace's own files.
func (t Tree) Walk(visit func(n, within *Node)) {
	var walk func(nodes []*Node, within *Node)
	walk = func(nodes []*Node, within *Node) {
		for _, n := range nodes {
			visit(n, within)
			if n.Kind == fact.OfModule {
				walk(n.Uses, n)
			} else {
				walk(n.Uses, within)
			}
		}
	}
	walk(t.Uses, nil)
}

// Usage is one locked version of a source, and why it is locked.
type Usage struct {
	Source     string   `json:"source"`
	Version    string   `json:"version"`
	Roots      []string `json:"roots"`
	KeptFor    []string `json:"kept_for"` // the roots whose states may still need it
	RequiredBy []Reason `json:"required_by"`

	Constraining []string `json:"-"` // the Roots that have a constraint on it, also through their modules
}

// Reason is a constraint, with the remote module that has it if the workspace only calls that module.
type Reason struct {
	Line
	Module        string `json:"module,omitempty"`
	ModuleVersion string `json:"module_version,omitempty"`
}

// Why returns the usages of the sources that match, oldest version first, and never nil.
func Why(trees []Tree, matches func(source string) bool) []*Usage {
	usages := []*Usage{}
	for _, t := range trees {
		t.Walk(func(n, within *Node) {
			if n.Kind == LocalModule || !matches(n.Source) {
				return
			}
			i := slices.IndexFunc(usages, func(u *Usage) bool { return u.Source == n.Source && u.Version == n.Version })
			if i < 0 {
				i = len(usages)
				usages = append(usages, &Usage{Source: n.Source, Version: n.Version, Roots: []string{}, KeptFor: []string{}, RequiredBy: []Reason{}})
			}
			usages[i].add(t.Root, n, within)
		})
	}
	slices.SortFunc(usages, func(a, b *Usage) int {
		return cmp.Or(cmp.Compare(a.Source, b.Source), provider.CompareVersions(a.Version, b.Version))
	})
	return usages
}

func (u *Usage) add(root string, n, within *Node) {
	if n.Rule == ForState {
		u.KeptFor = xslices.AppendNew(u.KeptFor, root)
		return
	}
	reason := Reason{Line: n.Line}
	if within != nil {
		reason.Module = within.Source
		reason.ModuleVersion = within.Version
	}
	u.Roots = xslices.AppendNew(u.Roots, root)
	u.RequiredBy = xslices.AppendNew(u.RequiredBy, reason)
	if n.Constraint != "" {
		u.Constraining = xslices.AppendNew(u.Constraining, root)
	}
}
