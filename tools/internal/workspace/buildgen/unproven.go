package buildgen

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// valuesOf returns the content of an environment's files, as formerRoot.values has it.
func (t *tree) valuesOf(r *root) (values []string) {
	for _, name := range slices.Concat(r.environment.VarFiles, r.environment.BackendFiles) {
		text, _ := textfile.Read(t.abs(name)) // an unreadable file is no evidence
		values = append(values, significant(text))
	}
	return values
}

// isIntact reports whether a root in a moved directory has the configuration and the values of the former one. Directories that were
// made from one template resemble each other too.
func (p past) isIntact(r *root, former *formerRoot, t *tree) bool {
	return p.intact[r.pkg.path] && slices.Equal(former.values, t.valuesOf(r))
}

// provesMove reports whether a root is the former one of a directory that resembles its own. A rule that has come along shows it. One
// with other values has come from elsewhere.
func (p past) provesMove(r *root, former *formerRoot, t *tree) bool {
	if r.rule == nil {
		return p.isIntact(r, former, t)
	}
	return !slices.ContainsFunc(r.environment.Settings(), func(s environment.Setting) bool {
		own, old := findSetting(r.pkg, r.rule, s).values, findSetting(r.pkg, former.rule, s).values
		return s.Attribute != environment.VarFilesAttribute && own != nil && old != nil && !slices.Equal(own, old)
	})
}

// heirs returns the new environments of a package whose files have the content that those of a former root had.
func (p past) heirs(d *directory, former *formerRoot, t *tree) []*root {
	return slices.DeleteFunc(slices.Clone(d.roots), func(r *root) bool {
		isNew := r.environment != nil && p.roots[deployment.Label(p.moves.Former(d.path), r.name)] == nil
		return !isNew || former.values == nil || !slices.Equal(former.values, t.valuesOf(r))
	})
}

// question returns the error for a generated root that may or may not continue the one that has left a state behind. It is empty
// unless sync would have kept that state, had the files been conclusive.
func (p past) question(r *root, orphan deployment.Orphan, e evaluator) string {
	former := p.roots[orphan.Label]
	if r == nil || r.environment == nil || former == nil || orphan.Uncertain {
		return ""
	}
	var lines []string
	for _, s := range r.environment.Settings() {
		old := findSetting(r.pkg, former.rule, s)
		if s.Attribute != environment.VarFilesAttribute && old.isUsable(s, e.tree) && !slices.Equal(old.values, s.Values) {
			s.Values = old.values
			lines = append(lines, e.tree.keptLine(s))
		}
	}
	doubt := p.doubt(r, former, e.tree)
	if len(lines) == 0 || doubt == "" {
		return ""
	}
	return fmt.Sprintf("sync cannot tell whether %s continues %s: %s.\n  before: %s\n  now:    %s\n"+
		"If it does, write into its rule:\n    %s\nIf it is new, or you have migrated the state, add instead:\n    %s,",
		r.label(), former.Label, doubt, orphan.State, e.evaluate(r).State.Outline(), strings.Join(lines, "\n    "), orphan.Declaration())
}

// doubt says what is inconclusive about the files of a root that resembles a former one, or returns "".
func (p past) doubt(r *root, former *formerRoot, t *tree) string {
	if heirs := p.heirs(r.pkg, former, t); len(heirs) > 1 {
		var files []string
		for _, heir := range heirs {
			files = append(files, heir.environment.OwnFiles...)
		}
		return strings.Join(files, " and ") + " have the same content, and only one root can have the state"
	}
	if dir := deployment.Package(former.Label); dir != r.pkg.path && p.moves[dir] == r.pkg.path && !p.isIntact(r, former, t) {
		return r.pkg.path + " resembles " + dir + ", but has other files and not its rule"
	}
	return ""
}

// keptLine returns a setting as a rule has it, protected from sync.
func (t *tree) keptLine(s environment.Setting) string {
	switch {
	case s.HasFiles():
		var labels []string
		for _, name := range s.Values {
			owner := t.owner(name)
			labels = append(labels, strconv.Quote(owner.label(strings.TrimPrefix(name, owner.path+"/"))))
		}
		return fmt.Sprintf("%s = [%s],  # keep", s.Attribute, strings.Join(labels, ", "))
	case s.Key != "":
		return fmt.Sprintf("%q: %q,  # keep: in %s", s.Key, s.Values[0], s.Attribute)
	}
	return fmt.Sprintf("%s = %q,  # keep", s.Attribute, s.Values[0])
}

// The comment on a rule whose question is open. HEAD no longer shows the former root once that rule is committed.
const unprovenComment = "# Sync fails until a root has the state %q again, or abandoned_states names it."

var unprovenSyntax = regexp.MustCompile(`^# Sync fails until a root has the state (".*") again, or abandoned_states names it\.\s*$`)

// repeatQuestions fails for the roots that an earlier sync has asked about, until the code has the answer.
func repeatQuestions(roots []*root, now deployment.Snapshot, findings *Findings) {
	for _, r := range roots {
		if r.rule == nil || r.environment == nil || r.unproven != "" {
			continue
		}
		location := unprovenLocation(r.rule.Comments())
		if location == "" || now.AccountsFor(location) {
			continue
		}
		r.unproven = location
		findings.Errors = append(findings.Errors, fmt.Sprintf("sync cannot tell whether %s continues the root that had the state %s.\n"+
			"If it does, give it that address, marked `# keep`. If it is new, or you have migrated the state, add to it:\n"+
			"    abandoned_states = [%[2]q],", r.label(), location))
	}
}

func unprovenLocation(comments []string) string {
	for _, comment := range comments {
		if groups := unprovenSyntax.FindStringSubmatch(comment); groups != nil {
			location, _ := strconv.Unquote(groups[1]) // an invalid one names nothing
			return location
		}
	}
	return ""
}

// markUnproven writes or removes the unprovenComment.
func markUnproven(r *root, call *build.Rule) {
	comments := call.Call.Comment()
	comments.Before = slices.DeleteFunc(comments.Before, func(c build.Comment) bool { return unprovenSyntax.MatchString(c.Token) })
	if r.unproven != "" {
		comments.Before = slices.Insert(comments.Before, 0, build.Comment{Token: fmt.Sprintf(unprovenComment, r.unproven)})
	}
}
