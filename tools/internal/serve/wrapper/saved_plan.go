package wrapper

import (
	"context"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/copies/planmark"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// A plan is applied only with the module files that it was made with. So `plan -out` marks its file, and `apply FILE` compares.

// planFile returns the saved plan that the command reads, or "".
func (c command) planFile() string { return fsutil.Absolute(c.dir, c.line.PlanFile()) }

// appliedPlan reads the saved plan of `apply FILE`. The result is zero for any other command, and for a plan that cannot be read.
func (c command) appliedPlan() planmark.Plan {
	if c.line.Use() != tfcli.AppliesPlan {
		return planmark.Plan{}
	}
	return planmark.Read(c.planFile())
}

// runMarking runs `plan -out`, and then records in the plan file which packages of the modules and of the unit's source it was made with.
// If there is anything to record, the wrapper stays Terraform's parent, as it does for a fast plan.
func runMarking(ctx context.Context, c command, dir directory) (int, error) {
	source := tgcache.Cache{Tool: c.Tool}.BeginPlan(dir.Copy)
	modules := dir.locked.BeginPlan(c.environ.Get("TF_DATA_DIR"), dir.config().Configuration)
	c.outlivesTool = source != nil || modules != nil
	file := fsutil.Absolute(c.dir, c.line.Value("out"))
	before := digest.Stat(file)
	code, err := run(ctx, c, dir)
	hasChanges := code == tfcli.ExitChanges && digest.Stat(file) != before // a crash has the same code, and leaves an older plan
	if isSaved := err == nil && (code == 0 || hasChanges); !isSaved {
		return code, err
	}
	var mark planmark.Mark
	if source != nil {
		mark.Source = source()
	}
	if modules != nil {
		mark.Modules = modules()
	}
	if err := mark.AddTo(file); err != nil {
		c.warn("%v", err)
	}
	return code, nil
}

// followPlan switches a directory, before `apply FILE`, to the module and provider versions of the saved plan, where those are also the
// locked ones. Another machine may have made the plan, while this directory still has the versions of an earlier commit.
func followPlan(ctx context.Context, c command, dir directory) (directory, error) {
	result, err := dir.locked.FollowPlan(ctx, forModules(c), c.appliedPlan())
	report(c, result)
	if dir = dir.withConfigRead(c.options()); err != nil || !dir.followsLock || dir.IsOutside {
		return dir, err
	}
	lock, err := lockfile.ParseDependencyLock(c.planFile(), tfcli.PlanLock(c.planFile()), c.Tool)
	if err != nil || len(lock.Entries) == 0 || maps.Equal(lock.Versions(), dir.lock.Versions()) {
		return dir, nil // the tool reports a damaged plan
	}
	return updateCache(ctx, c, dir, slices.DeleteFunc(selectProviders(c, dir), func(ch choice) bool {
		return ch.pkg == nil || ch.Version != versionIn(lock, ch.source) || ch.isDisputed() || dir.has(ch)
	}))
}

// checkPlan returns an error if `apply FILE` would run with another unit source or other modules than the plan was made with. Call it after
// holdFiles, so that its answer stays true.
func checkPlan(c command, dir directory) error {
	plan := c.appliedPlan()
	if err := tgcache.CheckPlan(dir.Copy, plan); err != nil {
		return err
	}
	return dir.locked.CheckPlan(c.environ.Get("TF_DATA_DIR"), plan)
}
