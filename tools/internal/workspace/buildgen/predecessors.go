package buildgen

import (
	"context"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"github.com/bazelbuild/bazel-gazelle/rule"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/git"
)

// findPredecessors gives each new environment of a module the root that it continues, and whose pins it takes: one of
// the same environment, or else a renamed one, or else the default root. Stale roots and deleted ones qualify.
func (f environmentFinder) findPredecessors(d *directory) {
	added := map[string]*root{}
	for _, r := range d.roots {
		if r.rule == nil && r.environment != nil {
			added[r.name] = r
		}
	}
	if len(added) == 0 {
		return
	}
	var defaultRoot *root
	former := map[string]*root{}
	for _, r := range slices.Concat(f.deletedRoots(d), d.roots) {
		switch {
		case r.rule == nil, r.module != d:
		case environment.HasDefaultName(r.name):
			defaultRoot = r
		case r.isFormer:
			former[r.name] = r
		}
	}
	for _, r := range added {
		r.predecessor = defaultRoot
	}
	for _, pair := range []func(former, added map[string]*root) pin.Renames{pairByEnvironment, pairByName, pairByName} {
		for old, now := range pair(former, added) {
			added[now].predecessor = former[old]
			delete(former, old)
			delete(added, now)
		}
	}
}

// pairByEnvironment pairs roots that have one name, or else the tag of one environment.
func pairByEnvironment(former, added map[string]*root) pin.Renames {
	pairs := pin.Renames{}
	for name, r := range added {
		if former[name] != nil {
			pairs[name] = name
			continue
		}
		var tagged []string
		for old, other := range former {
			if added[old] == nil && slices.Contains(attrStrings(other.rule, "tags"), r.environment.Name) {
				tagged = append(tagged, old)
			}
		}
		if len(tagged) == 1 && (pairs[tagged[0]] == "" || name < pairs[tagged[0]]) {
			pairs[tagged[0]] = name
		}
	}
	return pairs
}

// pairByName pairs the roots with the most similar names. A second call pairs two that are left.
func pairByName(former, added map[string]*root) pin.Renames {
	return pin.FindRenames(slices.Collect(maps.Keys(former)), slices.Collect(maps.Keys(added)))
}

// deletedRoots returns the roots of a module that its BUILD file had in the last commit, and has no more.
func (f environmentFinder) deletedRoots(d *directory) (roots []*root) {
	if len(d.rules) == 0 { // the module is new
		return nil
	}
	file, err := rule.LoadData(d.file.Path, d.pkg(), f.committed()[d])
	if err != nil {
		return nil
	}
	before := &directory{path: d.path, config: d.config, file: file}
	for _, r := range before.rulesOf(rootKind) {
		if module, _ := f.tree.lookUp(d, r.AttrString("module")); module == d && !d.hasTarget(r.Name()) {
			roots = append(roots, &root{pkg: d, name: r.Name(), rule: r, module: d, isFormer: true})
		}
	}
	return roots
}

// readCommitted returns the BUILD files of the modules in the last commit, or nothing if there is none.
func readCommitted(ctx context.Context, t *tree, modules []*directory) map[*directory][]byte {
	repo, moduleFile, _ := git.Find(t.abs("MODULE.bazel"))
	if repo == nil {
		return nil
	}
	tree, err := repo.Offline().Tree(ctx, "HEAD")
	if err != nil {
		return nil
	}
	byName := map[string]*directory{}
	for _, d := range modules {
		if d.file != nil {
			byName[path.Join(path.Dir(moduleFile), d.path, filepath.Base(d.file.Path))] = d
		}
	}
	files, _ := repo.Offline().Files(ctx, tree, slices.Collect(maps.Keys(byName))) // a partial clone may lack them
	texts := map[*directory][]byte{}
	for name, text := range files {
		texts[byName[name]] = text
	}
	return texts
}
