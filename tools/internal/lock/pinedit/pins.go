package pinedit

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// requirement is one place that constrains a provider, a registry module or a Git module of one consumer.
type requirement struct {
	pin.Requirement // of a Git module, the Source is its repository, and the Constraint its ref as it is written

	consumer *pin.Consumer
	call     config.RemoteCall // of a module
	git      module.Source     // of a Git module
	subdir   string            // of a module, in its package
	address  string            // of the module that has a provider's constraint, or of the call
	file     string            // relative to the workspace
	line     int
	isRemote bool // it is inside a remote module, so file and line are those of the call
}

var (
	refArgument     = lazyregexp.New(`[?&]ref=([^&]*)`)
	versionArgument = lazyregexp.New(`[?&]version=([^&]*)`)
	wholeText       = lazyregexp.New(`(?s)^\s*(.*?)\s*$`)
)

// requirementsOf also works for a consumer whose constraints conflict, as they may after a killed run.
func requirementsOf(p *pin.Plan, c *pin.Consumer) (all []requirement) {
	if c.Config == nil {
		return nil
	}
	for _, a := range slices.SortedFunc(maps.Keys(c.Config.Wants), provider.Address.Compare) {
		for _, want := range c.Config.Wants[a] {
			isOfCall := func(call config.RemoteCall) bool {
				hasWant := call.Found != nil && call.Found.Providers[a.String()] == want.Text
				return hasWant && call.Address == want.Module && call.File == want.File || isInstalledBy(call, want.Module+".")
			}
			if want.Text != "" {
				all = append(all, requirement{
					Kind: pin.Provider, Source: a.String(), Constraint: want.Text, consumer: c, address: want.Module,
					file: path.Join(p.Now.MirrorDir, want.File), line: want.Line, isRemote: slices.ContainsFunc(c.Config.Calls, isOfCall),
				})
			}
		}
	}
	for _, call := range c.Config.Calls {
		r := requirement{
			Requirement: pin.ParseModule(call.Source, call.Version, p.Now.Tool), consumer: c, call: call, address: call.Address,
			file: path.Join(p.Now.MirrorDir, call.File), line: call.Line,
		}
		isAbove := func(above config.RemoteCall) bool { return isInstalledBy(above, call.Address) }
		r.isRemote = call.IsNested || slices.ContainsFunc(c.Config.Calls, isAbove)
		source, err := module.ParseSource(call.Source, p.Now.Tool)
		if r.subdir = source.Subdir; err == nil && source.IsGit() {
			r.git, r.Requirement = source, pin.Requirement{Kind: pin.Module, Source: source.Repository()}
			if match := refArgument.FindStringSubmatch(call.Source); match != nil {
				r.Constraint = match[1]
			}
		}
		if r.Source != "" {
			all = append(all, r)
		}
	}
	return all
}

// isInstalledBy reports whether an address lies below a call that is not locked, so that it was read from .terraform.
func isInstalledBy(call config.RemoteCall, address string) bool {
	return call.Found == nil && call.Address != "" && strings.HasPrefix(address, call.Address+".")
}

// withRef returns a Git source that has a ref with another one.
func withRef(source, ref string) string {
	match := refArgument.FindStringSubmatchIndex(source)
	return source[:match[2]] + ref + source[match[3]:]
}

// use returns what a plan has chosen for a provider or a registry module.
func (r requirement) use(p *pin.Plan) pin.Use {
	return p.Versions[r.consumer].Find(r.Source, r.call.Site)
}

// commit returns the locked commit of a Git module, or "".
func (r requirement) commit(p *pin.Plan) string {
	locked, _, _ := p.Now.Facts.ModulePackage(cmp.Or(r.call.Found, &config.Remote{}).Package) // locking reports a malformed fact
	return locked.Commit
}

// exactVersion matches a constraint that is one version, and separates it from an operator or a v.
var exactVersion = lazyregexp.New(`^=?\s*v?(\d[\w.+-]*)$`)

// exact returns the only version that a constraint allows, or "".
func (r requirement) exact() string {
	if match := exactVersion.FindStringSubmatch(r.Constraint); match != nil && !r.git.IsGit() {
		if v, err := provider.ParseVersion(match[1]); err == nil {
			return v.String()
		}
	}
	return ""
}
