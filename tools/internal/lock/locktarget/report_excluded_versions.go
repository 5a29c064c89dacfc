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

// reviewExcluded checks a verified choice against exclude_versions. It returns an error for each excluded release that stays locked, as for
// a state, and warnings about exclusions that have no effect and may be misspelled.
func reviewExcluded(ctx context.Context, g gathered, c choice, catalog *pin.Catalog) (errors, warnings []string) {
	manifest := c.manifest
	if len(c.Packages) > 0 && len(c.plan.Excluded) > 0 && !c.lacksDirectories() { // a check keeps the unused lines, which nothing can run
		used := c.file
		used.Packages = slices.DeleteFunc(slices.Clone(c.Packages), func(p mirrorjson.Package) bool { return c.WantedBy[p] == nil })
		manifest = withGathered(c.plan.Manifest, used, c.WantedBy)
	}
	errors, warnings = c.plan.Checks.ReviewExcluded(c.Mirror, c.kept, manifest, catalog.Facts)
	if added := newExclusions(ctx, g, c.plan.Excluded); len(added) > 0 {
		committed, _ := g.Verify.Committed() // verifying reports an error
		warnings = append(warnings, c.plan.Checks.IdleExclusions(added, committed)...)
	}
	return errors, warnings
}

// newExclusions returns the elements of exclude_versions that MODULE.bazel has gained since the base, or else since HEAD. An element that a
// merge brings along is not new, because the other side has needed it. The lock file does not store exclusions, so this searches the text
// of MODULE.bazel. It returns none if Git lacks that file.
func newExclusions(ctx context.Context, g gathered, all fact.Exclusions) fact.Exclusions {
	if len(all) == 0 {
		return nil
	}
	before, isKnown := moduleFileAt(ctx, g, cmp.Or(g.Verify.Base, "HEAD"))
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

// moduleFileAt returns the text of MODULE.bazel in the Git revision name. It fetches nothing, so isKnown may be false in a partial clone.
func moduleFileAt(ctx context.Context, g gathered, name string) (text string, isKnown bool) {
	revision, _ := git.At(g.dir, name)
	if revision == nil {
		return "", false
	}
	revision.IsOffline = true
	content, err := revision.Read(ctx, "MODULE.bazel")
	return string(content), err == nil
}

// hasLiteral reports whether Starlark source text contains value in single or double quotes.
func hasLiteral(starlark, value string) bool {
	return strings.Contains(starlark, `"`+value+`"`) || strings.Contains(starlark, "'"+value+"'")
}
