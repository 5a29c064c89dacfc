package backend

import (
	"cmp"
	"maps"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
)

// Setup is the backend as the configuration and the target's attributes state it.
type Setup struct {
	Block       *config.Backend // nil if the configuration has none
	Replacement *tfcli.Backend  // the backend attribute; nil if there is none
	Declared    *Declaration    // nil unless the target declares its state
	Attributes  string          // a digest of the attributes
	Staged      bool

	Checkout string
	Source   string // the plain tool's working directory
	Package  string // local paths are relative to it
	Dir      string // terraform's working directory
}

// NewSetup returns the setup of a target in a working directory.
func NewSetup(t *target.Root, dir workdir.Dir, block *config.Backend) Setup {
	s := Setup{
		Block: block, Replacement: t.Replacement, Declared: readDeclaration(t), Attributes: digest.Of(t.Backend), Staged: dir.IsStaged(),
		Checkout: t.Checkout, Source: t.Source, Package: t.Package, Dir: dir.Path(),
	}
	if s.Declared != nil {
		s.Attributes = digest.Of(t.Backend, s.Declared.Digest)
	}
	return s
}

// Configured returns what the configuration says.
func (s Setup) Configured() tfcli.Backend {
	if s.Block == nil {
		return tfcli.Backend{Type: tfcli.Local, Config: tfcli.Settings{}}
	}
	return tfcli.Backend{Type: s.Block.Type, Config: tfcli.SettingsOf(s.Block.Settings)}
}

// Written returns the backend attribute, or else the block, with the declared settings.
func (s Setup) Written() tfcli.Backend {
	if s.Declared == nil {
		return s.base()
	}
	return s.base().With(s.Declared.Settings)
}

func (s Setup) base() tfcli.Backend {
	if s.Replacement == nil {
		return s.Configured()
	}
	b := *s.Replacement
	if b.Type == tfcli.Local { // several root modules of a package may have local state
		b.Config = tfcli.Settings{"workspace_dir": cmp.Or(b.Config.Text("path"), tfcli.DefaultState) + ".d"}.With(b.Config)
	}
	return b
}

// Effective returns Written for terraform's working directory. Relative paths stay relative, so that a saved plan has
// no path of this machine.
func (s Setup) Effective() tfcli.Backend {
	b := s.Written().With(nil)
	if b.Type == tfcli.Local && s.Dir != s.Package {
		for name, fallback := range tfcli.LocalDefaults {
			b.Config[name] = s.rebase(s.Package, cmp.Or(b.Config.Text(name), fallback))
		}
	}
	return b
}

// rebase turns a path that is relative to a directory into one that is relative to the working directory.
func (s Setup) rebase(dir, path string) string {
	if filepath.IsAbs(path) || dir == s.Dir {
		return path
	}
	return fsutil.Relative(s.Dir, filepath.Join(dir, path))
}

// isImplicit reports whether terraform sees no backend block.
func (s Setup) isImplicit() bool { return s.Block == nil && !s.Staged }

// AgreesWith reports whether a backend has every setting that the user has written.
func (s Setup) AgreesWith(b tfcli.Backend) bool {
	wanted := s.Effective()
	if s.isImplicit() || wanted.Type != b.Type {
		return false
	}
	written := s.Written().Config
	maps.DeleteFunc(wanted.Config, func(name string, _ any) bool { return written[name] == nil })
	return b.Config.Includes(wanted.Config)
}

// credentialSetting matches the backend settings that say who accesses the state, rather than where it is.
var credentialSetting = lazyregexp.New(`token|password|username|credential|secret$|(secret|access|private|client)_key|profile|role`)

// Identity returns a digest of a backend with absolute paths, without its credentials. .bazel-tf stores these digests.
func (s Setup) Identity(b tfcli.Backend) string {
	if b.Type == tfcli.Local {
		return digest.Of(fsutil.Relative(s.Checkout, b.Config.Text("path")))
	}
	return digest.Of(b.Type, WithoutCredentials(b.Config))
}

// WithoutCredentials returns the settings that say where a state is.
func WithoutCredentials(all tfcli.Settings) tfcli.Settings {
	settings := all.With(nil)
	maps.DeleteFunc(settings, func(name string, _ any) bool { return credentialSetting.MatchString(name) })
	return settings
}

// HasDefaultState reports whether the working directory has state of the implicit backend.
func (s Setup) HasDefaultState() bool {
	implicit := tfcli.Backend{Type: tfcli.Local}.In(s.Dir)
	return !tfcli.ReadState(implicit.Config.Text("path")).IsEmpty() || fsutil.Exists(implicit.Config.Text("workspace_dir"))
}

// readFlags returns the settings of -backend-config flags. The paths of a local backend are made to mean the same from
// the working directory, so that state is never created in a staged tree. paths has the flags for that.
func (s Setup) readFlags(flags []tfcli.Flag, caller string) (settings tfcli.Settings, paths []tfcli.Flag) {
	isLocal := s.Written().Type == tfcli.Local
	for _, f := range flags {
		name, value, isPair := strings.Cut(f.Value, "=")
		more := tfcli.Settings{name: value}
		if !isPair {
			more = tfcli.SettingsOf(hclfile.ReadValues(f.Value))
		}
		for name := range tfcli.LocalDefaults {
			path := more.Text(name)
			if !isLocal || path == "" {
				continue
			}
			dir := s.Package
			if isPair && fsutil.Existing(path, caller, dir) != fsutil.Absolute(dir, path) {
				dir = caller
			}
			more[name] = s.rebase(dir, path)
			paths = append(paths, tfcli.Option("backend-config", name+"="+more.Text(name)))
		}
		settings = settings.With(more)
	}
	return settings, paths
}
