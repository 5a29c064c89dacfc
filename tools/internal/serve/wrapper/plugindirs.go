package wrapper

import (
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/selection"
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

// withPluginDirs returns an init that sees the chosen packages, and no other version of a provider that the lock has decided. The tool
// still selects and checks that version itself.
func withPluginDirs(c command, choices []choice, packages []unpacked.Package) command {
	for _, ch := range choices {
		if ch.Reason == selection.Locked {
			c = withOnly(c, ch)
		}
	}
	if c.OnDemand == nil {
		return c
	}
	for _, p := range packages {
		c = c.withFlags(tfcli.Option("plugin-dir", filepath.ToSlash(p.PluginDir)))
	}
	return c
}

// withOnly takes with_mirror's flags for the other versions of a provider out of InitArguments.
func withOnly(c command, ch choice) command {
	flags := " " + c.environ.Get(InitArguments) + " "
	for _, pkg := range c.Mirror.Packages {
		if pkg.Source != ch.source.String() || pkg.Version == ch.Version {
			continue
		}
		if dir, err := pkg.PluginDir(); err == nil { // on demand, it may not have been fetched
			flags = strings.ReplaceAll(flags, " "+PluginDirFlag(dir)+" ", " ")
		}
	}
	narrowed := c
	narrowed.environ = c.environ.With(InitArguments, strings.Trim(flags, " "))
	if !narrowed.parse() || c.line.Has("plugin-dir") && !narrowed.line.Has("plugin-dir") { // without one, init would query the registries
		return c
	}
	return narrowed
}

// mirrorDirs returns the plugin directories that with_mirror may have put into InitArguments.
func mirrorDirs(s Settings) []string {
	dirs := []string{s.EmptyPluginDir()}
	for _, pkg := range s.Mirror.Packages {
		if dir, err := pkg.PluginDir(); err == nil { // on demand, it may not have been fetched
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// hasOwnPluginDir reports whether the user gives init a plugin directory, from which it may install any version.
func hasOwnPluginDir(c command) bool {
	ours := mirrorDirs(c.Settings)
	return slices.ContainsFunc(c.line.Only("plugin-dir"), func(f tfcli.Flag) bool { return !slices.Contains(ours, filepath.Clean(f.Value)) })
}

// offered returns those of some packages that are in the plugin directories of an init. A script may have replaced InitArguments.
func offered(line tfcli.CommandLine, packages []unpacked.Package) []unpacked.Package {
	return slices.DeleteFunc(slices.Clone(packages), func(p unpacked.Package) bool {
		return !slices.ContainsFunc(line.Only("plugin-dir"), func(f tfcli.Flag) bool { return filepath.Clean(f.Value) == p.PluginDir })
	})
}
