package tgcache

import (
	"cmp"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/serve/locate"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Command is what a command line of Terragrunt says about the copies that it needs. Paths are absolute, and their links are not
// resolved, since Terragrunt hashes them as they are spelled.
type Command struct {
	WorkingDir  string
	DownloadDir string // empty: each unit has its own
	IsForAll    bool   // the units below WorkingDir may run

	NeedsCurrentLock bool // it certainly loads the configuration, unlike `output` or `apply FILE`
}

var (
	valueFlags = []string{"working-dir", "download-dir", "source", "config", "filter", "filters-file", "log-level", "log-format"}

	// idleCommands use no unit's source, except for `hcl validate --inputs`.
	idleCommands = []string{"catalog", "dag", "fd", "find", "hcl", "hclfmt", "help", "list", "ls", "scaffold", "version"}
)

// ParseCommand reads Terragrunt's arguments and variables. It reports whether the command uses the sources that the units name.
func ParseCommand(args []string, dir string, getenv func(string) string) (c Command, usesSources bool) {
	words, flags := splitArguments(args)
	value := func(flag string) string {
		variable := strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
		return cmp.Or(flags[flag], getenv("TG_"+variable), getenv("TERRAGRUNT_"+variable))
	}
	isSet := func(names ...string) bool {
		return slices.ContainsFunc(names, func(flag string) bool {
			isOn, err := strconv.ParseBool(cmp.Or(value(flag), "false"))
			return isOn || err != nil
		})
	}
	c.WorkingDir = filepath.Clean(fsutil.Absolute(dir, cmp.Or(value("working-dir"), ".")))
	switch {
	case len(words) == 0, isSet("help", "h"), slices.Contains(idleCommands, words[0]) && !isSet("inputs"):
		return c, false
	case isSet("source", "source-update"), isSet("config") && !config.IsUnitFile(value("config")):
		return c, false
	}
	c.DownloadDir = fsutil.Absolute(c.WorkingDir, cmp.Or(value("download-dir"), getenv("TERRAGRUNT_DOWNLOAD")))
	if filepath.Clean(c.DownloadDir) == filepath.Join(c.WorkingDir, locate.CacheDir) { // Terragrunt takes that for no setting
		c.DownloadDir = ""
	}
	c.IsForAll = isSet("all", "a", "filter", "filter-affected", "filters-file")
	c.NeedsCurrentLock = slices.Contains([]string{"init", "plan", "destroy", "validate"}, words[0]) || slices.Equal(words, []string{"apply"})
	return c, true
}

// splitArguments returns the command with its operands, and Terragrunt's flags by their present names.
func splitArguments(args []string) (words []string, flags map[string]string) {
	flags = map[string]string{}
	for i := 0; i < len(args); i++ {
		flag, value, hasValue := strings.Cut(strings.TrimPrefix(strings.TrimLeft(args[i], "-"), "terragrunt-"), "=")
		switch {
		case args[i] == "run":
		case args[i] == "run-all":
			flags["all"] = "true"
		case !strings.HasPrefix(args[i], "-"):
			words = append(words, args[i])
		case slices.Contains(args[:i+1], "--"): // the tool's
		case hasValue:
			flags[flag] = value
		case slices.Contains(valueFlags, flag) && i+1 < len(args):
			i++
			flags[flag] = args[i]
		default:
			flags[flag] = "true"
		}
	}
	return words, flags
}
