package root

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/targets/run/root/neighbors"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// upgradeAdvice returns the command that upgrades a root and as few others as possible, below a line that says which those are.
func upgradeAdvice(ctx context.Context, in target.Invocation) string {
	mirror, checkout, err := locateMirror(in)
	switch {
	case err != nil: // started outside a workspace
		return advise("To upgrade this root", in.Label)
	case mirror.MirrorJSON == "":
		return advise("All roots share the entries in MODULE.bazel. To upgrade them all")
	case in.Repository() != target.MainRepository:
		return advise("A root whose module is in another repository cannot be upgraded alone. To upgrade all roots")
	}
	// The lock target knows a root without pins of its own, or in a macro, by its module.
	own, together := in.ModuleLabel, []string{in.ModuleLabel}
	_, dir, _ := strings.Cut(in.Module, "/")
	for _, root := range neighbors.Written(checkout) {
		if root.Module != path.Clean(dir) || root.Providers == nil {
			continue
		}
		together = append(together, root.Label)
		if root.Label == in.Label {
			own = root.Label
		}
	}
	slices.Sort(together)
	lock := filepath.Join(checkout, dir, stage.LockFile)
	switch {
	case isCommitted(ctx, checkout, lock):
		return advise(fmt.Sprintf("To upgrade all roots that use %s", fsutil.Relative(checkout, lock)), together...)
	case own == in.ModuleLabel:
		return advise("This root uses the pins of its module. To upgrade all roots that do", own)
	}
	return advise("To upgrade this root", own)
}

func advise(purpose string, roots ...string) string {
	command := hub.LockCommand("--upgrade")
	for _, root := range roots {
		command += " --root=" + root
	}
	return purpose + ":\n    " + command
}

func locateMirror(in target.Invocation) (mirror stage.Mirror, checkout string, err error) {
	index, err := in.Launcher.Runfile(in.Mirror)
	if err != nil {
		return mirror, "", err
	}
	if mirror, err = stage.ReadMirror(index); err != nil {
		return mirror, "", err
	}
	checkout, err = in.Launcher.Workspace(".")
	return mirror, checkout, err
}

// isCommitted reports whether there is a lock file that decides on the versions.
func isCommitted(ctx context.Context, checkout, lock string) bool {
	if !fsutil.Exists(lock) || lockfile.IsGenerated([]byte(fsutil.Load(lock))) {
		return false
	}
	untracked, err := lockfile.Untracked(ctx, checkout, []string{lock})
	return err == nil && !untracked[lock]
}
