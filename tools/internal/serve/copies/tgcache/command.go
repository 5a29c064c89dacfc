package tgcache

import (
	"cmp"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// Command is what a command line of Terragrunt says about the copies that it needs. Paths are absolute, and their links are not
// resolved, since Terragrunt hashes them as they are spelled.
type Command struct {
	WorkingDir  string
	DownloadDir string // empty: each unit has its own
	IsForAll    bool   // the units below WorkingDir may run
	IsFiltered  bool   // some of them may be left out

	Name      string    // such as plan or find, without run or stack
	Use       tfcli.Use // of the tool's command; UsesNothing if that is unknown
	Source    string    // the value of --source
	Downloads bool      // Terragrunt is told to use no copy that it finds, or other sources than the units name

	// ConfigFile is the file of --config. In a command for all units it is only a name, which Terragrunt looks for in each directory.
	ConfigFile string

	// NeedsMirror forbids downloading a source or a template that the mirror lacks, as during a merge whose other side may have locked it.
	NeedsMirror bool

	filters   []filter // that select among the units below WorkingDir
	generate  []string // the arguments for `stack generate`; nil if Terragrunt generates no units before it runs
	sourceMap string   // URL=REPLACEMENT, separated by commas
	planFile  string   // that the tool's command reads, as it was written
	outDir    string   // has a plan file for each unit
	plans     bool     // the tool's command evaluates the configuration anew

	experiments    []string // the flags that enable any, as they were written
	triesStore     bool     // by the experiment, which a release before 1.1 needs
	refusesStore   bool     // by --no-cas
	hasGitFilter   bool     // so Terragrunt also generates in worktrees of its own
	hasStackFilter bool     // only such a filter keeps Terragrunt from generating a stack

	sourceUpdate      []string // that flag for `stack generate`. Terragrunt interprets the value, and deletes nothing if it is invalid
	filtersOfVariable []string // TG_FILTER as flags, because Terragrunt ignores that variable once a pass adds --filter
}

var (
	valueFlags = []string{
		"auth-provider-cmd", "cas-clone-depth", "config", "download-dir", "experiment", "feature", "graph-root",
		"iam-assume-role", "iam-assume-role-duration", "iam-assume-role-session-name", "iam-assume-role-web-identity-token", "iam-role",
		"json-out-dir", "log-custom-format", "log-format", "log-level", "no-tip", "out-dir", "parallelism", "provider-cache-dir",
		"provider-cache-hostname", "provider-cache-port", "provider-cache-registry-names", "provider-cache-token",
		"report-file", "report-format", "report-schema-file", "source", "source-map",
		"strict-control", "tf-path", "tfpath", "version-manager-file-name", "working-dir",
		"discovery-boundary", "engine-cache-path", "engine-log-level", "format", "iam-web-identity-token", "json-out", "override-attr",
		"profile-cpu", "profile-dir", "profile-goroutine", "profile-mem",
	}

	// filterFlags also take a value, and select units. The last four are former names.
	filterFlags = []string{
		"filter", "filters-file", "queue-exclude-dir", "queue-excludes-file", "queue-include-dir", "queue-include-units-reading",
		"units-that-include", "exclude-dir", "excludes-file", "include-dir", "modules-that-include",
	}

	stackFilter = lazyregexp.New(`type\s*=\s*stack|!\s*type\s*=`)

	// idleCommands use no unit's source, except for `hcl validate --inputs`.
	idleCommands = []string{"catalog", "dag", "fd", "find", "hcl", "hclfmt", "help", "list", "ls", "scaffold", "version"}
)

// ParseCommand reads Terragrunt's arguments, and its TG_* and TERRAGRUNT_* variables, for a command that is started in dir. usesSources is
// false if the command needs no unit's source, such as help, find or `stack generate`, and if --config names a file that is not a unit
// file. The fields that describe the copies are then not set. It also reads the files of filters in the working directory. It never fails,
// and leaves invalid arguments to Terragrunt.
func ParseCommand(args []string, dir string, getenv func(string) string) (c Command, usesSources bool) {
	split := splitArguments(args)
	line, _ := tfcli.Parse(split.ofTool, getenv) // the tool reports an invalid TF_CLI_ARGS
	c.Name, c.Use = line.Command, line.Use()
	value := func(flag string) string {
		variable := strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
		return cmp.Or(split.flags[flag], getenv("TG_"+variable), getenv("TERRAGRUNT_"+variable))
	}
	values := func(flag string) []string {
		if len(split.values[flag]) > 0 || value(flag) == "" {
			return split.values[flag]
		}
		return strings.Split(value(flag), ",")
	}
	isSet := func(names ...string) bool {
		return slices.ContainsFunc(names, func(flag string) bool {
			isOn, err := strconv.ParseBool(cmp.Or(value(flag), "false"))
			return isOn || err != nil
		})
	}
	c.WorkingDir = filepath.Clean(fsutil.Absolute(dir, cmp.Or(value("working-dir"), ".")))
	given := options{dir: c.WorkingDir, values: values, isSet: isSet}
	c.sourceMap = cmp.Or(strings.Join(split.values["source-map"], ","), value("source-map"))
	generates := isSet("all", "a", "filter") && (split.has("run") || c.Use != tfcli.UsesNothing) // unlike `backend bootstrap --all`
	if split.has("stack") {
		generates = split.has("run") || line.Command == "generate"
	}
	if generates && !isSet("no-stack-generate", "help", "h") && line.Command != "" {
		c.generate = append([]string{"stack", "generate"}, split.ofGeneration...)
		// That flag deletes the generated directories, with any local state, except before a destroy or `apply -destroy`.
		c.sourceUpdate = split.sourceUpdate
		if isSet("source-update") && line.Destroys() && line.Command != "plan" {
			c.sourceUpdate = []string{noSourceUpdate}
		}
		if variable := getenv("TG_FILTER"); variable != "" && len(split.values["filter"]) == 0 {
			for filter := range strings.SplitSeq(variable, ",") {
				c.filtersOfVariable = append(c.filtersOfVariable, "--filter="+filter)
			}
		}
		queries := strings.Join(given.queries(), "\n")
		c.hasGitFilter = isSet("filter-affected") || strings.Contains(queries, "[")
		c.hasStackFilter = stackFilter.MatchString(queries)
	}
	isForAll := split.has("stack") || split.has("run-all") || isSet("all", "a", "filter", "filter-affected", "filters-file")
	if c.ConfigFile = fsutil.Absolute(c.WorkingDir, value("config")); isForAll && c.ConfigFile != "" {
		c.ConfigFile = filepath.Base(c.ConfigFile)
	}
	switch {
	case line.Command == "", isSet("help", "h"), slices.Contains(idleCommands, line.Command) && !isSet("inputs"):
		return c, false
	case split.has("stack") && !split.has("run") && line.Command != "output": // generate and clean
		return c, false
	case isSet("config") && !filekind.IsUnitFile(value("config")):
		return c, false
	}
	c.DownloadDir = fsutil.Absolute(c.WorkingDir, cmp.Or(value("download-dir"), getenv("TERRAGRUNT_DOWNLOAD")))
	if filepath.Clean(c.DownloadDir) == filepath.Join(c.WorkingDir, locate.CacheDir) { // Terragrunt takes that for no setting
		c.DownloadDir = ""
	}
	c.IsForAll = isForAll
	if isStackOutput := split.has("stack") && !split.has("run"); c.IsForAll && !isStackOutput { // which reads all units
		c.filters = given.filters()
	}
	c.IsFiltered = len(c.filters) > 0 || isSet("filter-affected") || isSet(filterFlags...)
	c.planFile = line.PlanFile()
	if c.IsForAll && isSet("out-dir") && c.planFile == "" { // Terragrunt adds the plan file of each unit
		c.outDir = fsutil.Absolute(c.WorkingDir, value("out-dir"))
		line.Words = append(line.Words, value("out-dir"))
		c.Use = line.Use()
	}
	c.plans = line.Plans()
	c.Source = value("source")
	c.experiments = split.experiments
	experiments := strings.Split(strings.Join(append(split.values["experiment"], value("experiment")), ","), ",")
	c.triesStore, c.refusesStore = isSet("experiment-mode") || slices.Contains(experiments, "cas"), isSet("no-cas")
	c.Downloads = isSet("source", "source-update")
	return c, true
}

// Generates reports whether Terragrunt generates the stacks below the working directory as part of this command.
func (c Command) Generates() bool { return c.generate != nil }

// Runs reports whether the command is certain to run the unit in dir, if there is one. Without --all, that is only the working directory.
// With it, that is each directory at or below it that the filters, if any, are certain to select.
func (c Command) Runs(dir string) bool {
	top, dir := fsutil.RealPath(c.WorkingDir), fsutil.RealPath(dir)
	if !c.IsForAll {
		return dir == top
	}
	return fsutil.IsWithin(top, dir) && (!c.IsFiltered || c.selects(filepath.Join(c.WorkingDir, fsutil.Relative(top, dir))))
}

// mayRun reports whether the command may run the unit in dir. Unlike Runs, it ignores the filters. It is false for a dependency outside the
// command's directory.
func (c Command) mayRun(dir string) bool {
	return c.IsForAll && fsutil.IsWithin(c.WorkingDir, dir) || c.Runs(dir)
}

// remaps reports whether --source-map changes a source. It is false if the matching entry maps the source to the same URL and query.
// Terragrunt replaces those two parts, and keeps the subdirectory.
func (c Command) remaps(source string) bool {
	address, _, _ := strings.Cut(source, "?")
	for entry := range strings.SplitSeq(c.sourceMap, ",") {
		if from, to, _ := strings.Cut(entry, "="); strings.HasPrefix(address+"//", from+"//") {
			return to != from+strings.TrimPrefix(source, address)
		}
	}
	return false
}

// arguments are those of Terragrunt, by what they are for.
type arguments struct {
	commands     []string            // run, run-all and stack, which come before the tool's command
	flags        map[string]string   // without the former prefix "terragrunt-"
	ofTool       []string            // also has Terragrunt's flags without a value
	ofGeneration []string            // the flags that `stack generate` needs too, as they were written
	values       map[string][]string // all those of a flag, of which flags has the last
	experiments  []string
	sourceUpdate []string // that flag, as it was written
}

func (a arguments) has(command string) bool { return slices.Contains(a.commands, command) }

// splitArguments sorts Terragrunt's arguments into its own commands, its flags, and the arguments for Terraform. It cannot tell
// Terragrunt's flags without a value from Terraform's, so those count as both. Everything after -- is for Terraform. It also collects the
// flags that our own `stack generate` needs, as they were written.
func splitArguments(args []string) arguments {
	a := arguments{flags: map[string]string{}, values: map[string][]string{}}
	hasToolCommand := false
	for i := 0; i < len(args); i++ {
		start := i
		flag, value, hasValue := strings.Cut(strings.TrimPrefix(strings.TrimLeft(args[i], "-"), "terragrunt-"), "=")
		takesValue := slices.Contains(valueFlags, flag) || slices.Contains(filterFlags, flag)
		switch {
		case args[i] == "--":
			a.ofTool = append(a.ofTool, args[i+1:]...)
			return a
		case !hasToolCommand && slices.Contains([]string{"run", "run-all", "stack"}, args[i]):
			a.commands = append(a.commands, args[i])
		case !strings.HasPrefix(args[i], "-"):
			hasToolCommand = true
			a.ofTool = append(a.ofTool, args[i])
			continue
		case hasValue:
			a.flags[flag] = value
		case takesValue && i+1 < len(args):
			i++
			a.flags[flag] = args[i]
		default:
			a.flags[flag] = "true"
			a.ofTool = append(a.ofTool, args[i]) // the next argument may be its value, as after -var
		}
		a.values[flag] = append(a.values[flag], a.flags[flag])
		if flag == "experiment" || flag == "experiment-mode" {
			a.experiments = append(a.experiments, args[start:i+1]...)
		}
		if flag == "source-update" {
			a.sourceUpdate = append(a.sourceUpdate, args[start])
		}
		if affectsGeneration(flag) {
			a.ofGeneration = append(a.ofGeneration, args[start:i+1]...)
		}
	}
	return a
}
