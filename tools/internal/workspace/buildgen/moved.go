package buildgen

import (
	"cmp"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazelbuild/bazel-gazelle/rule"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// displacement is a generated root that has had other values elsewhere: in another directory, or under another environment's name.
type displacement struct {
	*root
	settings []environment.Setting // with those values
	former   *formerRoot           // this root in the last commit, here or there; may be nil
	isMoved  bool                  // the last commit shows where from
}

// keepMoved lets generated roots keep their state when {dir}, {path} or {env} changes. Variables stay too, since they tend to name
// resources. A copy gets the directive's values. If its original has moved too, nothing tells the two apart, and separateStates asks.
func keepMoved(roots []*root, directives []*environments, p past, e evaluator, findings *Findings) {
	m := p.findMovements(roots, directives, e.tree, findings)
	copies := m.findCopies(roots, p, e, findings)
	for _, d := range m.displaced {
		for _, s := range d.settings {
			findSetting(d.pkg, d.rule, s).dropMovedComment()
		}
		if !copies[d.root] {
			d.keep(findings)
		}
	}
}

// movements sorts the roots by what has happened to them.
type movements struct {
	displaced []displacement // those with other values than the directive's
	arrived   []displacement // those that have moved, or were added with such a rule, since the last commit and the last sync
	settled   []*root        // all others
	lost      map[*root]lostRule
}

func (p past) findMovements(roots []*root, directives []*environments, t *tree, findings *Findings) (m movements) {
	if p.revision != nil {
		m.lost = p.findKeptRules(roots, findings)
	}
	for _, r := range roots {
		if r.environment == nil || r.rule != nil && r.rule.ShouldKeep() {
			m.settled = append(m.settled, r)
			continue
		}
		d := p.displacementOf(r, m.lost[r].rule, directives, t)
		r.isNewcomer = p.revision != nil && d.isNewcomer()
		isDisplaced := len(d.settings) > 0
		hasJustMoved := d.isMoved && len(r.keptEarlier()) == 0
		isAddedWithRule := p.revision != nil && d.former == nil && r.rule != nil
		if isDisplaced {
			m.displaced = append(m.displaced, d)
		}
		if hasJustMoved || isDisplaced && isAddedWithRule {
			m.arrived = append(m.arrived, d)
		}
		if !isDisplaced && !hasJustMoved {
			m.settled = append(m.settled, r)
		}
	}
	return m
}

// findCopies returns the displaced roots whose values are another root's. It gives one origin to those of which that is in doubt.
func (m movements) findCopies(roots []*root, p past, e evaluator, findings *Findings) map[*root]bool {
	copies := map[*root]bool{}
	for _, d := range m.displaced {
		copies[d.root] = d.evidence(m.settled, p, e).isCopy() || d.copiesRootWithoutRule(roots, m.displaced, p) || d.copiesKeeper(m.settled)
		if owner := d.ownerOfRecalled(m.lost[d.root], m.settled, e); owner != nil {
			copies[d.root] = true
			findings.warn("%s counts as a new root, because %s keeps the values of its deleted rule", d.label(), owner.label())
		}
		if rival := d.rivalAmong(m.arrived); rival != nil && !copies[d.root] {
			d.origin = cmp.Or(rival.origin, rival.label())
			rival.origin = d.origin
		}
	}
	return copies
}

// keep gives the root its displaced values.
func (d displacement) keep(findings *Findings) {
	var lines []string
	for _, s := range d.settings {
		d.environment.Set(s)
		lines = append(lines, s.String())
	}
	d.kept = d.settings
	if d.origin == "" {
		findings.warn("%s has moved, and keeps %s so that its state and resources stay the same. To follow %s instead, "+
			"delete what is marked `# keep`, run sync and migrate the state (see docs/guides/moving.md)",
			d.label(), strings.Join(lines, " "), environment.ShortKeyword)
	}
}

// isNewcomer reports whether the last commit lacks the root, or has it with a rule that has come from elsewhere.
func (d displacement) isNewcomer() bool {
	hasForeignRule := d.rule != nil && len(d.settings) > 0 && !d.isMoved
	return d.former == nil || hasForeignRule
}

// displacementOf compares a root's values with the directive's. A new rule has those of the root that it continues, or
// else those of its lost rule, which may be nil.
func (p past) displacementOf(r *root, lost *rule.Rule, directives []*environments, t *tree) displacement {
	former, isRenamed := p.predecessor(r, t)
	d := displacement{root: r, former: former, isMoved: former != nil && former.Label != r.label()}
	source := cmp.Or(r.rule, lost)
	if r.rule == nil && former != nil {
		source = former.rule
	}
	for _, s := range r.environment.Settings() {
		old := findSetting(r.pkg, source, s)
		if !old.isUsable(s, t) {
			continue
		}
		isCommitted := former != nil && slices.Equal(old.values, findSetting(r.pkg, former.rule, s).values)
		dropped := slices.DeleteFunc(slices.Clone(old.values), func(value string) bool { return slices.Contains(s.Values, value) })
		fits := s.FitsOtherDirectory
		if isRenamed {
			fits = s.FitsOtherEnvironment
		}
		if isAsFound := isCommitted || former == nil && p.revision != nil; isAsFound {
			fitsOwn := fits
			fits = func(value string) bool { return fitsOwn(value) || t.fitsOtherDirective(r, s, value, directives) }
		}
		facts := settingFacts{
			label: r.label(), isNewRule: r.rule == nil, keptFor: old.movedRoot(), isKept: old.isKept,
			wouldChange: len(dropped) > 0, cameAlong: d.isMoved && isCommitted, fitsElsewhere: slices.ContainsFunc(dropped, fits),
			isDirectiveEdited: isCommitted && p.isDirectiveEdited(r, s),
		}
		values := s.Values
		if facts.isDisplaced() {
			values = old.values
		}
		if facts.cameAlong && s.Attribute == environment.BackendConfigAttribute {
			values = []string{p.rebaseLocalPath(s.Key, values[0], former, r, t)}
		}
		if !slices.Equal(values, s.Values) {
			s.Values = values
			d.settings = append(d.settings, s)
		}
	}
	return d
}

// fitsOtherDirective reports whether a directive that does not apply to a root would give a value to its environment in another
// directory. If it gave the value to this directory, the root has stayed, and the directives have changed.
func (t *tree) fitsOtherDirective(r *root, s environment.Setting, value string, all []*environments) bool {
	fits := func(other environment.Setting) bool {
		return other.Attribute == s.Attribute && other.Key == s.Key && !slices.Contains(other.Values, value) && other.FitsOtherDirectory(value)
	}
	describes := func(env environment.Environment) bool {
		return env.Name == r.environment.Name && slices.ContainsFunc(env.Settings(), fits)
	}
	for _, e := range all {
		for _, directive := range e.directives {
			if e != settingsOf(r.module.config).environments && slices.ContainsFunc(directive.Expand(r.module.path, t.list), describes) {
				return true
			}
		}
	}
	return false
}

// settingFacts decide whether a written setting is from another place of its root.
type settingFacts struct {
	label     string
	isNewRule bool   // the setting is that of the committed rule
	keptFor   string // the label in its movedComment
	isKept    bool   // by any `# keep`

	wouldChange       bool // the directive drops a value
	cameAlong         bool // the root has moved since the last commit, which has this setting
	fitsElsewhere     bool // a directive would give it to another directory; that also shows a move which is committed already
	isDirectiveEdited bool // since the last commit, which has this setting
}

func (f settingFacts) isDisplaced() bool {
	switch {
	case f.keptFor != "":
		return f.isNewRule || f.keptFor != f.label
	case f.isKept && !f.isNewRule, !f.wouldChange:
		return false
	case f.cameAlong:
		return true
	}
	return f.fitsElsewhere && !f.isDirectiveEdited
}

// predecessor returns the root of the last commit that a generated one continues. An environment counts as renamed only if its files
// are: they have the content of files that are gone, and no others have it. Anything less could hand one environment's state to another.
func (p past) predecessor(r *root, t *tree) (former *formerRoot, isRenamed bool) {
	dir := p.moves.Former(r.pkg.path)
	if former := p.roots[deployment.Label(dir, r.name)]; former != nil {
		if dir != r.pkg.path && !p.provesMove(r, former, t) {
			return nil, false
		}
		return former, false
	}
	values := t.valuesOf(r)
	matches := slices.DeleteFunc(slices.Clone(p.byPackage[dir]), func(f *formerRoot) bool {
		goesOn := func(other *root) bool { return other.environment != nil && other.name == deployment.Name(f.Label) }
		return !slices.Equal(f.values, values) || slices.ContainsFunc(r.pkg.roots, goesOn)
	})
	if len(matches) != 1 || !slices.ContainsFunc(r.environment.OwnFiles, t.hasContent) {
		return nil, false
	}
	if hasStayed := dir == r.pkg.path; len(p.heirs(r.pkg, matches[0], t)) > 1 || !hasStayed && !p.intact[r.pkg.path] {
		return nil, false
	}
	return matches[0], true
}

// significant returns the text of a file without its spacing.
func significant(text []byte) string {
	return strings.Join(strings.Fields(strings.TrimPrefix(string(text), textfile.BOM)), " ")
}

func (t *tree) hasContent(name string) bool {
	text, _ := textfile.Read(t.abs(name))
	return significant(text) != ""
}

// isDirectiveEdited reports whether a root's directive spells a setting as none did in the last commit.
func (p past) isDirectiveEdited(r *root, s environment.Setting) bool {
	_, isChanged := p.buildFiles[settingsOf(r.module.config).environments.dir]
	return isChanged && !slices.ContainsFunc(slices.Collect(maps.Values(p.buildFiles)), s.IsIn)
}

// rebaseLocalPath keeps a relative path pointing to a local state that lies outside the moved directory, and has stayed there.
func (p past) rebaseLocalPath(key, value string, former *formerRoot, r *root, t *tree) string {
	state := p.states.Addresses[former.Label]
	_, isPath := tfcli.LocalDefaults[key]
	isOutside := state.Backend == tfcli.Local && isPath && strings.HasPrefix(path.Clean(value), "../")
	if !isOutside {
		return value
	}
	file := filepath.Join(t.abs(deployment.Package(former.Label)), value)
	if !fsutil.Exists(file) || filepath.Join(t.abs(r.pkg.path), value) == file {
		return value
	}
	return fsutil.Relative(t.abs(r.pkg.path), file)
}
