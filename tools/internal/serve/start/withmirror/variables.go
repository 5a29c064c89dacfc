package withmirror

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/packages/unpacked"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/bazel"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/shortcommand"
	"rules_tf_mirror/tools/internal/support/xslices"
)

const (
	initArguments  = wrapper.InitArguments
	pluginCache    = "TF_PLUGIN_CACHE_DIR"
	terragruntTool = wrapper.TerragruntTool
	miseDisabled   = "MISE_DISABLE_TOOLS"
)

// Variables are what a mirror changes in an environment. They hold no value of that environment.
type Variables struct {
	helper, wrapper string

	binDirs   []string // go before PATH
	initFlags string   // go after TF_CLI_ARGS_init
	miseNames string   // go after MISE_DISABLE_TOOLS
	replaced  []variable

	workspace string // whose short commands only hand over to this mirror's programs
	isStrict  bool   // under --locked or in a bundle, which a short command would otherwise leave
}

type variable struct{ name, value string }

var noTerragruntCaches = []variable{
	{"TG_NO_AUTO_PROVIDER_CACHE_DIR", "true"}, // with tofu, Terragrunt would use a plugin cache of its own
	{"TG_PROVIDER_CACHE", "false"},            // its cache server would query the registries for their services
}

// Variables returns the changes for an environment.
func (m Mirror) Variables(ctx context.Context, environ process.Env) (Variables, error) {
	cache, err := m.ownPluginCache(ctx, environ)
	if err != nil {
		return Variables{}, fmt.Errorf("cannot create a directory in place of plugin_cache_dir: %w", err)
	}
	flags := xslices.Map(m.pluginDirs(), wrapper.PluginDirFlag)
	helper, err := onpath.Helper()
	if err != nil {
		return Variables{}, err
	}
	var locked string
	if m.settings.OnlyLocked {
		locked = "1"
	}
	replaced := slices.Concat([]variable{{pluginCache, cache}}, noTerragruntCaches, []variable{
		{terragruntTool, m.wrapper},
		{shortcommand.LockedVariable, locked},
		{shortcommand.PathVariable, strings.Join(m.binDirs(), string(os.PathListSeparator))},
	})
	return Variables{
		helper: helper, wrapper: m.wrapper, binDirs: m.binDirs(), initFlags: strings.Join(flags, " "),
		miseNames: strings.Join(miseNames(m.settings), ","), replaced: replaced,
		workspace: workspaceOf(m.settings), isStrict: m.settings.OnlyLocked || m.settings.Shell.IsBundle,
	}, nil
}

// workspaceOf returns the directory that holds the short commands. In a Bazel test, they are links to that directory.
func workspaceOf(settings wrapper.Settings) string {
	if bazel.IsLinkTree(settings.Workspace) {
		return bazel.WorkspaceOf(settings.Workspace)
	}
	return settings.Workspace
}

// miseNames are those under which mise would put its own copy of a locked program before ours.
func miseNames(settings wrapper.Settings) []string {
	names := miseNamesOfTool(settings)
	for _, p := range shimmed {
		if _, isLocked := lockedProgram(settings, p.name); isLocked {
			repository := p.owner + "/" + p.name
			names = append(names, p.name, "aqua:"+repository, "asdf:"+p.name, "github:"+repository, "ubi:"+repository)
		}
	}
	return names
}

// miseNamesOfTool returns none if tf.local uses mise's copy: Bazel would not find it anymore, and the shim of a disabled tool runs the
// next one on PATH, which is the wrapper again.
func miseNamesOfTool(settings wrapper.Settings) []string {
	program := fsutil.RealPath(settings.Program)
	switch {
	case filepath.Base(program) == "mise", strings.Contains(filepath.ToSlash(program), "/mise/installs/"):
		return nil
	case settings.Tool == provider.OpenTofu:
		return []string{"opentofu", "aqua:opentofu/opentofu", "asdf:opentofu", "github:opentofu/opentofu", "ubi:opentofu/opentofu"}
	}
	return []string{"terraform", "aqua:hashicorp/terraform", "asdf:terraform"}
}

