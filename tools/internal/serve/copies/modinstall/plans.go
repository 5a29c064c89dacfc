package modinstall

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/go-version"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/copies/planmark"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
)

// ErrPlanOutdated fails `apply FILE`, which would run the scripts and data files of another package than the plan was made with.
var ErrPlanOutdated = errors.New("a module has changed since the plan was saved")

// BeginPlan reads the stamps of the served copies before a plan, since another command may replace a copy meanwhile. After the plan, finish
// returns their packages for the plan's mark, by key, with the data files that have been rewritten. finish is nil if no copy has been
// served.
//
// Only the calls that c plans get a version and a directory in the mark, since there are also copies for tests and removed calls.
func (l *Locked) BeginPlan(dataDir string, c *config.Configuration) (finish func() map[string]planmark.Package) {
	d := openDirectory(l, dataDir)
	if maps.DeleteFunc(d.stamps, func(_ string, s moduleStamp) bool { return s.Content == "" }); len(d.stamps) == 0 {
		return nil
	}
	return func() map[string]planmark.Package {
		packages := map[string]planmark.Package{}
		for key, s := range d.stamps {
			packages[key] = planmark.Package{Name: s.revision(), Content: s.Content, Rewritten: d.copyOf(key).Rewritten(s.Files)}
		}
		for _, r := range c.Planned {
			if pkg, isServed := packages[r.Key]; isServed {
				pkg.Version, pkg.Dir = r.Version, filepath.ToSlash(filepath.Join(d.spelled, r.Key))
				packages[r.Key] = pkg
			}
		}
		return packages
	}
}

// FollowPlan prepares the copies for `apply FILE`. It replaces a copy only if that may differ from the plan's package, and the locked
// package is the plan's, as on a runner that has last applied an earlier commit. CheckPlan refuses any other difference. FollowPlan also
// restores the modes of scripts, and the rewritten files of the plan that were set aside. It fails if a replacement does, and returns
// inuse.ErrApplying if another apply is using a copy that has to change.
func (l *Locked) FollowPlan(ctx context.Context, c Command, plan planmark.Plan) (result Result, err error) {
	d := openDirectory(l, c.DataDir)
	if slices.ContainsFunc(d.keysOf(plan), func(key string) bool { return d.needsPackageOf(plan, key) }) {
		w := walk{locked: l, isRefresh: true, plan: &plan}
		if result, err = w.run(ctx, c); err != nil {
			return result, err
		}
		d = w.dir
	}
	reported := len(d.warnings)
	for _, key := range d.keysOf(plan) { // a job may apply the artifact of another without init
		d.restoreExecutable(key, d.stamps[key].Executable)
	}
	result.Warnings = slices.Concat(result.Warnings, d.warnings[reported:])
	return result, d.putBack(plan)
}

// visitForPlan handles one remote call for FollowPlan. It queues the call if its copy may not have the plan's package, and the locked
// package is the plan's. In all other cases it returns the installed record, since whatever else is locked does not concern the plan. A
// queued call cannot be read until the next pass, which returns the outcome of its replacement. Errors of queueing and replacing go to
// w.failures, and those of selecting the package are ignored.
func (w *walk) visitForPlan(ctx context.Context, call config.Call) (config.ModuleEntry, bool) {
	if o, isKnown := w.outcomes[call]; isKnown {
		w.failures = append(w.failures, o.err)
		return o.record, o.err == nil
	}
	old, isInstalled := w.dir.old[call.Key]
	source, err := w.locked.parseCall(call, nil)
	if _, isOfPlan := w.plan.Records[call.Key]; err != nil || !isOfPlan || !w.dir.needsPackageOf(*w.plan, call.Key) {
		return old, isInstalled
	}
	chosen, err := w.locked.choose(call, source, w.plan.Records[call.Key].Version, false)
	if err != nil {
		return old, isInstalled
	}
	record := config.ModuleEntry{Key: call.Key, Source: source.ForTool(), Version: chosen.pkg.Version}
	if !w.dir.isPlanned(*w.plan, call.Key, record, chosen.pkg.Package.Content) {
		return old, isInstalled
	}
	w.outcomes[call] = outcome{err: w.dir.enqueue(ctx, &w.batch, call, record, chosen.pkg, source.Subdir)} // until the batch has run
	w.failures = append(w.failures, w.outcomes[call].err)
	return record, false
}

