package config

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/json"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// Terragrunt runs the tool in a copy of a unit's source. It adds the unit's own files, and then those that it generates.

// UnknownText stands for what cannot be evaluated in a generated file. It is valid in a string and as an expression, and invalid as a
// block, a constraint or the name of a provider.
const UnknownText = "terragrunt_unknown"

// GeneratedFile is a configuration file that Terragrunt generates.
type GeneratedFile struct {
	Name   string
	Yields bool // to an existing file, with if_exists = "skip"

	Declared []provider.Address // as in Options; set by Parse
	body     hcl.Body
}

// Parse gives the file its text. Messages about it name the absolute path and the line of its definition. It returns false if the text is
// invalid, or if what it requires depends on UnknownText.
func (f *GeneratedFile) Parse(text, file string, line int, tool provider.Tool) bool {
	check, parse := textfile.CheckHCL, hclsyntax.ParseConfig
	if strings.HasSuffix(f.Name, ".json") {
		check, parse = textfile.CheckHCLJSON, json.ParseWithStartPos
	}
	if len(text) > textfile.MaxBytes || check([]byte(text)) != nil {
		return false
	}
	parsed, diags := parse([]byte(text), file, hcl.Pos{Line: line, Column: 1})
	if diags.HasErrors() {
		return false
	}
	f.body = parsed.Body
	g := &gatherer{Options: Options{Tool: tool}}
	m := g.readBodies(map[string]hcl.Body{f.Name: f.body})
	f.Declared = m.declared()
	for _, c := range m.calls {
		for _, name := range []string{"source", "version"} {
			if argument := c.arguments[name]; argument != nil && strings.Contains(string(argument.Range.SliceBytes(parsed.Bytes)), UnknownText) {
				return false
			}
		}
	}
	return len(g.diags) == 0 && !m.hasComputedProviders()
}

// declared returns the providers in required_providers. One with another local name goes by that, since other files imply it.
func (m *module) declared() (all []provider.Address) {
	for _, q := range m.requirements {
		if _, isDeclared := m.required[q.name]; isDeclared {
			a := q.provider
			if a.Type != q.name { // azure = { source = "hashicorp/azurerm" } must not declare hashicorp/azure
				a = provider.Address{Type: q.name}
			}
			all = append(all, a)
		}
	}
	return all
}

// readBodies is readModule for parsed files, by name.
func (g *gatherer) readBodies(bodies map[string]hcl.Body) *module {
	isFile := map[string]bool{}
	for name := range bodies {
		isFile[name] = true
	}
	m := g.readModule("", nil, nil)
	for _, name := range readingOrder(g.selectFiles(isFile, configurationFile)) {
		for _, block := range g.content(bodies[name], "").Blocks {
			g.readBlock(m, block)
		}
	}
	if !m.hasComputedProviders() {
		m.requirements = g.evaluateProviders(m, literal)
	}
	return m
}

// readCopy reads the files of a local source, if there is one, with those that a unit adds.
func (g *gatherer) readCopy(u Unit) *module {
	unitDir := filepath.Dir(u.File)
	if u.Dir != "" && len(u.Generated)+len(g.listFiles(unitDir, configurationFile)) == 0 {
		return g.cachedModule(u.Dir)
	}
	bodies := map[string]hcl.Body{}
	for _, dir := range slices.Compact([]string{cmp.Or(u.Dir, unitDir), unitDir}) {
		for _, name := range g.listFiles(dir, configurationFile) {
			if u.IsIgnored(filepath.Join(dir, name)) {
				continue
			}
			if f := g.parse(filepath.Join(dir, name)); f != nil {
				bodies[name] = f.Body
			}
		}
	}
	for _, f := range u.Generated {
		if bodies[f.Name] == nil || !f.Yields {
			bodies[f.Name] = f.body
		}
	}
	m := g.readBodies(bodies)
	maps.DeleteFunc(m.calls, func(_ string, c call) bool { // the unit's directory is read as a module too, and has the pins of these
		return filepath.Dir(c.at.Filename) == unitDir && IsConfiguration(filepath.Base(c.at.Filename), g.Tool)
	})
	return m
}

// visitAdded adds the files of a unit to its remote source. Facts have the providers of that source, but not its files. A module has
// only one required_providers, so a constraint in the unit's may replace that of the source.
func (r *root) visitAdded(u Unit, source *Remote) {
	byType := map[string]provider.Address{}
	for _, text := range slices.Sorted(maps.Keys(source.Providers)) {
		if a, err := provider.ParseAddress(text, r.Tool); err == nil {
			byType[a.Type] = a
		}
		if source.Providers[text] != "" { // the source has its own required_providers
			u.Generated = slices.DeleteFunc(slices.Clone(u.Generated), GeneratedFile.isFallback)
		}
	}
	m := r.readCopy(u)
	for i, q := range m.requirements {
		_, isDeclared := m.required[q.name]
		ofSource, isInSource := byType[q.name]
		switch {
		case !isInSource:
		case !isDeclared: // provider "github" {}, where the source declares integrations/github
			m.requirements[i].provider = ofSource
		case q.provider != ofSource, replaces(q.version, r.wants[ofSource][0].Text, u.Lock.Versions()[ofSource.String()]):
			r.dropFirstWant(ofSource)
			delete(byType, q.name)
		}
	}
	maps.DeleteFunc(m.calls, func(_ string, c call) bool { // their paths lead into the package
		return c.arguments["source"] == nil || IsLocal(plainText(c.arguments["source"].Expr))
	})
	r.visit(m, moduleLocation{dir: r.dir, base: r.Base, prefix: wantedby.Reason{Place: r.show(u.File)}, scope: newScope(m, ".")})
}

// replaces reports whether a unit's constraint must have replaced that of its source, given the version in its lock file. Otherwise both
// count, since the source's may be that of a child module, which nothing replaces.
func replaces(ofUnit, ofSource, locked string) bool {
	if ofUnit == "" || ofSource == "" {
		return ofUnit != ""
	}
	source, _ := provider.ParseConstraint(ofSource)
	both, err := provider.ParseConstraint(ofUnit + ", " + ofSource)
	if err != nil || !both.Satisfiable() {
		return true
	}
	version, err := provider.ParseVersion(locked)
	return err == nil && !source.Allows(version)
}

// isFallback reports whether a file declares providers only for a source that does not.
func (f GeneratedFile) isFallback() bool {
	return f.Yields && len(f.Declared) > 0 && !overrideFile.MatchString(f.Name)
}

// dropFirstWant drops that of a remote source. The others are those of the modules that it calls.
func (r *root) dropFirstWant(a provider.Address) {
	if r.wants[a] = r.wants[a][1:]; len(r.wants[a]) == 0 {
		delete(r.wants, a)
	}
}
