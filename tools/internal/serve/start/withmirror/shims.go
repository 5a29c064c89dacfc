package withmirror

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// A shim is the helper under the name terragrunt or tflint. It fetches that program when a command starts it, and then becomes it.

// shimmed lists the programs that can have a shim, with their owners on GitHub.
var shimmed = []struct{ name, owner string }{
	{Terragrunt, "gruntwork-io"},
	{"tflint", "terraform-linters"},
}

// programName returns the file name of command, without .exe.
func programName(command string) string { return strings.TrimSuffix(filepath.Base(command), ".exe") }

// HasShim reports whether with_mirror puts a shim on PATH for command. It does for a locked program other than Terraform, and always for
// Terragrunt, whose units need their locked sources even with the user's own Terragrunt.
func HasShim(s wrapper.Settings, command string) bool {
	_, isLocked := lockedProgram(s, programName(command))
	return isLocked || IsTerragrunt(command)
}

// IsPresent reports whether the program name can run without Bazel downloading it first: its file exists, or its archive is cached. If
// Terragrunt is not locked, the user's own on PATH counts.
func IsPresent(s wrapper.Settings, name string) bool {
	isCached := func(sha256 string) bool { return s.Store != nil && s.Store.HasArchive(sha256) }
	if name == string(s.Tool) {
		return fsutil.IsRegular(fsutil.RealPath(s.Program)) || s.IsToolStored() && isCached(s.Store.ToolSHA256)
	}
	if locked, isLocked := lockedProgram(s, name); isLocked {
		return fsutil.IsRegular(fsutil.RealPath(locked.Path)) || isCached(locked.SHA256)
	}
	return HasShim(s, name) && len(searchTerragrunt(os.Getenv("PATH")).programs) > 0 // that shim starts the user's own Terragrunt
}

// lockedProgram returns the element of s.Programs with this name, such as terragrunt. It never returns a version of Terraform itself.
func lockedProgram(s wrapper.Settings, name string) (stage.Program, bool) {
	i := slices.IndexFunc(s.Programs, func(p stage.Program) bool { return p.Name == name })
	if i < 0 || name == string(s.Tool) { // the wrapper selects among other_versions
		return stage.Program{}, false
	}
	return s.Programs[i], true
}

// installShims installs the shim of each program for which HasShim is true, and returns their paths.
func installShims(s wrapper.Settings) (paths []string, _ error) {
	for _, p := range shimmed {
		if !HasShim(s, p.name) {
			continue
		}
		shim := onpath.Program{Name: p.name, Params: s.Params(), Advice: s.HowToRenew()}
		if strings.HasSuffix(s.Program, ".exe") {
			shim.Name += ".exe"
		}
		if locked, _ := lockedProgram(s, p.name); locked.Path != "" && s.Fetcher() == nil {
			shim.Needs = []string{locked.Path}
		}
		path, err := shim.Install()
		if err != nil {
			return nil, err
		}
		paths = append(paths, path)
	}
	return paths, nil
}

// FetchLocked fetches the locked Terragrunt or TFLint that command names, if necessary, and returns its path. It returns "" if that program
// is not locked, or if command is the path of another copy. The shim stays on the program's PATH, so that a hook gets the same version.
func FetchLocked(ctx context.Context, s wrapper.Settings, command string, log io.Writer) (string, error) {
	locked, isLocked := lockedProgram(s, programName(command))
	if !isLocked || isOtherProgram(command) {
		return "", nil
	}
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	if s.OnDemand != nil { // a stale shell starts no Bazel
		s, _ = s.In(s.Locate(fsutil.RealPath(dir), dir).Checkout)
	}
	return locked.Path, s.FetchProgram(ctx, locked, s.Printer(io.Discard, log))
}

// isShim reports whether program lies in a directory in which with_mirror installs a wrapper or a shim.
func isShim(program string) bool { return onpath.IsOurs(filepath.Dir(program)) }

// isOtherProgram reports whether command is a path, and not a bare name, of something other than a shim or a short command.
func isOtherProgram(command string) bool {
	return command != filepath.Base(command) && !isShim(command) && !shortcommand.Is(command)
}
