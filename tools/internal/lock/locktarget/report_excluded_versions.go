package locktarget

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// reviewExcluded compares exclude_versions with a verified choice.
func reviewExcluded(ctx context.Context, g gathered, c choice, catalog *pin.Catalog) (errors, warnings []string) {
	manifest := c.manifest
	if len(c.Packages) > 0 && len(c.plan.Excluded) > 0 && !c.lacksDirectories() { // a check keeps the unused lines, which nothing can run
		used := c.file
		used.Packages = slices.DeleteFunc(slices.Clone(c.Packages), func(p mirrorjson.Package) bool { return c.WantedBy[p] == nil })
		manifest = withGathered(c.plan.Manifest, used, c.WantedBy)
	}
	errors, warnings = c.plan.Checks.ReviewExcluded(c.Mirror, c.kept, manifest, catalog.Facts)
	if added := newExclusions(ctx, g, c.plan.Excluded); len(added) > 0 {
		committed, _ := g.Lock.Committed() // verifying reports an error
		warnings = append(warnings, c.plan.Checks.IdleExclusions(added, committed)...)
	}
	return errors, warnings
}

// newExclusions returns the elements that MODULE.bazel has gained since the base, or else since the last commit. Those that a merge
// brings along are not new: the other side has needed them. The lock has no trace of them, so only the text tells. There are none if Git
// lacks the file.
func newExclusions(ctx context.Context, g gathered, all fact.Exclusions) fact.Exclusions {
	if len(all) == 0 {
		return nil
	}
	before, isKnown := moduleFileAt(ctx, g, cmp.Or(g.Lock.Base, "HEAD"))
	if !isKnown {
		return nil
	}
	var incoming string
	if m := g.input.Merge; m != nil && m.Incoming != "" {
		incoming, _ = moduleFileAt(ctx, g, m.Incoming)
	}
	now := fsutil.Load(g.abs("MODULE.bazel"))
	return slices.DeleteFunc(slices.Clone(all), func(x fact.Exclusion) bool {
		return hasLiteral(before, x.Text) || hasLiteral(incoming, x.Text) || !hasLiteral(now, x.Text)
	})
}

// moduleFileAt reads MODULE.bazel in a revision, and sends no request for it.
func moduleFileAt(ctx context.Context, g gathered, name string) (text string, isKnown bool) {
	revision, _ := git.At(g.dir, name)
	if revision == nil {
		return "", false
	}
	revision.IsOffline = true
	content, err := revision.Read(ctx, "MODULE.bazel")
	return string(content), err == nil
}

func hasLiteral(starlark, value string) bool {
	return strings.Contains(starlark, `"`+value+`"`) || strings.Contains(starlark, "'"+value+"'")
}
