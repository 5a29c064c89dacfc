package tgcache

import (
	"cmp"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Each unit has a copy of its own, so Fill skips the units that a command's filters are certain to leave out. `terragrunt find` could tell
// them, but it would execute run_cmd, and start the user's wrapper of Terragrunt once more. Whatever is in doubt here, or differs between
// releases, selects a unit: a needless copy only costs time, but Terragrunt would download a missing one.

// A filter is a query of Terragrunt's. It selects the units that match all its terms.
type filter []term

// term is one of the parts of a filter that | separates.
type term struct {
	kind      termKind
	isNegated bool

	// Only for byPath and byName. Releases disagree about whether ** can stand for no directory, which possible allows.
	certain, possible *regexp.Regexp
	isAbsolute        bool

	addsDependencies, addsDependents bool
}

type termKind int

const (
	anyUnit termKind = iota // such as reading=FILE, which only running the unit's functions can answer
	byPath
	byName
	inWorktree // a Git filter, whose units run in a temporary worktree
)

// options are the flags of a command, and the variables that stand for them.
type options struct {
	dir    string // the working directory
	values func(flag string) []string
	isSet  func(flags ...string) bool
}

// linesOf returns the lines of a file of filters, without comments and empty lines. The first of flags that is set names that file, and
// otherwise file does. A missing file has no lines. A relative path starts at the working directory, and of a repeated flag the last value
// is used.
func (o options) linesOf(file string, flags ...string) (lines []string) {
	for _, flag := range slices.Backward(flags) {
		if files := o.values(flag); len(files) > 0 {
			file = files[len(files)-1]
		}
	}
	for line := range strings.Lines(fsutil.Load(fsutil.Absolute(o.dir, file))) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	return lines
}

// queries returns the values of --filter, and, without --no-filters-file, the lines of the file of filters, which is .terragrunt-filters by
// default.
func (o options) queries() []string {
	if o.isSet("no-filters-file") {
		return o.values("filter")
	}
	return slices.Concat(o.values("filter"), o.linesOf(".terragrunt-filters", "filters-file"))
}

// filters returns the parsed queries, and a filter for each other flag or file that selects units, such as --queue-exclude-dir and
// .terragrunt-excludes. A flag that cannot be evaluated here gives a filter that may match any unit.
func (o options) filters() (filters []filter) {
	filters = xslices.Map(o.queries(), parseFilter)
	for _, line := range o.linesOf(".terragrunt-excludes", "queue-excludes-file", "excludes-file") {
		filters = append(filters, parseFilter("!"+line))
	}
	for _, glob := range slices.Concat(o.values("include-dir"), o.values("queue-include-dir")) {
		filters = append(filters, filter{globTerm(byPath, glob)})
	}
	for _, glob := range slices.Concat(o.values("exclude-dir"), o.values("queue-exclude-dir")) {
		t := globTerm(byPath, glob)
		t.isNegated = true
		filters = append(filters, filter{t})
	}
	if o.isSet("filter-affected") {
		filters = append(filters, filter{{kind: inWorktree}})
	}
	if o.isSet("queue-include-units-reading", "units-that-include", "modules-that-include") ||
		o.isSet("queue-include-external", "include-external-dependencies") && len(filters) > 0 {
		filters = append(filters, filter{{kind: anyUnit}})
	}
	return filters
}

// termParts are the negation, the operator for dependents, the operand, and the operator for dependencies. Either operator may have a
// depth or a boundary.
var termParts = lazyregexp.New(`(?s)^\s*(!?)\s*((?:\d+|\(.*?\))?\s*\.\.\.)?\s*\^?\s*(.*?)\s*(\.\.\.\s*(?:\d+|\(.*\))?)?\s*$`)

// parseFilter splits a query at | into its terms, each with its negation and its operators for dependents and dependencies. It never fails,
// because a term that it does not understand may match any unit.
func parseFilter(query string) (f filter) {
	for text := range strings.SplitSeq(query, "|") {
		parts := termParts.FindStringSubmatch(text)
		t := parseOperand(parts[3])
		t.isNegated, t.addsDependents, t.addsDependencies = parts[1] != "", parts[2] != "", parts[4] != ""
		f = append(f, t)
	}
	return f
}

// parseOperand returns the term for an operand without its operators: inWorktree for a Git filter in brackets, byPath for a path or a text
// in braces, and byName for a name or name=NAME. Any other attribute or syntax gives anyUnit.
func parseOperand(text string) term {
	kind := byName
	switch key, value, hasKey := strings.Cut(text, "="); {
	case strings.HasPrefix(text, "["):
		return term{kind: inWorktree}
	case strings.HasPrefix(text, "{") && strings.HasSuffix(text, "}"):
		kind, text = byPath, text[1:len(text)-1]
	case hasKey && strings.TrimSpace(key) == "name":
		text = value
	case text == "." || strings.Contains(text, "/"):
		kind = byPath
	}
	if strings.ContainsAny(text, "!=()^") {
		return term{kind: anyUnit}
	}
	return globTerm(kind, strings.TrimSpace(text))
}

// globTerm returns a term that matches paths or names with the wildcards *, ** and ?. A glob that is empty, or has brackets, braces or a
// backslash, gives anyUnit.
func globTerm(kind termKind, glob string) term {
	if glob == "" || strings.ContainsAny(glob, `[]{}\`) {
		return term{kind: anyUnit}
	}
	compile := func(replacements ...string) (*regexp.Regexp, error) {
		wildcards := strings.NewReplacer(append(replacements, `\*\*`, ".*", `\*`, "[^/]*", `\?`, "[^/]")...)
		return regexp.Compile("^" + wildcards.Replace(regexp.QuoteMeta(path.Clean(glob))) + "$")
	}
	certain, err := compile()
	possible, otherErr := compile(`/\*\*/`, "/(.*/)?", `/\*\*`, "(/.*)?", `\*\*/`, "(.*/)?")
	if cmp.Or(err, otherErr) != nil { // as for invalid UTF-8
		return term{kind: anyUnit}
	}
	return term{kind: kind, certain: certain, possible: possible, isAbsolute: filepath.IsAbs(glob)}
}

func (t term) followsGraph() bool { return t.addsDependencies || t.addsDependents }

// texts returns the texts that Terragrunt may compare with the term's glob, for the unit in dir: its name, or its absolute path with and
// without symbolic links resolved, or its path relative to the working directory top.
func (t term) texts(top, dir string) []string {
	switch {
	case t.kind == byName:
		return []string{filepath.Base(dir)}
	case t.isAbsolute:
		return []string{filepath.ToSlash(dir), filepath.ToSlash(fsutil.RealPath(dir))}
	}
	return []string{filepath.ToSlash(fsutil.Relative(top, dir))}
}

// excludes reports whether a term is certain to remove the unit in dir. The term must be a negated name or path that does not follow the
// graph, and match in every release.
func (t term) excludes(top, dir string) bool {
	differs := func(text string) bool { return !t.certain.MatchString(text) }
	return t.isNegated && t.certain != nil && !t.followsGraph() && !slices.ContainsFunc(t.texts(top, dir), differs)
}

// mayMatch reports whether a term may keep the unit in dir, in any release. A term that matches a stack above dir may stand for its units.
// A Git filter matches no unit of the checkout. mayMatch ignores dependents and dependencies, which its caller adds. A negated term may
// keep every unit that it is not certain to exclude.
func (t term) mayMatch(top, dir string) bool {
	switch {
	case t.isNegated:
		return !t.excludes(top, dir)
	case t.kind == anyUnit:
		return true
	case t.kind == inWorktree:
		return false
	}
	matches := func(dir string) bool { return slices.ContainsFunc(t.texts(top, dir), t.possible.MatchString) }
	for above := dir; above != top && fsutil.IsWithin(top, above); {
		if above = filepath.Dir(above); matches(above) && fsutil.Exists(filepath.Join(above, filekind.StackFile)) {
			return true
		}
	}
	return matches(dir)
}

// mustMatch reports whether a term is certain to keep the unit in dir. It is false for a term that follows the graph, or is neither a name
// nor a path. A term that is not negated is never certain to keep the working directory top itself.
func (t term) mustMatch(top, dir string) bool {
	if t.certain == nil || t.followsGraph() {
		return false
	}
	if t.isNegated {
		t.isNegated = false
		return !t.mayMatch(top, dir)
	}
	return dir != top && !slices.ContainsFunc(t.texts(top, dir), func(text string) bool { return !t.certain.MatchString(text) })
}

// selects reports whether the command's filters are certain to select the unit in dir: every negated filter is certain to keep it, and so
// is at least one of the other filters, if there are any. It is false for a command without filters.
func (c Command) selects(dir string) bool {
	isSelected, hasSelection := false, false
	for _, f := range c.filters {
		matches := !slices.ContainsFunc(f, func(t term) bool { return !t.mustMatch(c.WorkingDir, dir) })
		if !f[0].isNegated {
			isSelected, hasSelection = isSelected || matches, true
		} else if !matches { // a release may take a longer filter for an exclusion too
			return false
		}
	}
	return isSelected || !hasSelection && len(c.filters) > 0
}

// isExclusion reports whether a filter is a single negated term, which only removes units from those that the other filters select.
func (f filter) isExclusion() bool { return len(f) == 1 && f[0].isNegated }

// mayBeSelected returns dirs without the units that the command's filters are certain to leave out. It always keeps the working directory.
// It calls readGraph only if a filter follows dependents or dependencies.
func (c Command) mayBeSelected(dirs []string, readGraph func() graph) []string {
	isSelected, hasSelection := map[string]bool{}, false
	for _, f := range c.filters {
		if !f.isExclusion() {
			hasSelection = true
			for _, dir := range f.maySelect(c.WorkingDir, dirs, readGraph) {
				isSelected[dir] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool {
		excludes := func(f filter) bool { return f.isExclusion() && f[0].excludes(c.WorkingDir, dir) }
		isLeftOut := hasSelection && !isSelected[dir] || slices.ContainsFunc(c.filters, excludes)
		return isLeftOut && dir != c.WorkingDir // without --all, Terragrunt runs that unit whatever a file of filters says
	})
}

// maySelect returns the units that one filter may select. If the filter begins with a negation, those are all of dirs. If any term follows
// the graph, they are the units around such terms, whatever the other terms say. Otherwise they are those of dirs that every term may
// match. A Git filter by itself selects no unit. The result may repeat a unit.
func (f filter) maySelect(top string, dirs []string, readGraph func() graph) (selected []string) {
	if f[0].isNegated { // Terragrunt 1.0 takes the whole filter for an exclusion, and 1.2 for a selection
		return dirs
	}
	if !slices.ContainsFunc(f, term.followsGraph) {
		return slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool {
			return slices.ContainsFunc(f, func(t term) bool { return !t.mayMatch(top, dir) })
		})
	}
	for _, t := range f { // the graph may lead back to a unit that an earlier term has removed, so the other terms are ignored
		if t.followsGraph() && (t.kind != inWorktree || t.isNegated) {
			selected = append(selected, readGraph().around(t, top)...)
		}
	}
	return selected
}

// graph has the direct dependencies of each unit. unknownUnit stands for one that cannot be evaluated.
type graph map[string][]string

const unknownUnit = ""

// around returns the units that a term may match, with their dependents or dependencies at any depth, as the term asks. A unit with an
// unknown dependency counts as a dependent of every unit. If the dependencies lead to an unknown unit, around returns all units. The result
// may repeat a unit, and may have unknownUnit.
func (g graph) around(t term, top string) (dirs []string) {
	var targets []string
	dependents := graph{}
	for dir, dependencies := range g {
		if t.mayMatch(top, dir) {
			targets = append(targets, dir)
		}
		for _, dependency := range dependencies {
			dependents[dependency] = append(dependents[dependency], dir)
		}
	}
	if t.addsDependents {
		dirs = xslices.Reachable(dependents, append(slices.Clip(targets), unknownUnit)...)
	}
	if t.addsDependencies {
		reached := xslices.Reachable(g, targets...)
		if slices.Contains(reached, unknownUnit) {
			return slices.Collect(maps.Keys(g))
		}
		dirs = append(dirs, reached...)
	}
	return dirs
}
