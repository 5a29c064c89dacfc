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

// Variables returns the changes that make an environment use the mirror, such as the wrapper on PATH and init's -plugin-dir flags. It reads
// environ only to find a configured plugin cache, for which it creates a replacement (see ownPluginCache).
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

// workspaceOf returns the source workspace, which holds the short commands. In a Bazel test, settings.Workspace is a link tree whose short
// commands only link there.
func workspaceOf(settings wrapper.Settings) string {
	if bazel.IsLinkTree(settings.Workspace) {
		return bazel.WorkspaceOf(settings.Workspace)
	}
	return settings.Workspace
}

// miseNames returns the names to add to MISE_DISABLE_TOOLS for Terraform and the other locked programs. mise would otherwise put its own
// copies before the wrapper and the shims on PATH.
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

// miseNamesOfTool returns the names under which mise knows Terraform or OpenTofu. It returns none if tf.local uses mise's copy, which must
// not be disabled: Bazel would not find it anymore, and mise's shim of a disabled tool runs the next one on PATH, which is the wrapper
// again.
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

// ownPluginCache returns the value for TF_PLUGIN_CACHE_DIR. That is "", which turns the cache off, unless the CLI configuration has a
// plugin_cache_dir. In that case it creates and returns a separate directory with links to the mirror's packages.
//
// init must stay away from the user's cache. It would replace the packages there by links into Bazel's directories, over which a later init
// without the mirror cannot install.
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

// WithOwnPluginCache returns environ with TF_PLUGIN_CACHE_DIR set as with_mirror sets it (see ownPluginCache). A wrapper calls it when it
// starts, since Terramate, a Makefile or extra_arguments may have changed the variable.
func WithOwnPluginCache(ctx context.Context, s wrapper.Settings, wrapperPath string, environ process.Env) (process.Env, error) {
	cache, err := Mirror{settings: s, wrapper: wrapperPath}.ownPluginCache(ctx, environ)
	return environ.With(pluginCache, cache), err
}

// join joins the parts that are not empty.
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

// Shell returns the commands that make the changes of Apply in a POSIX shell. They may be saved or logged, so they read the variables' old
// values only when they are evaluated.
func (v Variables) Shell() string {
	if v.isStrict {
		return v.undoEarlier() + v.exports(v.workspace)
	}
	return v.undoEarlier() + v.exports("") // a shell goes stale with the next pull, so a short command must not hand over there
}

// undoEarlier returns the shell command that removes an earlier with_mirror's items from PATH, TF_CLI_ARGS_init and MISE_DISABLE_TOOLS, by
// running the helper's UndoCommand.
func (v Variables) undoEarlier() string {
	return fmt.Sprintf("[ ! -x %[1]s ] || eval \"$(%[1]s %s %s)\"\n", shell.Word(v.helper), UndoCommand, shell.Word(v.wrapper))
}

// exports returns the shell's export lines for all variables. The short commands of workspace will hand over to this mirror's programs; if
// it is empty, none will.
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
