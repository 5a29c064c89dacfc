package evaluation

import (
	"cmp"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazelrc"
	"rules_tf_mirror/tools/internal/support/bazel"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// options are what the rc files change about a short command.
type options struct {
	platform  string // of the packages
	version   string // //tf:version
	fastPlans bool
	caches    []string
	distdirs  []string
	paths     []string // of the files that were read, or would be if they existed

	relativeImports []string // see bazelrc.Options
	hasLocalDeps    bool     // an option takes another module from a directory
}

var (
	// needsOwnRepositories matches the options with which Bazel has repositories that it could not download again.
	needsOwnRepositories = lazyregexp.New(`--(?:vendor_dir|nofetch|fetch=)`)

	// replacement matches the options that replace or add a module or a repository. The name is empty unless it is written out.
	replacement = lazyregexp.New(`(--(?:override|inject)_(?:module|repository))\b(?:[= ]+["']?@*([\w.+~-]+)=)?`)

	// changesSettings matches the options that apply reads. Our other flags do not affect a short command. Nor do other platforms, because
	// it runs on this machine.
	changesSettings = lazyregexp.New(`//tf:(?:version|fast_plans|rosetta)`)

	// configOption matches each --config of a script. The name is empty unless it is written out.
	configOption = lazyregexp.New(`--config\b(?:[= ]+["']?(\w[\w.-]*)["']?(?:[\s;),\]]|$))?`)

	comment = lazyregexp.New(`(?m)(?:^|[ \t])#.*`)
)

// commands are the Bazel commands whose lines in an rc file apply to `bazel run`. The line of a later command wins.
var commands = []string{"always", "common", "build", "run"}

// readOptions reads the rc files and the scripts around Bazel, and returns the options that affect a short command. It fails if it cannot
// be sure of their effect, as with an override of rules_tf_mirror, or //tf:version under a --config that may apply. It calls watch for each
// file that it reads or looks for.
func readOptions(r Request, module moduleFile, watch func(file string)) (options, error) {
	o := options{platform: hostPlatform, fastPlans: true}
	note := func(file string) {
		watch(file)
		o.paths = append(o.paths, file)
	}
	scripts, hasWrapper := scriptsAroundBazel(r, note)
	rc := bazelrc.Read(r.Workspace, scripts, note)
	o.caches, o.relativeImports = cachesOf(r, rc), rc.RelativeImports
	switch option := cmp.Or(module.optionThatChanges(scripts), changesSettings.FindString(scripts)); {
	case rc.IsUnclear:
		return o, unsupported("the path of an rc file is relative or computed, or rc files import each other")
	case !hasWrapper && os.Getenv("BAZEL_REAL") != "":
		return o, unsupported("BAZEL_REAL is set, but the workspace has no tools/bazel")
	case option != "":
		return o, unsupported("a script that starts Bazel has %s", option)
	}
	o.hasLocalDeps = replacesModule(scripts)
	isGrave := func(text string) bool {
		return strings.Contains(text, "//tf:version") || module.optionThatChanges(text) != ""
	}
	for _, line := range linesThatMayApply(rc, scripts, hasWrapper, isGrave) {
		text := strings.Join(line.Words, " ")
		if option := module.optionThatChanges(text); option != "" {
			return o, unsupported("an rc file has %s", option)
		}
		o.distdirs = append(o.distdirs, rc.Paths(line, "--distdir")...)
		o.hasLocalDeps = o.hasLocalDeps || replacesModule(text)
		for _, word := range line.Words {
			switch {
			case !changesSettings.MatchString(word):
			case line.Config != "" || line.IsUncertain:
				return o, unsupported("an rc file has %s on a line that Bazel may or may not use", word)
			case !o.apply(strings.Replace(word, "@@"+canonicalName, "@"+module.rulesName, 1), "@"+module.rulesName+"//tf:"):
				return o, unsupported("an rc file has %s", word)
			}
		}
	}
	return o, nil
}

// optionThatChanges returns the first option in text with which Bazel would evaluate rules_tf_mirror differently than this package does, or
// "". These are an override of that module or of one of its repositories, --ignore_dev_dependency, and the options of needsOwnRepositories.
func (m moduleFile) optionThatChanges(text string) string {
	for _, match := range replacement.FindAllStringSubmatch(text, -1) {
		if name := match[2]; name == "" || strings.HasPrefix(name, moduleName) || name == m.rulesName || slices.Contains(m.ownImports, name) {
			return strings.TrimSuffix(match[0], "=") // without the path
		}
	}
	if option := "--ignore_dev_dependency"; strings.Contains(text, option) { // Bazel then ignores our archive_override too
		return option
	}
	return needsOwnRepositories.FindString(text)
}

// replacesModule reports whether text has an option that overrides or injects a module, or overrides a repository. Such a module's tags may
// change without a trace in the checkout.
func replacesModule(text string) bool {
	mayHaveTags := func(match []string) bool { return match[1] != "--inject_repository" }
	return slices.ContainsFunc(replacement.FindAllStringSubmatch(text, -1), mayHaveTags)
}

// checkWorkingDirectory returns an error if one of relativeImports names another rc file in the current directory than in the workspace's
// top directory. A Bazel that starts here would import that file, which was not read.
func checkWorkingDirectory(workspace string, relativeImports []string) error {
	for _, name := range relativeImports {
		if fsutil.Exists(name) && fsutil.Canonical(name) != fsutil.Canonical(filepath.Join(workspace, name)) {
			return unsupported("an rc file imports %s from the working directory", name)
		}
	}
	return nil
}

// apply sets o from one Bazel option: //tf:version, //tf:fast_plans, or on macOS the host platform //tf:rosetta. It returns false for any
// other option, and for an invalid value. pkg is the prefix of those labels, such as "@rules_tf_mirror//tf:".
func (o *options) apply(option, pkg string) (isKnown bool) {
	name, value, hasValue := strings.Cut(option, "=")
	switch {
	case name == "--"+pkg+"version" && hasValue:
		o.version = value
	case option == "--no"+pkg+"fast_plans":
		o.fastPlans = false
	case name == "--"+pkg+"fast_plans":
		isOn, err := strconv.ParseBool(cmp.Or(value, "true"))
		o.fastPlans = isOn
		return err == nil
	case option == "--host_platform="+pkg+"rosetta" && runtime.GOOS == "darwin":
		o.platform = "darwin_amd64"
	default:
		return false
	}
	return true
}

// linesThatMayApply returns the rc lines that `bazel run` may use, ordered so that a later line wins. It leaves out the lines of a --config
// that neither the scripts, another such line nor the operating system selects. A wrapper such as tools/bazel often chooses a --config by a
// variable such as CI, so with hasWrapper, it also keeps each line for whose text isGrave is true.
func linesThatMayApply(rc bazelrc.Options, scripts string, hasWrapper bool, isGrave func(text string) bool) (lines []bazelrc.Line) {
	named := []string{"", strings.Replace(runtime.GOOS, "darwin", "macos", 1)} // see --enable_platform_specific_config
	isComputed := false
	for _, match := range configOption.FindAllStringSubmatch(scripts, -1) {
		named, isComputed = append(named, match[1]), isComputed || match[1] == ""
	}
	mayApply := func(line bazelrc.Line) bool {
		isNamed := isComputed || slices.Contains(named, line.Config)
		return slices.Contains(commands, line.Command) && (isNamed || hasWrapper && isGrave(strings.Join(line.Words, " ")))
	}
	for count := -1; count != len(lines); {
		count, lines = len(lines), slices.DeleteFunc(slices.Clone(rc.Lines), func(line bazelrc.Line) bool { return !mayApply(line) })
		for _, line := range lines {
			named = append(named, line.Values("--config")...)
		}
	}
	rank := func(line bazelrc.Line) int { return max(1, slices.Index(commands, line.Command)) } // always ranks with common
	slices.SortStableFunc(lines, func(a, b bazelrc.Line) int { return rank(a) - rank(b) })
	return lines
}

// scriptsAroundBazel returns the text of the Bazel on PATH, if that is as small as a script, and of the wrappers that Bazelisk would start
// instead, without comments. A missing wrapper is watched too, because a pull may add it.
func scriptsAroundBazel(r Request, watch func(file string)) (text string, hasWrapper bool) {
	const largeFile = 1 << 20
	read := func(file string) (exists bool) {
		watch(file)
		info, err := os.Stat(file)
		if err == nil && info.Size() < largeFile {
			text += comment.ReplaceAllString(fsutil.Load(file), "") + "\n"
		}
		return err == nil && !info.IsDir()
	}
	wrapper := bazel.Wrapper(r.Workspace, watch)
	for _, platform := range []string{"", ".x86_64", ".arm64", ".linux-x86_64", ".linux-arm64", ".darwin-x86_64", ".darwin-arm64"} {
		hasWrapper = read(wrapper+platform) || hasWrapper
	}
	if r.Bazel != "" {
		read(r.Bazel)
	}
	return text, hasWrapper
}

// cachesOf returns the repository caches to search: r.Cache if it is set, and then those of the rc files and Bazel's defaults.
func cachesOf(r Request, rc bazelrc.Options) []string {
	if r.Cache == "" {
		return rc.RepositoryCaches()
	}
	return append([]string{r.Cache}, rc.RepositoryCaches()...)
}

// Caches returns the repository caches in which the store finds archives after Bazel has built the settings. It returns none if the rc
// files are unclear, or if Bazel's own repositories have to serve, as with a vendor directory, which may lack the archives' repositories.
func Caches(r Request) []string {
	unwatched := func(string) {}
	scripts, hasWrapper := scriptsAroundBazel(r, unwatched)
	rc := bazelrc.Read(r.Workspace, scripts, unwatched)
	hasOption := func(line bazelrc.Line) bool { return slices.ContainsFunc(line.Words, needsOwnRepositories.MatchString) }
	lines := linesThatMayApply(rc, scripts, hasWrapper, needsOwnRepositories.MatchString)
	if rc.IsUnclear || needsOwnRepositories.MatchString(scripts) || slices.ContainsFunc(lines, hasOption) {
		return nil
	}
	return cachesOf(r, rc)
}
