package rootset

import (
	"cmp"
	"slices"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// packageLister decides on the providers, remote modules and built providers that rules list.
type packageLister struct {
	tree  *buildtree.Tree
	tool  provider.Tool
	prune bool
	built buildtree.BuiltProviders

	dropsCopied bool // a new root with a rule has no state, so it is pruned

	versions pin.Versions // set by Adopt
}

// isStatic reports whether the files in the checkout tell all providers and remote modules of a module.
func isStatic(t *buildtree.Tree, d *buildtree.Directory) bool {
	return len(d.Read.Warnings) == 0 &&
		!slices.ContainsFunc(d.Read.Unknown, func(c config.Call) bool { return c.Source == "" }) &&
		!slices.ContainsFunc(d.Read.Local, func(c config.Call) bool { return t.Dirs[c.Dir] != nil && t.Dirs[c.Dir].IsCustom })
}

// setPackages sets providers and remote_modules of the rule of a consumer of the module in d. old is the existing rule or nil.
func (p packageLister) setPackages(r, old *rule.Rule, d *Dir, consumer *pin.Consumer, retained []string) {
	previous := buildtree.AttrStrings(old, "providers")
	providers, modules := append(p.providers(consumer, previous), retained...), []string{}
	if !isStatic(p.tree, d.Directory) && (old == nil || old.Attr("providers") == nil) {
		if old != nil && old.Attr("remote_modules") != nil {
			r.SetAttr("remote_modules", buildtree.List{Values: old.AttrStrings("remote_modules"), Explicit: true})
		}
		return // the target gets the whole mirror
	}
	for _, call := range consumer.Config.Calls {
		if call.Found != nil {
			modules = append(modules, pin.Short(call.Found.Package, p.tool))
		}
	}
	if consumer.Config.HasUnresolved() || !isStatic(p.tree, d.Directory) { // what could not be read may need the previous entries
		modules = append(modules, p.unreplaced(consumer, buildtree.AttrStrings(old, "remote_modules"))...)
		for _, entry := range previous {
			if _, required := consumer.Config.Constraints[p.address(entry)]; !required {
				providers = append(providers, entry)
			}
		}
	}
	buildtree.SetList(r, old, "providers", buildtree.List{Values: providers, Explicit: true})
	buildtree.SetList(r, old, "remote_modules", buildtree.List{Values: modules})
}

// providers returns the entries for the versions of a consumer.
func (p packageLister) providers(consumer *pin.Consumer, previous []string) (entries []string) {
	for a := range consumer.Config.Constraints {
		name := a.Short(p.tool)
		use := p.versions[consumer].Find(a.String(), "")
		if use.Version != "" {
			name += ":" + use.Version
		} else if i := slices.IndexFunc(previous, func(entry string) bool { return p.address(entry) == a }); i >= 0 {
			name = previous[i] // an outage must not erase the version that a root module has used
		} else if use.IsNotFound {
			continue // once listed, a misspelled source would be retained for the state
		}
		entries = append(entries, name)
	}
	return entries
}

// unreplaced returns the listed modules, except for the versions that a call has just left.
func (p packageLister) unreplaced(consumer *pin.Consumer, listed []string) []string {
	return slices.DeleteFunc(listed, func(name string) bool {
		return slices.ContainsFunc(p.versions[consumer], func(use pin.Use) bool { return name == pin.Short(use.Source, p.tool)+"/"+use.Old })
	})
}

// retained returns the providers that a root module has used and no longer requires. Its state may still need them.
func (p packageLister) retained(r *Root) []string {
	old := cmp.Or(r.Rule, r.replaces)
	entries := buildtree.AttrStrings(old, "providers")
	switch {
	case r.Module == nil:
		return nil
	case r.Module.Read == nil: // all its files were deleted
		return entries
	case !r.Consumer.IsValid():
		return nil // neither its rule nor its entries are touched
	case (p.prune || p.dropsCopied && r.isNew && r.Rule != nil) && len(r.Consumer.Config.Unknown) == 0 && !r.Consumer.Config.HasUnresolved():
		entries = buildtree.KeptStrings(old, "providers")
	case r.restored.Present:
		entries = slices.Clone(r.restored.Providers)
	case old == nil || old.Attr("providers") == nil: // init also locks the providers of the state
		for source, version := range r.Module.Read.Locked {
			entries = append(entries, pin.Short(source, p.tool)+":"+version)
		}
	}
	return slices.DeleteFunc(entries, func(entry string) bool {
		_, required := r.Consumer.Config.Constraints[p.address(entry)]
		_, isBuilt := p.built.Versions[p.address(entry)]
		return required || isBuilt
	})
}

// address returns the provider of an entry, or the zero value.
func (p packageLister) address(entry string) provider.Address {
	source, _ := config.SplitEntry(entry)
	a, _ := provider.ParseAddress(source, p.tool)
	return a
}
