package root

import (
	"errors"
	"fmt"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

var errRebuilt = errors.New("a tf_provider has changed since planning")

// buildNote returns the file with the build that has made a plan file. It is empty if there is no such plan, or no tf_provider.
func buildNote(t *target.Root, plan string) string {
	if len(t.Built) == 0 {
		return ""
	}
	sum, err := provider.FileSHA256(plan)
	if err != nil {
		return ""
	}
	return filepath.Join(t.Store.Built(), "plans", sum)
}

// noteBuild remembers the build of a plan file, which has no record once the user has it.
func noteBuild(t *target.Root, plan string, record savedplan.Description) error {
	if note := buildNote(t, plan); note != "" {
		return fsutil.Save(note, record.Built)
	}
	return nil
}

// buildOf returns the build with which a command is to be applied: that of its plan file if known, or else the present one.
func buildOf(t *target.Root, plan string) savedplan.Description {
	note := buildNote(t, plan)
	if built := fsutil.Load(note); built != "" {
		return savedplan.Description{Built: built}
	}
	if note != "" {
		t.Say("The plan was made in another checkout. Only `//:roots -- apply --from` can tell whether a tf_provider has changed since.")
	}
	return savedplan.Description{Built: t.BuiltIdentity()}
}

func checkBuild(t *target.Root, planned savedplan.Description) error {
	if savedplan.Check(planned, savedplan.Description{Built: t.BuiltIdentity()}) == savedplan.None {
		return nil
	}
	return fmt.Errorf("%w. Nothing was applied. Plan again: bazel run %s -- plan", errRebuilt, t.Label)
}
