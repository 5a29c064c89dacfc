package stage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/process"
)

// ErrPlatform says that terraform looks for the packages of another platform than the mirror has.
var ErrPlatform = errors.New("platform mismatch")

// CheckPlatform returns ErrPlatform if program is built for another platform than the packages in the unpacked mirror. The program may be a
// script, so CheckPlatform runs its `version -json` in dir. An empty mirror passes, and so does a program that does not answer. It compares
// only the platform of the mirror's first package.
func CheckPlatform(ctx context.Context, tool, program, dir, mirror string) error {
	packages, _ := fs.Glob(os.DirFS(mirror), "*/*/*/*/*_*") // the pattern is valid
	if len(packages) == 0 {
		return nil
	}
	cmd := exec.CommandContext(ctx, program, "version", "-json")
	cmd.Dir = dir
	cmd.Env = process.Env(os.Environ()).Without("TF_CLI_ARGS").With("CHECKPOINT_DISABLE", "1")
	out, _ := cmd.Output()
	var version struct{ Platform string }
	_ = tfcli.DecodeOutput(out, &version)
	if ours := path.Base(packages[0]); version.Platform != "" && version.Platform != ours {
		return fmt.Errorf("%w: %s is built for %s, and the providers are for %s, which is Bazel's target platform.\n"+
			"Give tf.local a %[2]s for %[4]s, or remove that tag.\n"+
			"To run an Intel %[2]s on Apple silicon, pass Bazel --host_platform=@rules_tf_mirror//tf:rosetta",
			ErrPlatform, tool, version.Platform, ours)
	}
	return nil
}
