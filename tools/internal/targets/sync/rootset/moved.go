package rootset

import (
	"cmp"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// wouldChange reports whether a root's directive gives it other values than its rule has, for a root that is new.
func (r *Root) wouldChange() bool {
	if r.Environment == nil || r.Rule.ShouldKeep() {
		return false
	}
	return slices.ContainsFunc(r.writtenValues(), func(s environment.Setting) bool {
		written := findSetting(r.pkg, r.Rule, s)
		isKept := written.isKeptByUser() || written.movedRoot() == r.Label()
		return !isKept && !slices.Equal(s.Values, r.Environment.Get(s))
	})
}

// continueEntry lets a generated root keep its state when {dir}, {path} or {env} changes. Variables stay too, since they tend to name
// resources. A new root gets the values of the directive.
func (r *Root) continueEntry(t *buildtree.Tree, findings *buildtree.Findings) {
	if r.Environment == nil || r.Rule != nil && r.Rule.ShouldKeep() {
		return
	}
	entry, kind := r.match.Entry, r.match.Kind
	hasValuesInRule := kind == inventory.Unchanged || r.Rule != nil && (kind == inventory.Moved || kind == inventory.Named && r.fitsEntry())
	switch {
	case hasValuesInRule:
		settings := append(r.writtenValues(), r.formerLists(t)...)
		r.dropMovedComments("")
		r.keep(settings, findings)
	case entry != nil && (r.Rule == nil || kind == inventory.Named):
		r.dropMovedComments("")
		r.keep(r.restorable(entry.Values, findings), findings)
	case kind == inventory.New:
		r.dropMovedComments(r.Label())
	}
	for _, s := range r.keptEarlier() { // the directive may not have that setting at all
		r.Environment.Set(s)
	}
}

// formerLists returns the lists in a moved root's rule that name files which the directive no longer gives it, such as those of its
// former parent.
func (r *Root) formerLists(t *buildtree.Tree) []environment.Setting {
	return slices.DeleteFunc(r.writtenLists(), func(s environment.Setting) bool {
		generated := r.Environment.Get(s)
		isDropped := func(file string) bool { return !slices.Contains(generated, file) }
		return len(generated) == 0 || !writtenFiles(r, s.Attribute).isUsable(t) || !slices.ContainsFunc(s.Values, isDropped)
	})
}

// dropMovedComments removes sync's own `# keep`, except where it names a label.
func (r *Root) dropMovedComments(except string) {
	for _, s := range append(r.writtenValues(), r.writtenLists()...) {
		if written := findSetting(r.pkg, r.Rule, s); !slices.Contains([]string{"", except}, written.movedRoot()) {
			written.dropMovedComment()
			r.evaluated = nil
		}
	}
}

// keep gives a root some settings in place of the directive's.
func (r *Root) keep(settings []environment.Setting, findings *buildtree.Findings) {
	var words []string
	for _, s := range settings {
		if slices.Equal(s.Values, r.Environment.Get(s)) || findSetting(r.pkg, r.Rule, s).isKeptByUser() {
			continue
		}
		if s = r.rebased(s); !slices.Equal(s.Values, r.Environment.Get(s)) {
			r.Environment.Set(s)
			r.kept = append(r.kept, s)
			r.evaluated = nil
			words = append(words, s.String())
		}
	}
	if len(words) > 0 {
		findings.Warn("%s keeps %s, marked `# keep`, so that its state and resources stay the same (see docs/targets/moving.md)",
			r.Label(), strings.Join(words, " "))
	}
}

// rebased returns a setting that still names the same file, if it is a local path that leaves the root's former directory.
func (r *Root) rebased(s environment.Setting) environment.Setting {
	entry := r.match.Entry
	_, isPath := tfcli.LocalDefaults[s.Key]
	isLocal := entry != nil && entry.State.Backend == tfcli.Local && s.Attribute == environment.BackendConfigAttribute
	if isLocal && isPath && strings.HasPrefix(path.Clean(s.Values[0]), "../") {
		s.Values = []string{fsutil.Relative(r.pkg.Path, path.Join(bazellabel.Package(entry.Label), s.Values[0]))}
	}
	return s
}

// restorable returns the values of an entry that a rule may get. The file may have been edited, so none of them may lead the root's
// credentials to another server.
func (r *Root) restorable(values environment.Values, findings *buildtree.Findings) []environment.Setting {
	return slices.DeleteFunc(values.Settings(), func(s environment.Setting) bool {
		value, generated := s.Values[0], cmp.Or(r.Environment.Get(s)...)
		switch {
		case value == generated, inventory.IsDigestOf(value, generated):
			return true
		case staysOnServer(s, generated):
			return false
		}
		former := fmt.Sprintf("%s = %q", s.Key, value)
		if inventory.IsDigest(value) {
			former = "another " + s.Key
		}
		findings.Warn("%s had %s in %s, which sync does not take from %s. To keep it, write it into the rule with `# keep`",
			r.Label(), former, s.Attribute, inventory.FileName)
		return true
	})
}

// staysOnServer reports whether a value of an entry is harmless in the place of the directive's, which is empty if there is none.
func staysOnServer(s environment.Setting, generated string) bool {
	switch value := s.Values[0]; {
	case inventory.IsDigest(value):
		return false
	case strings.Contains(value, "://"):
		return haveOneOrigin(value, generated)
	case s.Attribute == environment.BackendConfigAttribute:
		return stateaddr.IsLocating(s.Key)
	}
	return s.Attribute == environment.WorkspaceAttribute || generated != ""
}

func haveOneOrigin(first, second string) bool {
	a, errA := url.Parse(first)
	b, errB := url.Parse(second)
	return errA == nil && errB == nil && a.Host != "" && a.Scheme == b.Scheme && a.Host == b.Host
}

func (r *Root) fitsEntry() bool { return r.asFound.Fits(*r.match.Entry) }
