package locktarget

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/survey"
	"rules_tf_mirror/tools/internal/lock/affected"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/lock/tgunits"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Changed is the result of --changed.
type Changed struct {
	Directories []affected.Directory // in the order of their dependencies
	Deleted     []string
	Unread      []string // as in affected.Selection
	Deployed    int      // how many directories --root selects, changed or not
	Warnings    []string // without those about Deleted

	// Survey describes all deployed directories.
	Survey func() survey.Survey
}

// ReadChanged lists the root modules and units whose plan may differ from that at a revision. It reads all directories of the workspace,
// also those outside the lock target's requirements, and neither chooses nor verifies a version. isDeploying is as in affected.Options.
func ReadChanged(ctx context.Context, optional buildfiles.Targets, o LockOptions, ignore []string, isDeploying bool) (*Changed, error) {
	roots := o.Upgrade.Roots
	o.optional, o.Upgrade.Roots = optional, nil
	o, err := o.ForWorkspace(ctx)
	if err != nil {
		return nil, err
	}
	co, err := open(ctx, o.Options, o.MirrorJSON, false)
	if err != nil {
		return nil, err
	}
	required := buildtree.Requirements{Patterns: append(parseRequirements(co, o.Requirements, nil).patterns, ".")}
	r, err := loadRules(ctx, co, buildfiles.Options{IsCheck: true, OnlyPins: true, OnlyFor: &required})
	if err != nil {
		return nil, err
	}
	r = r.forLocking(required)
	co.versions.loadTree(r.tree)
	book, targets := co.versions.roughBook(), r.workspace.Written().Unmanaged
	units := tgunits.Options{Patterns: required.Patterns, Book: book, Remote: co.remote(), ReadTemplate: co.templateReader(ctx)}
	selection, err := affected.Find(ctx, affected.Options{
		Tree: r.tree, Units: units, Records: co.versions.book, Targets: targets, Base: o.Verify.Base, Ignore: ignore, Environ: os.Environ(),
		IsDeploying: isDeploying,
	})
	if err != nil {
		return nil, err
	}
	consumer := func(dir string) *pin.Consumer { return &pin.Consumer{Dir: dir, Unmanaged: targets[dir]} }
	patterns, err := patternsOfChanged(roots, xslices.Map(slices.Concat(selection.Names(), selection.Deleted), consumer))
	if err != nil {
		return nil, err
	}
	rank := func(dir string) int { return rankOf(consumer(dir), patterns) }
	isSelected := func(dir string) bool { return rank(dir) >= 0 }
	result := &Changed{Deleted: xslices.Filter(selection.Deleted, isSelected), Deployed: xslices.Count(selection.Names(), isSelected)}
	result.Directories, result.Warnings = selection.List(rank)
	result.Unread = selection.Unread
	result.Survey = func() survey.Survey {
		return survey.Survey{Directories: selection.Survey(rank), Deleted: result.Deleted}
	}
	return result, nil
}

// patternsOfChanged returns the patterns of --root for --changed, widened to subdirectories as by pin.Widen. It fails if a pattern matches
// none of all, or else a pipeline with a typo would never plan anything. A negative pattern may match nothing, so it can outlive its
// directory.
func patternsOfChanged(roots []string, all []*pin.Consumer) ([]string, error) {
	patterns, _ := pin.Widen(roots, all)
	for _, pattern := range patterns {
		if alone := (pin.Upgrade{Roots: []string{pattern}}); !strings.HasPrefix(pattern, "-") && !slices.ContainsFunc(all, alone.Selects) {
			return nil, fmt.Errorf("--root=%s matches no root module with a backend, and no Terragrunt unit. To list them all, run: %s",
				pattern, hub.LockCommand("--changed"))
		}
	}
	return patterns, nil
}

// rankOf returns the position of the first pattern that selects a directory, or -1 if all patterns together leave it out.
func rankOf(dir *pin.Consumer, patterns []string) int {
	if !(pin.Upgrade{Roots: patterns}).Selects(dir) {
		return -1
	}
	return max(0, slices.IndexFunc(patterns, func(pattern string) bool {
		return !strings.HasPrefix(pattern, "-") && pin.Upgrade{Roots: []string{pattern}}.Selects(dir)
	}))
}
