package buildgen

import (
	"cmp"
	"context"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/rule"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/textfile"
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
	continues := func(now string, old *root) {
		added[now].predecessor = old
		delete(former, old.name)
		delete(added, now)
	}
	for old, now := range pairByEnvironment(former, added) {
		continues(now, former[old])
	}
	for now, r := range added {
		if renamed, isRenamed := f.past().predecessor(r, f.tree); isRenamed {
			name := deployment.Name(renamed.Label)
			continues(now, cmp.Or(former[name], &root{pkg: d, name: name, rule: renamed.rule, module: d, isFormer: true}))
		}
	}
	for range 2 { // the second round pairs two that are left
		for old, now := range pin.FindRenames(slices.Collect(maps.Keys(former)), slices.Collect(maps.Keys(added))) {
			if !f.areUnrelated(former[old], added[now]) {
				continues(now, former[old])
			}
		}
	}
}

// areUnrelated reports whether a new environment has nothing in common with one whose files are gone: neither the name, nor the content
// of the files apart from that name. Without files to compare, the directive alone has changed, and that is how one is renamed.
func (f environmentFinder) areUnrelated(old, now *root) bool {
	p := f.past()
	committed := p.roots[deployment.Label(p.moves.Former(old.pkg.path), old.name)]
	if committed == nil || len(committed.values) == 0 {
		return false
	}
	hasSameValues := func(name, text string) bool {
		content, _ := textfile.Read(f.tree.abs(name)) // an unreadable file is no evidence
		return significant(content) == strings.ReplaceAll(text, old.name, now.name)
	}
	files := slices.Concat(now.environment.VarFiles, now.environment.BackendFiles)
	return !pin.NamesResemble(old.name, now.name) && !slices.EqualFunc(files, committed.values, hasSameValues)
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
