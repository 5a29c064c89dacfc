package root

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// allowRebuiltFlag lets an apply go on although artifacts differ from the planned ones.
const allowRebuiltFlag = "allow-rebuilt"

var errAllowRebuilt = errors.New("invalid --" + allowRebuiltFlag)

// rebuiltError refuses an apply whose artifacts are not the planned ones.
type rebuiltError struct{ labels []string }

func (e *rebuiltError) reason() string { return "other bytes than at planning: " + someOf(e.labels) }

func (e *rebuiltError) Error() string {
	return "Bazel has built " + e.reason() + ". Nothing was applied.\n" +
		"If the sources have changed, plan again. Otherwise make the build reproducible, or give both jobs a shared cache " +
		"(--remote_cache or --disk_cache).\nTo apply the plan with the present files anyway, add --" + allowRebuiltFlag
}

// someOf lists the first few labels.
func someOf(labels []string) string {
	const limit = 5
	if len(labels) <= limit {
		return strings.Join(labels, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(labels[:limit], ", "), len(labels)-limit)
}

// takeAllowRebuilt reports whether a command line has that flag, and returns the line for terraform.
func takeAllowRebuilt(line tfcli.CommandLine) (isAllowed bool, rest tfcli.CommandLine, err error) {
	if slices.ContainsFunc(line.Only(allowRebuiltFlag), func(f tfcli.Flag) bool { return f.FromEnvironment }) {
		return false, line, fmt.Errorf("%w: it would apply to every later plan. Move it from TF_CLI_ARGS* to the command", errAllowRebuilt)
	}
	return line.Enabled(allowRebuiltFlag), line.Without(allowRebuiltFlag), nil
}

// checkArtifacts refuses other bytes than the planned ones, unless the user allows them.
func checkArtifacts(t *target.Root, planned, now savedplan.Artifacts) error {
	labels := planned.Changed(now)
	if len(labels) > 0 && !t.AllowsRebuilt {
		return &rebuiltError{labels}
	}
	warnOfRebuilt(t, labels)
	return nil
}

func warnOfRebuilt(t *target.Root, labels []string) {
	if len(labels) > 0 {
		t.Say("Warning: applying with other bytes than at planning: %s.", someOf(labels))
	}
}

// artifactsOfDestroy returns the present artifacts, except that those of before_apply count as unchanged, since it does not run.
// The others may configure a provider, or be run by a provisioner.
func artifactsOfDestroy(s *session.Session, planned savedplan.Artifacts) savedplan.Artifacts {
	now := maps.Clone(s.Artifacts)
	for _, label := range s.Target.OnlyForBeforeApply() {
		if now[label] != "" && planned[label] != "" {
			now[label] = planned[label]
		}
	}
	return now
}

// checkNotRebuilt notices a build that has ended during this run, as it can while a prompt waits.
func checkNotRebuilt(s *session.Session) error {
	now, err := s.Target.MeasureArtifacts()
	if err != nil {
		return err
	}
	return checkArtifacts(s.Target, s.Artifacts, now)
}

// artifactsNote returns the file with the artifacts of an encrypted plan.
func artifactsNote(t *target.Root, plan string) string {
	sum, _ := provider.FileSHA256(plan) // terraform reports an unreadable plan
	return filepath.Join(t.Store.Path("artifacts"), sum+".json")
}

// noteArtifacts ties the artifacts to a plan file that the user has named, since it has no record.
func noteArtifacts(s *session.Session, plan string, record savedplan.Description) error {
	switch {
	case len(s.Artifacts) == 0, !fsutil.IsRegular(fsutil.RealPath(plan)), fsutil.IsWithin(s.Target.Scratch, plan):
		return nil
	case tfcli.IsReadablePlan(plan):
		return s.Artifacts.Embed(plan)
	}
	note := artifactsNote(s.Target, plan)
	return errors.Join(fsutil.SaveJSON(note, s.Artifacts),
		fsutil.SaveJSON(note+recordNoteSuffix, savedplan.Description{BeforeApply: record.BeforeApply, StartsFrom: record.StartsFrom}))
}

const recordNoteSuffix = ".planned"

// notedRecord returns what before_apply has to know about an encrypted plan file of this checkout.
func notedRecord(t *target.Root, plan string) (record savedplan.Description) {
	if len(t.BeforeApply) > 0 && fsutil.IsRegular(fsutil.RealPath(plan)) {
		fsutil.LoadJSON(artifactsNote(t, plan)+recordNoteSuffix, &record)
	}
	return record
}

// checkPlanFileArtifacts is checkArtifacts for a plan file that the user has named.
func checkPlanFileArtifacts(s *session.Session, plan string) error {
	t := s.Target
	if plan == scratchPlan(t) || !fsutil.IsRegular(fsutil.RealPath(plan)) {
		return nil
	}
	planned := savedplan.EmbeddedArtifacts(plan)
	if planned == nil {
		fsutil.LoadJSON(artifactsNote(t, plan), &planned)
	}
	if planned == nil && len(s.Artifacts) > 0 {
		t.Say("Warning: the plan file has no digests of what Bazel builds, so a rebuilt file goes unnoticed. " +
			"The plans of `//:roots -- plan --out` have them, also if they are encrypted.")
	}
	if s.Plan.Destroys {
		return checkArtifacts(t, planned, artifactsOfDestroy(s, planned))
	}
	return checkArtifacts(t, planned, s.Artifacts)
}

// checkTexts refuses tfvars_contents for a variable that may select the state. Other roots read the state without building them.
func checkTexts(s *session.Session) error {
	for _, name := range slices.Sorted(maps.Keys(s.Target.Texts)) {
		if _, isStatic := s.Config.Static[name]; isStatic {
			return fmt.Errorf("%w of %s: init needs the value of variable %q. Set it in tfvars or var_files instead",
				target.ErrContents, s.Target.Label, name)
		}
	}
	return nil
}
