package tgcache

import (
	"cmp"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/locate"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Command is what a command line of Terragrunt says about the copies that it needs. Paths are absolute, and their links are not
// resolved, since Terragrunt hashes them as they are spelled.
type Command struct {
	WorkingDir  string
	DownloadDir string // empty: each unit has its own
	IsForAll    bool   // the units below WorkingDir may run
	IsFiltered  bool   // some of them may be left out

	Use       tfcli.Use // of the tool's command; UsesNothing if that is unknown
	Source    string    // the value of --source
	Downloads bool      // Terragrunt is told to use no copy that it finds, or other sources than the units name
}

var (
	valueFlags = []string{
		"auth-provider-cmd", "cas-clone-depth", "config", "download-dir", "experiment", "feature", "filter", "filters-file", "graph-root",
		"iam-assume-role", "iam-assume-role-duration", "iam-assume-role-session-name", "iam-assume-role-web-identity-token", "iam-role",
		"json-out-dir", "log-custom-format", "log-format", "log-level", "no-tip", "out-dir", "parallelism", "provider-cache-dir",
		"provider-cache-hostname", "provider-cache-port", "provider-cache-registry-names", "provider-cache-token", "queue-exclude-dir",
		"queue-excludes-file", "queue-include-dir", "report-file", "report-format", "report-schema-file", "source", "source-map",
		"strict-control", "tf-path", "tfpath", "version-manager-file-name", "working-dir",
	}

	// idleCommands use no unit's source, except for `hcl validate --inputs`.
	idleCommands = []string{"catalog", "dag", "fd", "find", "hcl", "hclfmt", "help", "list", "ls", "scaffold", "version"}
)

// ParseCommand reads Terragrunt's arguments and variables. It reports whether the command uses the source of any unit.
func ParseCommand(args []string, dir string, getenv func(string) string) (c Command, usesSources bool) {
	toolArgs, flags := splitArguments(args)
	line, _ := tfcli.Parse(toolArgs, getenv) // the tool reports an invalid TF_CLI_ARGS
	c.Use = line.Use()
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
	case line.Command == "", isSet("help", "h"), slices.Contains(idleCommands, line.Command) && !isSet("inputs"):
		return c, false
	case isSet("config") && !config.IsUnitFile(value("config")):
		return c, false
	}
	c.DownloadDir = fsutil.Absolute(c.WorkingDir, cmp.Or(value("download-dir"), getenv("TERRAGRUNT_DOWNLOAD")))
	if filepath.Clean(c.DownloadDir) == filepath.Join(c.WorkingDir, locate.CacheDir) { // Terragrunt takes that for no setting
		c.DownloadDir = ""
	}
	c.IsForAll = isSet("all", "a", "filter", "filter-affected", "filters-file")
	c.IsFiltered = isSet("filter", "filter-affected", "filters-file", "queue-exclude-dir", "queue-excludes-file", "queue-include-dir")
	if c.IsForAll && isSet("out-dir") { // Terragrunt adds the plan file of each unit
		line.Words = append(line.Words, value("out-dir"))
		c.Use = line.Use()
	}
	c.Source = value("source")
	c.Downloads = isSet("source", "source-update")
	return c, true
}

// Runs reports whether the command is certain to run in a directory, if that has a unit.
func (c Command) Runs(dir string) bool {
	if c.IsForAll {
		return !c.IsFiltered && fsutil.IsWithin(fsutil.RealPath(c.WorkingDir), fsutil.RealPath(dir))
	}
	return fsutil.RealPath(dir) == fsutil.RealPath(c.WorkingDir)
}

// splitArguments returns the arguments that may be the tool's, and Terragrunt's flags by their present names.
func splitArguments(args []string) (toolArgs []string, flags map[string]string) {
	flags = map[string]string{}
	for i := 0; i < len(args); i++ {
		flag, value, hasValue := strings.Cut(strings.TrimPrefix(strings.TrimLeft(args[i], "-"), "terragrunt-"), "=")
		switch {
		case args[i] == "--":
			return append(toolArgs, args[i+1:]...), flags
		case args[i] == "run":
		case args[i] == "run-all":
			flags["all"] = "true"
		case !strings.HasPrefix(args[i], "-"):
			toolArgs = append(toolArgs, args[i])
		case hasValue:
			flags[flag] = value
		case slices.Contains(valueFlags, flag) && i+1 < len(args):
			i++
			flags[flag] = args[i]
		default:
			flags[flag] = "true"
			toolArgs = append(toolArgs, args[i]) // the next argument may be its value, as after -var
		}
	}
	return toolArgs, flags
}
