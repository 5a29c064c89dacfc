package locktarget

import (
	"context"

	"rules_tf_mirror/tools/internal/format/lockfile"
)

// PrepareLockfile makes MODULE.bazel.lock usable for Bazel: it repairs a truncated file, and merges in the other side's entries during a
// conflict. It selects and verifies nothing, so Lock must follow.
func PrepareLockfile(ctx context.Context, o Options) (warnings []string, err error) {
	release, err := o.reserve(ctx, "", true)
	if err != nil {
		return nil, err
	}
	defer release()
	if isRepaired, err := lockfile.Repair(ctx, o.Executable, o.Verify.Lockfile); err != nil {
		return nil, err
	} else if isRepaired {
		o.Verify.Notice("repaired MODULE.bazel.lock, which was cut off")
	}
	if !lockfile.HasTheirSide(ctx, o.Verify.Lockfile) {
		return nil, nil
	}
	file, err := lockfile.ReadBazel(o.Verify.Lockfile)
	if err != nil {
		return nil, err
	}
	merged, unmerged, err := file.MergeOthers(ctx, o.Verify.Extension, lockfile.FirstStep)
	if err != nil {
		return nil, err
	}
	if err := file.Replace(merged); err != nil {
		return nil, err
	}
	if merged != file {
		o.Verify.Notice("wrote MODULE.bazel.lock with the entries of both sides")
	}
	if len(unmerged) > 0 {
		warnings = append(warnings, lockfile.UnmergedWarning(unmerged))
	}
	return warnings, nil
}
