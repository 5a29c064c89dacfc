package statefile

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/runner"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

// ErrNoFile says that -state does not name a file.
var ErrNoFile = errors.New("no state file")

// Run runs a command on the file of its -state flag, and returns the exit code. The session need not be initialized: the backend is
// neither contacted nor changed.
func Run(ctx context.Context, s *session.Session, line tfcli.CommandLine) (int, error) {
	t := s.Target
	file := line.Value("state")
	if !fsutil.Exists(file) { // terraform would take it for an empty state
		return 0, fmt.Errorf("%w: -state names %q, which does not exist. The path is relative to your working directory", ErrNoFile, file)
	}
	r := *s.Runner
	r.Dir = filepath.Join(t.Scratch, "statefile", t.Show(s.Dir.Path()))
	r.DataDir = filepath.Join(t.Scratch, "statefile-data")
	r.Environ = r.Environ.With("TF_WORKSPACE", backend.Workspace(t)) // the encryption may depend on it
	// In a directory without any configuration, init does nothing.
	if err := fsutil.Save(filepath.Join(r.Dir, filekind.GeneratedPrefix+"statefile.tf"), ""); err != nil {
		return 0, err
	}
	if tfcli.ReadState(file).Encrypted == "" { // as from `state pull`; a root's encryption would refuse it
		r.Environ = r.Environ.Without("TF_ENCRYPTION=")
		r.Variables = runner.Variables{}
		line = line.Without("var", "var-file")
	} else if err := copyEncryption(s, r.Dir); err != nil {
		return 0, err
	}
	if err := s.Lease.Share(); err != nil {
		return 0, err
	}
	t.Say("State: %s (-state)", t.Show(file))
	if line.Command == "state show" {
		if err := installProviders(ctx, &r, line); err != nil {
			return 0, err
		}
	}
	if err := ctx.Err(); err != nil { // this process is about to exit, and would leave terraform running
		return 0, err
	}
	return t.RunProtected(command(context.WithoutCancel(ctx), &r, line))
}

// command prepares a process without the placeholders for providers that the target's own data directory lacks.
func command(ctx context.Context, r *runner.Runner, line tfcli.CommandLine) *exec.Cmd {
	cmd := r.Command(ctx, line)
	cmd.Env = process.Env(cmd.Env).With(tfcli.ReattachVariable, r.Environ.Get(tfcli.ReattachVariable))
	return cmd
}

// installProviders installs from the mirror the providers whose schemas a state needs. init finds them in a copy of the state.
func installProviders(ctx context.Context, r *runner.Runner, line tfcli.CommandLine) error {
	implicit := tfcli.Backend{Type: tfcli.Local}.In(r.Dir)
	if err := fsutil.CopyFile(line.Value("state"), implicit.StateFile(backend.Workspace(r.Target)), 0o600); err != nil {
		return err
	}
	plugins, err := r.Providers.InitFlags()
	if err != nil {
		return err
	}
	init := tfcli.Command("init").With(plugins...).With(line.Only("var", "var-file")...)
	out, err := r.Command(ctx, init.With(tfcli.Switch("no-color"), tfcli.Option("input", "false"))).CombinedOutput()
	if err != nil {
		return fmt.Errorf("cannot install the providers of the state file: %w\n%s%s", err, out, staging.Hint(out))
	}
	return nil
}

// copyEncryption gives a directory the root's state encryption, with the variable files and other files that it may read.
func copyEncryption(s *session.Session, dir string) error {
	t := s.Target
	entries, err := os.ReadDir(s.Dir.Path())
	if err != nil {
		return err
	}
	for _, entry := range entries {
		name := entry.Name()
		from := filepath.Join(s.Dir.Path(), name)
		to := filepath.Join(dir, name)
		switch {
		case filekind.IsConfiguration(name, t.Tool):
			err = copyReduced(from, to)
		case filekind.IsAutoLoaded(name):
			err = fsutil.CopyFile(from, to, 0o600)
		case strings.HasPrefix(name, stage.DataFolder), strings.HasPrefix(name, tfcli.DefaultState): // init would write them
		default:
			_ = os.Symlink(from, to) // without links, tofu reports a file that it misses
		}
		if err != nil {
			return err
		}
	}
	linkSurroundings(t.Checkout, s.Dir.Path(), dir)
	return nil
}

func copyReduced(from, to string) error {
	text, err := config.EncryptionOnly(from, []byte(fsutil.Load(from)))
	if err != nil {
		return err
	}
	return fsutil.Save(to, string(text))
}

// linkSurroundings makes paths that leave a directory of the checkout, such as ../keys/prod, mean the same from its copy.
func linkSurroundings(checkout, original, copied string) {
	for original != checkout && fsutil.IsWithin(checkout, original) {
		original = filepath.Dir(original)
		copied = filepath.Dir(copied)
		for _, name := range fsutil.Names(original) {
			_ = os.Symlink(filepath.Join(original, name), filepath.Join(copied, name)) // one is the way to the copy
		}
	}
}
