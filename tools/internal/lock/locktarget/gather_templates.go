package locktarget

import (
	"context"
	"slices"

	"rules_tf_mirror/tools/internal/format/bazelrc"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/lock/tgunits"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/bazel"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// templateReader returns a function that reads the text of a locked remote template of a Terragrunt stack. The function uses Bazel's
// repository caches before it downloads the package.
func (co checkout) templateReader(ctx context.Context) func(fact.Module, string) (*fact.Template, error) {
	shelf := module.Shelf{Tool: co.Verify.Request.Tool, Facts: co.facts, Source: co.Verify.Source}
	shelf.Cached = func(sha256 string) []string {
		return bazel.CachedArchives(co.Executable, bazelrc.Read(co.dir, "", func(string) {}).RepositoryCaches(), sha256)
	}
	return func(call fact.Module, digest string) (*fact.Template, error) {
		return co.texts.Read(ctx, shelf, call, digest)
	}
}

// hasFetchedUnavailable reports whether a template that could not be read while gathering has been downloaded since, as by an upgrade.
// Reading the checkout again would then succeed.
func hasFetchedUnavailable(g gathered) bool {
	return slices.ContainsFunc(g.rules.units.Unavailable, func(u tgunits.Unavailable) bool { return g.texts.Has(u.Digest) })
}

// unavailableTemplate returns the error of the first selected stack whose template could not be read, or nil.
func unavailableTemplate(g gathered, plan *pin.Plan) error {
	isSelected := func(u tgunits.Unavailable) bool { return plan.Upgrade.Selects(&pin.Consumer{Dir: u.Dir}) }
	return xslices.Find(g.rules.units.Unavailable, isSelected).Err
}

// unavailableRows returns a failed row of the report for each remote package whose stack templates could not be read.
func unavailableRows(g gathered) (rows []verifier.Row) {
	isReported := map[string]bool{}
	for _, u := range g.rules.units.Unavailable {
		if !isReported[u.Source] {
			isReported[u.Source] = true
			rows = append(rows, verifier.FailedRow(module.Shown(u.Source), u.Err))
		}
	}
	return rows
}