// CheckPlan returns ErrPlanOutdated if a copy has another package than the plan was made with. A missing copy is left to Terraform, which
// needs none for a module without scripts and data files. If all packages match, it returns the result of checkRewritten, which may be
// planmark.ErrFilesMissing. It considers only the copies in dataDir that the plan uses, and changes none.
func (l *Locked) CheckPlan(dataDir string, plan planmark.Plan) error {
	if len(plan.Records) == 0 {
		return nil
	}
	d := openDirectory(l, dataDir)
	var changes []string
	for _, key := range d.keysOf(plan) {
		if s := d.stamps[key]; fsutil.Exists(d.packageDir(key)) && !d.isPlanned(plan, key, d.old[key], s.Content) {
			planned, found := plan.Modules[key].Name, s.revision()
			if planned == "" || s.Content == "" && plan.Records[key].Source != "" {
				planned, found = releaseOf(plan.Records[key]), releaseOf(d.old[key])
			}
			if s.Content == "" {
				found += " (unverified)"
			}
			changes = append(changes, printable.Line(fmt.Sprintf("    %s: %s → %s", d.show(d.packageDir(key)), planned, found)))
		}
	}
	if len(changes) == 0 {
		return d.checkRewritten(plan)
	}
	return fmt.Errorf("%w, so its scripts and data files may differ. Nothing was applied:\n%s\n%s",
		ErrPlanOutdated, strings.Join(changes, "\n"), planmark.Advice)
}

// releaseOf returns the version of a record for a message, or else its source without credentials, or else "incomplete".
func releaseOf(r config.ModuleEntry) string {
	return cmp.Or(r.Version, module.Shown(r.Source), "incomplete")
}

// keysOf returns the sorted keys of the plan's remote calls whose files are in this modules directory. A plan names the paths of its
// modules, so it may use those of another TF_DATA_DIR.
func (d *directory) keysOf(plan planmark.Plan) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(plan.Records)), func(key string) bool {
		return !fsutil.IsWithin(d.packageDir(key), fsutil.Absolute(d.root, plan.Records[key].Dir))
	})
}

// isPlanned reports whether a package will do for the call key of a plan. found is the package's record, and content its content hash, or
// "" if Terraform has downloaded it.
//
// If both the plan's mark and the package have a content hash, those decide. Otherwise the source and version must be the same. A download
// without a version never matches a marked plan, because the same ref may have any commit. A subdirectory does not matter, and two sources
// that cannot be parsed count as the same.
func (d *directory) isPlanned(plan planmark.Plan, key string, found config.ModuleEntry, content string) bool {
	planned, marked := plan.Records[key], plan.Modules[key].Content
	switch {
	case marked != "" && content != "":
		return marked == content
	case found.Source == "", normalized(found.Version) != normalized(planned.Version):
		return false
	case marked != "" && found.Version == "": // such as a Git ref
		return false
	}
	a, errPlanned := module.ParseSource(planned.Source, d.locked.tool)
	b, errFound := module.ParseSource(found.Source, d.locked.tool)
	return errPlanned != nil && errFound != nil || a.Package == b.Package // each job may put another token into a source
}

// normalized returns a version as a plan spells it, such as 1.2.0 for v1.2. Any other text stays as it is.
func normalized(text string) string {
	if v, err := version.NewVersion(text); err == nil {
		return v.String()
	}
	return text
}

// needsPackageOf reports whether a call's copy is not known to have the plan's package: it is missing, it has another package, or it is an
// unverified download while the plan was made with a verified package.
func (d *directory) needsPackageOf(plan planmark.Plan, key string) bool {
	content := d.stamps[key].Content
	isUnverified := content == "" && plan.Modules[key].Content != ""
	return isUnverified || !fsutil.Exists(d.packageDir(key)) || !d.isPlanned(plan, key, d.old[key], content)
}

// putBack restores the data files that the plan has rewritten, such as a zip file that it has packed again, if a replacement has set them
// aside since, as after a visit to another branch. It does so only in copies that have the package of the plan's mark. If there is a file
// to restore during an apply, it returns inuse.ErrApplying instead.
func (d *directory) putBack(plan planmark.Plan) error {
	for _, key := range d.keysOf(plan) {
		marked, files := plan.Modules[key], d.copyOf(key)
		if len(marked.Rewritten) == 0 || marked.Content != d.stamps[key].Content {
			continue
		}
		if found := files.FindSetAside(d.stamps[key].Files, marked.Rewritten, d.asideDir(key)); len(found) > 0 {
			if err := d.checkUnused(key); err != nil {
				return err
			}
			if err := files.PutBack(found); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkRewritten returns planmark.ErrFilesMissing if the apply may read a data file that differs from the one that the plan has rewritten.
// An unmarked plan does not name such files, so there it looks for files that a replacement has restored since the plan was saved. It skips
// a copy that has another package than the mark, and an encrypted plan always passes. Call it after putBack.
func (d *directory) checkRewritten(plan planmark.Plan) error {
	var missing []error
	for _, key := range d.keysOf(plan) {
		switch marked, s := plan.Modules[key], d.stamps[key]; marked.Content {
		case "": // the plan does not say what it has rewritten, but we must not have undone that, whichever resource reads it
			missing = append(missing, plan.CheckRewritten("", d.packageDir(key), d.restoredSince(plan.Saved, key)))
		case s.Content:
			missing = append(missing, plan.CheckRewritten(key, d.packageDir(key), d.copyOf(key).Rewritten(marked.Rewritten)))
		}
	}
	return errors.Join(missing...)
}
