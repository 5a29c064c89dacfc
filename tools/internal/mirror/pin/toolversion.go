package pin

import (
	"cmp"
	"slices"

	"rules_tf_mirror/tools/internal/format/toolversion"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// ToolNeeds returns what the directory of a target with a configuration says about the version of the tool.
func (p *Plan) ToolNeeds(t *Target) toolversion.Needs {
	needs := p.needs.Needs(t.LockDir(), t.Config, p.Now.MirrorDir)
	if t.Unit != nil && t.Unit.Template != "" {
		return p.needs.FromTemplate(needs, LockDirOf(t.Unit.Template))
	}
	return needs
}

// toolVersions returns the locked ones, beginning with the default. Unlike ToolVersion, they include an upgrade by this run.
func (p *Plan) toolVersions() (versions []string) {
	if p.Manifest.LocalTool != "" {
		return nil
	}
	for _, e := range entriesFor(string(p.Now.Tool), p.entries) {
		if e.Version != "" && !slices.Contains(versions, e.Version) {
			versions = append(versions, e.Version)
		}
	}
	if len(versions) == 0 {
		return only(p.Manifest.ToolVersion)
	}
	return versions
}

// toolOf returns the version that a target runs: that of its version attribute, or else the one that its directory selects. It is
// empty for tf.local.
func (p *Plan) toolOf(t *Target) toolversion.Selection {
	if t.ToolVersion != "" {
		version := t.ToolVersion
		for _, e := range entriesFor(string(p.Now.Tool), p.entries) {
			if e.Constraint == t.ToolVersion {
				version = cmp.Or(e.Version, version)
			}
		}
		return toolversion.Selection{Version: version, File: t.Label, Constraint: t.ToolVersion}
	}
	versions := p.toolVersions()
	if len(versions) < 2 { // which spares reading version files
		return toolversion.Selection{Version: cmp.Or(versions...)}
	}
	return p.ToolNeeds(t).Select(versions)
}

// OtherTool returns the version of the tool that a target runs, or nil if that is the default.
func (p *Plan) OtherTool(t *Target) *resolution.Node {
	selected := p.toolOf(t)
	if selected.Version == cmp.Or(p.toolVersions()...) {
		return nil
	}
	line := resolution.Line{File: selected.File, Constraint: selected.Constraint}
	return &resolution.Node{Kind: Tool, Source: string(p.Now.Tool), Version: selected.Version, Rule: resolution.ByDirectory, Line: line}
}

// WithOtherTool returns the names of the directories and units that do not run the default version, by the version that they run.
func (p *Plan) WithOtherTool() map[string][]string {
	names := map[string][]string{}
	for _, t := range filter(p.Targets, (*Target).hasTree) {
		if n := p.OtherTool(t); n != nil {
			names[n.Version] = append(names[n.Version], LockDirOf(t.Name()))
		}
	}
	return names
}
