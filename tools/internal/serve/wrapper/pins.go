package wrapper

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/served"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/serve/unpacked"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// InitArguments is the variable in which with_mirror names the plugin directories.
const InitArguments = "TF_CLI_ARGS_init"

// PluginDirFlag returns the word of InitArguments for a directory.
func PluginDirFlag(dir string) string { return Quote("-plugin-dir=" + filepath.ToSlash(dir)) }

var plainWord = lazyregexp.New(`^[\w+./=-]+$`)

// Quote makes one word for a shell, and for TF_CLI_ARGS.
func Quote(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// withPins returns an init that sees only the directory's version of each provider that its lock file lacks. The tool still selects
// and checks that version itself. While a constraint is unknown, it sees all versions, since it may need another.
func (c initCommand) withPins() initCommand {
	if !c.ServesModules || c.line.Enabled("upgrade") {
		return c
	}
	lock, err := c.readLock()
	if err != nil {
		return c
	}
	cfg, err := c.readConfig()
	if err != nil {
		return c
	}
	open := maps.Clone(cfg.Constraints)
	maps.DeleteFunc(open, func(a provider.Address, _ provider.Constraint) bool {
		_, isLocked := lock.Pin(a)
		return isLocked || len(c.Mirror.Versions(a)) < 2
	})
	locked := served.Modules{Tool: c.Tool, Workspace: c.Workspace, Mirror: c.Mirror}
	pins := locked.ProviderPins(c.dir, open)
	for _, a := range slices.SortedFunc(maps.Keys(pins), provider.Address.Compare) {
		if len(pins[a]) > 1 {
			c.warn("this directory has different pins of %s (%s), so init takes the newest allowed version in the mirror",
				a.Short(c.Tool), strings.Join(pins[a], ", "))
			continue
		}
		c = c.withOnly(a, pins[a][0])
	}
	return c
}

// withOnly takes the other versions of a provider out of the mirror, and with_mirror's flags for them out of InitArguments.
func (c initCommand) withOnly(a provider.Address, version string) initCommand {
	isOther := func(p stage.Package) bool { return p.Source == a.String() && p.Version != version }
	flags := " " + c.environ.Get(InitArguments) + " "
	for _, pkg := range c.Mirror.Packages {
		if !isOther(pkg) {
			continue
		}
		if p, err := unpacked.Find(pkg.Stamp, c.Tool); err == nil { // on demand, it may not have been fetched
			flags = strings.ReplaceAll(flags, " "+PluginDirFlag(p.PluginDir)+" ", " ")
		}
	}
	narrowed := c
	narrowed.environ = c.environ.With(InitArguments, strings.Trim(flags, " "))
	narrowed.Mirror.Packages = slices.DeleteFunc(slices.Clone(c.Mirror.Packages), isOther)
	if !narrowed.parse() || c.line.Has("plugin-dir") && !narrowed.line.Has("plugin-dir") { // without one, init would query the registries
		return c
	}
	return narrowed
}
