package withmirror

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/unpacked"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/process"
)

const (
	initArguments = wrapper.InitArguments
	pluginCache   = "TF_PLUGIN_CACHE_DIR"
)

// ErrWouldReplace says that GitHub's environment file would drop the user's flags for init.
var ErrWouldReplace = errors.New(initArguments + " is already set, and GitHub can only replace it")

// Variables are what a mirror changes in an environment. They hold no value of that environment.
type Variables struct {
	binDir    string // goes before PATH
	initFlags string // go after TF_CLI_ARGS_init
	replaced  []variable
}

type variable struct{ name, value string }

// Variables returns the changes for an environment.
func (m Mirror) Variables(environ process.Env) (Variables, error) {
	cache, err := m.ownPluginCache(environ)
	if err != nil {
		return Variables{}, fmt.Errorf("cannot create a directory in place of plugin_cache_dir: %w", err)
	}
	var flags []string
	for _, dir := range m.pluginDirs() {
		flags = append(flags, wrapper.PluginDirFlag(dir))
	}
	return Variables{binDir: filepath.Dir(m.wrapper), initFlags: strings.Join(flags, " "), replaced: []variable{
		{pluginCache, cache},
		{"TG_NO_AUTO_PROVIDER_CACHE_DIR", "true"}, // with tofu, Terragrunt would use a plugin cache of its own
		{"TG_PROVIDER_CACHE", "false"},            // its cache server would query the registries for their services
		{"TG_TF_PATH", m.wrapper},
	}}, nil
}

// ownPluginCache keeps init away from the user's plugin cache. It would replace the packages there by links into Bazel's directories,
// over which a later init without the mirror cannot install. An empty value turns the cache off, unless the CLI configuration has one.
func (m Mirror) ownPluginCache(environ process.Env) (string, error) {
	if cliconfig.Load(m.settings.Tool, cliconfig.ThisSystem(environ.Without(pluginCache+"="))).PluginCacheDir == "" {
		return "", nil
	}
	cache, err := unpacked.CacheDir("plugin-cache-" + digest.Of(m.pluginDirs())[:16])
	if err != nil {
		return "", err
	}
	for _, p := range m.packages { // parallel inits would race to add these links
		link := p.In(cache)
		if err := os.MkdirAll(filepath.Dir(link), 0o700); err != nil {
			return "", err
		}
		_ = os.Symlink(p.Dir, link) // it may exist; otherwise init installs the package itself
	}
	return cache, nil
}

// Apply returns an environment with the changes.
func (v Variables) Apply(environ process.Env) process.Env {
	join := func(separator string, parts ...string) string {
		return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
	}
	environ = environ.With("PATH", join(string(os.PathListSeparator), v.binDir, environ.Get("PATH")))
	environ = environ.With(initArguments, join(" ", environ.Get(initArguments), v.initFlags))
	for _, r := range v.replaced {
		environ = environ.With(r.name, r.value)
	}
	return environ
}

// Shell returns the commands that make the changes in a POSIX shell.
func (v Variables) Shell() string {
	text := fmt.Sprintf("export PATH=%s\"${PATH:+:$PATH}\"\n", wrapper.Quote(v.binDir))
	text += fmt.Sprintf("export %[1]s=\"${%[1]s:+$%[1]s }\"%[2]s\n", initArguments, wrapper.Quote(v.initFlags))
	for _, r := range v.replaced {
		text += fmt.Sprintf("export %s=%s\n", r.name, wrapper.Quote(r.value))
	}
	return text
}

// GitHub returns the lines for the files that GITHUB_ENV and GITHUB_PATH name.
func (v Variables) GitHub(environ process.Env) (variables, path string, err error) {
	old, err := tfcli.ParseFlags("init", environ.Get(initArguments))
	isUsers := func(f tfcli.Flag) bool {
		return f.Name != "plugin-dir" || !strings.Contains(v.initFlags, wrapper.Quote("-plugin-dir="+f.Value))
	}
	if err != nil || slices.ContainsFunc(old.Flags, isUsers) {
		return "", "", fmt.Errorf("%w. Its value is not printed, because it can hold a secret.\n"+
			"Pass those flags to init itself, or use --env=sh or a command in each step instead of --env=github", ErrWouldReplace)
	}
	variables = initArguments + "=" + v.initFlags + "\n"
	for _, r := range v.replaced {
		variables += r.name + "=" + r.value + "\n"
	}
	return variables, v.binDir + "\n", nil
}
