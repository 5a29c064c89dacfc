package pin

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/mirror/source"
)

// Answers are what is known from registries.
type Answers struct {
	Facts     fact.Facts        // say what remote modules require
	Failed    map[string]error  // why sources could not be queried or verified; no target is upgraded to them
	published map[string]string // the newest allowed version, by the key of a requirement
}

// newest returns the newest published version that a requirement allows. isKnown says that the registry has answered, or failed.
func (a Answers) newest(r Requirement) (version string, isKnown bool) {
	if a.Failed[r.Source] != nil {
		return "", true
	}
	version, isKnown = a.published[r.Key()]
	return version, isKnown
}

// Catalog queries registries, and adds to the maps of its Answers. No other part of the package sends requests.
type Catalog struct {
	Answers
	Learned fact.Facts // those of Facts that the run has resolved

	Source   *source.Set // nil: no request is sent
	Step     func(text string)
	Evidence fact.Facts // of a merge
	// OnlyDeclared leaves a call of a remote module unresolved unless the manifest has it.
	OnlyDeclared bool

	tool provider.Tool
}

// NewCatalog returns one that knows the recorded facts.
func NewCatalog(tool provider.Tool, recorded fact.Facts) *Catalog {
	answers := Answers{Facts: fact.Facts{}, Failed: map[string]error{}, published: map[string]string{}}
	maps.Copy(answers.Facts, recorded)
	return &Catalog{Answers: answers, Learned: fact.Facts{}, tool: tool}
}

// IsNewest reports whether a selection is what the registry has just listed as the newest allowed provider version.
func (c *Catalog) IsNewest(key, version string) bool {
	return fact.ParseKey(key).Subject == Provider && c.published[key] == version
}

// listProviders finds the newest published versions of the providers among some requirements, with one request per source. It
// reports whether it has queried a registry.
func (c *Catalog) listProviders(ctx context.Context, open []Requirement) bool {
	wanted := filter(open, func(r Requirement) bool {
		_, isKnown := c.newest(r)
		return r.Kind == Provider && !isKnown
	})
	if c.Source == nil || len(wanted) == 0 {
		return false
	}
	slices.SortFunc(wanted, func(a, b Requirement) int {
		return cmp.Or(cmp.Compare(a.Source, b.Source), cmp.Compare(a.Constraint, b.Constraint))
	})
	wanted = slices.Compact(wanted)
	request := &fact.Request{Tool: c.tool}
	for _, r := range wanted {
		request.Providers = append(request.Providers, fact.NewEntry(r.Source, r.Constraint))
	}
	for i, e := range resolve.Select(ctx, resolve.Options{Request: request, Source: c.Source, Step: c.Step}) {
		if version, ok := e.Selected(); ok {
			c.published[wanted[i].Key()] = version.String()
		} else {
			c.Failed[wanted[i].Source] = fact.Errorf(fact.KindOf(e.Err), "%s: %w", e.Label(), e.Err)
		}
	}
	return true
}

// lacks reports whether a package has to be downloaded: it is unknown, or its tag or branch is to be followed.
func (c *Catalog) lacks(text, version string, upgrade Upgrade) bool {
	source := packageOfCall(text, c.tool)
	if c.Failed[source] != nil {
		return false
	}
	return c.followsReference(source, upgrade) || module.KnownVersion(c.Facts, c.tool, text, version) == nil
}

// packageOfCall returns the source of a call without its subdirectory. An invalid one, which resolving reports, stays as it is.
func packageOfCall(text string, tool provider.Tool) string {
	parsed, _ := module.ParseSource(text, tool)
	return cmp.Or(parsed.Package, text)
}

// followsReference reports whether a source without versions may get other content. That concerns all its callers.
func (c *Catalog) followsReference(source string, upgrade Upgrade) bool {
	key := fact.ModulePackageKey(source)
	switch {
	case fact.IsRegistryModule(source), c.Learned[key] != nil:
		return false
	case c.Evidence[key] != nil:
		return true
	}
	return upgrade.namesEverywhere(source)
}

// resolveModules learns about the packages of some calls. facts has the selections of those whose version is decided, and direct
// is Input.DirectCalls.
func (c *Catalog) resolveModules(ctx context.Context, calls, direct []fact.Module, facts fact.Facts, upgrade Upgrade) error {
	if len(calls) == 0 {
		return nil
	}
	for key, value := range c.Facts {
		about := fact.ParseKey(key)
		mayChange := about.Subject == fact.OfModule && c.followsReference(about.Source, upgrade)
		if about.Topic != fact.SelectionTopic && !mayChange {
			facts[key] = value
		}
	}
	result, err := module.Run(ctx, module.Options{
		Tool: c.tool, Calls: calls, Direct: direct, Facts: facts, Hints: c.Facts, Source: c.Source, Shallow: true, Step: c.Step,
	})
	if err != nil {
		return err
	}
	for key, value := range result.Facts {
		if _, isSelection := parseKey(key); !isSelection && !fact.Same(facts[key], value) {
			c.Facts[key] = value
			c.Learned[key] = value
		}
	}
	for _, a := range result.Answers {
		if a.Err != nil {
			c.Failed[cmp.Or(a.Package(), a.Source)] = a.Err
		} else {
			c.published[ParseModule(a.Source, a.Version, c.tool).Key()] = a.Selected
		}
	}
	return nil
}
