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
}

// ownRepositories matches the options with which Bazel has repositories that it could not download again.
const ownRepositories = `--(?:vendor_dir|nofetch|fetch=)`

var (
	needsOwnRepositories = lazyregexp.New(`(?m)^[^#\n]*` + ownRepositories)

	// changesModules matches the options that make Bazel read other modules or tags.
	changesModules = lazyregexp.New(
		`(?m)^[^#\n]*(?:--(?:override_module|override_repository|inject_repository|ignore_dev_dependency)|` + ownRepositories + `)`)

	// changesSettings matches the options that apply reads. Our other flags do not affect a short command.
	changesSettings = lazyregexp.New(`(?m)^[^#\n]*(?://tf:(?:version|fast_plans)|--(?:host_platform|platforms)\b)`)

	computesConfig = lazyregexp.New(`--config[= ]\S*\$`)
)

// commands are those whose lines reach `bazel run`. A later one wins.
var commands = []string{"always", "common", "build", "run"}

func readOptions(r Request, rulesName string, watch func(file string)) (options, error) {
	o := options{platform: hostPlatform, fastPlans: true}
	note := func(file string) {
		watch(file)
		o.paths = append(o.paths, file)
	}
	scripts, hasWrapper := scriptsAroundBazel(r, note)
	rc := bazelrc.Read(r.Workspace, scripts, note)
	o.caches = cachesOf(r, rc)
	switch {
	case rc.IsUnclear:
		return o, unsupported("the path of an rc file is relative, computed or escaped")
	case !hasWrapper && os.Getenv("BAZEL_REAL") != "":
		return o, unsupported("a script other than tools/bazel starts Bazel")
	case changesModules.MatchString(scripts), changesSettings.MatchString(scripts):
		return o, unsupported("a script passes Bazel such an option")
	}
	for _, line := range linesThatMayApply(rc, scripts, hasWrapper) {
		o.distdirs = append(o.distdirs, rc.Paths(line, "--distdir")...)
		isPlain := line.Config == "" && !line.IsUncertain
		for _, word := range line.Words {
			switch {
			case changesModules.MatchString(word):
				return o, unsupported("the option %s", word)
			case !changesSettings.MatchString(word):
			case !isPlain || !o.apply(strings.Replace(word, "@@"+canonicalName, "@"+rulesName, 1), "@"+rulesName+"//tf:"):
				return o, unsupported("the option %s", word)
			}
		}
	}
	return o, nil
}

// apply reports whether it knows an option. pkg begins the labels of our flags.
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

// linesThatMayApply leaves out only a --config that nothing names. A wrapper often chooses one by a variable such as CI, so with a wrapper,
// any line may select the tool's version or change the modules.
func linesThatMayApply(rc bazelrc.Options, scripts string, hasWrapper bool) (lines []bazelrc.Line) {
	named := []string{"", strings.Replace(runtime.GOOS, "darwin", "macos", 1)} // see --enable_platform_specific_config
	mayApply := func(line bazelrc.Line) bool {
		text := strings.Join(line.Words, " ")
		isGrave := hasWrapper && (strings.Contains(text, "//tf:version") || changesModules.MatchString(text))
		isNamed := slices.Contains(named, line.Config) || strings.Contains(scripts, line.Config) || computesConfig.MatchString(scripts)
		return slices.Contains(commands, line.Command) && (isNamed || isGrave)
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

// scriptsAroundBazel returns the text of the Bazel on PATH, if that is a script, and of the wrappers that Bazelisk would start instead.
// A missing wrapper is watched too, because a pull may add it.
func scriptsAroundBazel(r Request, watch func(file string)) (text string, hasWrapper bool) {
	const largeFile = 1 << 20
	read := func(file string) (exists bool) {
		watch(file)
		info, err := os.Stat(file)
		if err == nil && info.Size() < largeFile {
			text += fsutil.Load(file) + "\n"
		}
		return err == nil && !info.IsDir()
	}
	for _, platform := range []string{"", ".x86_64", ".arm64", ".linux-x86_64", ".linux-arm64", ".darwin-x86_64", ".darwin-arm64"} {
		hasWrapper = read(filepath.Join(r.Workspace, "tools", "bazel"+platform)) || hasWrapper
	}
	if r.Bazel != "" {
		read(r.Bazel)
	}
	return text, hasWrapper
}

func cachesOf(r Request, rc bazelrc.Options) []string {
	if r.Cache == "" {
		return rc.RepositoryCaches()
	}
	return append([]string{r.Cache}, rc.RepositoryCaches()...)
}

// Caches returns where the store finds archives after Bazel has answered. It returns none if Bazel's own repositories have to serve, as
// with a vendor directory, which may lack those of the archives.
func Caches(r Request) []string {
	unwatched := func(string) {}
	scripts, hasWrapper := scriptsAroundBazel(r, unwatched)
	rc := bazelrc.Read(r.Workspace, scripts, unwatched)
	hasOption := func(line bazelrc.Line) bool { return slices.ContainsFunc(line.Words, needsOwnRepositories.MatchString) }
	lines := linesThatMayApply(rc, scripts, hasWrapper)
	if rc.IsUnclear || needsOwnRepositories.MatchString(scripts) || slices.ContainsFunc(lines, hasOption) {
		return nil
	}
	return cachesOf(r, rc)
}
