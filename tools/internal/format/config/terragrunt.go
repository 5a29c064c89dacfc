package config

import (
	"path"
	"path/filepath"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/wantedby"
)

// UnitFiles are the names of a Terragrunt unit's configuration, in the order in which Terragrunt looks for them.
var UnitFiles = []string{"terragrunt.hcl.json", "terragrunt.hcl"}

// IsUnitFile reports whether a path with slashes names the configuration of a Terragrunt unit.
func IsUnitFile(name string) bool { return slices.Contains(UnitFiles, path.Base(name)) }

// UnitSource is the argument source of a unit's terraform block. It is zero if the file has none.
type UnitSource struct {
	Text string // empty if it is computed
	Line int
}

// ReadUnitSource evaluates nothing else of a unit's file, and none of the files that it includes. The error is relative to base.
func ReadUnitSource(file, base string) (UnitSource, error) {
	g := &gatherer{Options: Options{Base: base}}
	f := g.parse(file)
	if f == nil {
		return UnitSource{}, g.err()
	}
	top, _, _ := f.Body.PartialContent(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "terraform"}}})
	for _, block := range top.Blocks {
		content, _, _ := block.Body.PartialContent(&hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: "source"}}})
		attribute := content.Attributes["source"]
		if attribute == nil {
			continue
		}
		source := UnitSource{Line: attribute.Range.Start.Line}
		value, diags := attribute.Expr.Value(&hcl.EvalContext{}) // without a context, JSON has no templates
		if !diags.HasErrors() && value.Type() == cty.String && !value.IsNull() {
			source.Text = value.AsString()
		}
		return source, nil
	}
	return UnitSource{}, nil
}

// Unit is the module that a Terragrunt unit deploys. Its paths are absolute.
type Unit struct {
	File            string
	Line            int
	Dir             string // of a local module
	Source, Version string // of a remote one, as a module block has them

	// Locked has the versions in the unit's lock file, by source. They take the place of the requirements that they meet.
	Locked map[string]string
}

// readUnit returns what the module of a unit requires. Each reason begins with the unit's file.
func (l *Loader) readUnit(u Unit) *Directory {
	g := &gatherer{Options: l.Options, modules: l.modules}
	var r *root
	if u.Dir != "" {
		r = g.visitLocalSource(u)
	} else {
		r = g.visitRemoteSource(u)
	}
	l.finish(r)
	for _, c := range r.missingLocal {
		r.report(hcl.DiagError, c.at, "%s: there is no directory %s", c.Address, c.Dir)
	}
	d := &Directory{
		Constraints: r.constraints, Wants: r.wants, Calls: r.calls, Modules: sortedModules(r.remote), Unknown: r.missingRemote,
		Local: r.local, Errors: r.messages(hcl.DiagError),
	}
	if u.Dir != "" {
		d.Local = append(d.Local, Call{File: g.show(u.File), Line: u.Line, Dir: g.show(u.Dir)})
	}
	d.separate(r.Built)
	declared := g.declaredBy(u)
	for a, constraint := range d.Constraints {
		locked, err := provider.ParseVersion(u.Locked[a.String()])
		switch {
		case err == nil && constraint.Allows(locked):
			d.Constraints[a], _ = provider.ParseConstraint(locked.String())
			d.Wants[a] = []Want{{Text: locked.String(), File: g.show(u.File), Line: u.Line, label: wantedby.Reason{Place: g.show(u.File)}}}
		case hasOtherSource(a, d.Wants[a], declared):
			delete(d.Constraints, a)
			delete(d.Wants, a)
		}
	}
	return d
}

// declaredBy returns the providers of a unit's lock file, and of its own configuration, which Terragrunt adds to the module's.
func (g *gatherer) declaredBy(u Unit) (declared []provider.Address) {
	for source := range u.Locked {
		if a, err := provider.ParseAddress(source, g.Tool); err == nil {
			declared = append(declared, a)
		}
	}
	for _, required := range g.cachedModule(filepath.Dir(u.File)).requirements {
		declared = append(declared, required.provider)
	}
	return declared
}

// hasOtherSource reports whether a unit says where a provider comes from, for which its module alone implies hashicorp/NAME.
func hasOtherSource(a provider.Address, wants []Want, declared []provider.Address) bool {
	isImplied := a.Namespace == "hashicorp" && !slices.ContainsFunc(wants, func(w Want) bool { return w.Text != "" })
	isNamesake := func(other provider.Address) bool { return other.Type == a.Type }
	return isImplied && !slices.Contains(declared, a) && slices.ContainsFunc(declared, isNamesake)
}

func (g *gatherer) visitLocalSource(u Unit) *root {
	r, m := g.newRoot(u.Dir), g.cachedModule(u.Dir)
	r.scope = g.rootScope(m, u.Dir)
	r.tree = tree{dir: u.Dir, modules: map[string]*module{u.Dir: m}}
	r.visit(m, moduleLocation{dir: u.Dir, base: g.Base, prefix: wantedby.Reason{Place: g.show(u.File)}, way: []string{u.Dir}, scope: r.scope})
	return r
}

func (g *gatherer) visitRemoteSource(u Unit) *root {
	dir := filepath.Dir(u.File)
	r := g.newRoot(dir)
	c := call{key: "source", source: u.Source, version: u.Version, at: hcl.Range{Filename: u.File, Start: hcl.Pos{Line: u.Line}}}
	at := moduleLocation{dir: dir, base: g.Base, scope: newScope(g.readModule(dir, nil, nil), ".")}
	if !r.visitRemote(c, at) {
		at.address = "the source"
		r.missingRemote = append(r.missingRemote, r.missing(c, at, ""))
	}
	return r
}