// ownPluginCache keeps init away from the user's plugin cache. It would replace the packages there by links into Bazel's directories,
// over which a later init without the mirror cannot install. An empty value turns the cache off, unless the CLI configuration has one.
func (m Mirror) ownPluginCache(ctx context.Context, environ process.Env) (string, error) {
	if cliconfig.Load(m.settings.Tool, cliconfig.ThisSystem(environ.Without(pluginCache+"="))).PluginCacheDir == "" {
		return "", nil
	}
	// init trusts what it finds there, so a restored ~/.cache gets another directory. Emptying this one would break the links to what
	// init has unpacked from the user's own -plugin-dir.
	identity, err := unpacked.Identity(m.wrapper)
	if err != nil {
		return "", err
	}
	cache, err := onpath.PublicDir("plugin-cache-" + digest.Of(m.wrapper, identity)[:16]) // .terraform may link into it
	if err != nil {
		return "", err
	}
	for _, p := range m.packages {
		if err := p.LinkInto(ctx, cache); err != nil {
			return "", err
		}
	}
	return cache, nil
}

// WithOwnPluginCache replaces the plugin cache again when a wrapper starts, since Terramate, a Makefile or extra_arguments may have set it.
func WithOwnPluginCache(ctx context.Context, s wrapper.Settings, wrapperPath string, environ process.Env) (process.Env, error) {
	cache, err := Mirror{settings: s, wrapper: wrapperPath}.ownPluginCache(ctx, environ)
	return environ.With(pluginCache, cache), err
}

func join(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}

// Apply returns an environment with the changes, in place of those of an earlier with_mirror.
func (v Variables) Apply(environ process.Env) process.Env {
	environ = withoutEarlier(environ, v.wrapper)
	environ = environ.With("PATH", join(string(os.PathListSeparator), append(slices.Clone(v.binDirs), environ.Get("PATH"))...))
	environ = environ.With(initArguments, join(" ", environ.Get(initArguments), v.initFlags))
	if v.miseNames != "" { // as in exports
		environ = environ.With(miseDisabled, join(",", environ.Get(miseDisabled), v.miseNames))
	}
	for _, r := range v.replaced {
		environ = environ.With(r.name, r.value)
	}
	return environ.With(shortcommand.WorkspaceVariable, v.workspace)
}

// Shell returns the commands that do the same in a POSIX shell. They may be saved or logged, so they read the old values only when
// they are evaluated.
func (v Variables) Shell() string {
	if v.isStrict {
		return v.undoEarlier() + v.exports(v.workspace)
	}
	return v.undoEarlier() + v.exports("") // a shell goes stale with the next pull, so a short command must not hand over there
}

// undoEarlier returns the command that takes an earlier mirror out of the shell's lists.
func (v Variables) undoEarlier() string {
	return fmt.Sprintf("[ ! -x %[1]s ] || eval \"$(%[1]s %s %s)\"\n", shell.Word(v.helper), UndoCommand, shell.Word(v.wrapper))
}

func (v Variables) exports(workspace string) string {
	text := fmt.Sprintf("export PATH=%s\"${PATH:+:$PATH}\"\n", shell.Word(strings.Join(v.binDirs, ":")))
	text += fmt.Sprintf("export %[1]s=\"${%[1]s:+$%[1]s }\"%[2]s\n", initArguments, shell.Word(v.initFlags))
	if v.miseNames != "" {
		text += fmt.Sprintf("export %[1]s=\"${%[1]s:+$%[1]s,}\"%[2]s\n", miseDisabled, shell.Word(v.miseNames))
	}
	for _, r := range v.replaced {
		text += fmt.Sprintf("export %s=%s\n", r.name, shell.Word(r.value))
	}
	return text + fmt.Sprintf("export %s=%s\n", shortcommand.WorkspaceVariable, shell.Word(workspace))
}

// GitHub returns the lines for the files that GITHUB_ENV and GITHUB_PATH name.
func (v Variables) GitHub(environ process.Env) (variables, path string) {
	own := withoutEarlier(environ, v.wrapper)
	// GitHub can only replace a variable, and the job's own flags can hold a secret, so they are left alone. The wrapper gives init its
	// plugin directories anyway.
	if strings.TrimSpace(own.Get(initArguments)) == "" {
		variables = initArguments + "=" + v.initFlags + "\n"
	}
	for _, r := range v.replaced {
		variables += r.name + "=" + r.value + "\n"
	}
	variables += shortcommand.WorkspaceVariable + "=" + v.workspace + "\n"
	variables += miseDisabled + "=" + join(",", own.Get(miseDisabled), v.miseNames) + "\n"
	for _, dir := range slices.Backward(v.binDirs) { // GitHub puts each line before PATH
		path += dir + "\n"
	}
	return variables, path
}
