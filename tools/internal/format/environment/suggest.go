package environment

import (
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
)

var backendFile = regexp.MustCompile(`\.tfbackend$|((^|[/._-])backends?([/._-].*)?|^state/.*)\.(hcl|conf|config|cfg)$|` +
	`(^|[/.])backend([._-][^/]*)?\.tfvars$|^backends/.*\.tfvars$`)

// IsBackendFile reports whether a path looks like that of a file for -backend-config.
func IsBackendFile(name string) bool {
	nearest := path.Join(path.Base(path.Dir(name)), path.Base(name))
	isTerraform := strings.Contains(name, ".tftest.") || strings.Contains(name, ".tfmock.") || path.Base(name) == ".terraform.lock.hcl"
	return backendFile.MatchString(nearest) && !isTerraform && path.Base(name) != "terragrunt.hcl"
}

// IsVarFile reports whether a path is that of a variable file.
func IsVarFile(name string) bool { return path.Ext(strings.TrimSuffix(name, ".json")) == ".tfvars" }

var sample = regexp.MustCompile(`(^|[/._-])(example|sample|template)[._-][^/]*$|(^|/)(tests|testdata|examples?|fixtures)/`)

// HoldsValues reports whether a path looks like that of a variable or backend file, and not like a sample or the input of a test.
func HoldsValues(name string) bool {
	switch path.Ext(name) {
	case ".tf", ".md": // most files, and the expressions are slow
		return false
	}
	return (IsVarFile(name) || IsBackendFile(name)) && !sample.MatchString(name)
}

// Layout is what sync sees of a root module that declares no environment.
type Layout struct {
	Dir      string
	Files    []string // unused variable and backend files that are below it, or have its name in their path
	Shared   []string // unused variable files that are named after no root module
	Required []string // variables without a default

	PartialBackend bool
	TaggedCloud    bool // a cloud block selects workspaces by tags
	PrefixedRemote bool // the remote backend selects them by a prefix
	UsesWorkspace  bool
}

var environmentVariable = regexp.MustCompile(`^(env|environment|stage)(_name)?$`)

// Suggest returns the value of the directive that would fit, and the files that it would use.
func Suggest(l Layout) (value string, used []string) {
	var words []string
	backendFiles := slices.DeleteFunc(slices.Clone(l.Files), func(name string) bool { return !IsBackendFile(name) })
	varFiles := slices.DeleteFunc(slices.Clone(l.Files), IsBackendFile)
	values, used := l.commonPattern(varFiles)
	if values != "" {
		shared, files := l.sharedPatterns(values, used)
		for _, pattern := range append(shared, values) {
			words = append(words, "var_files="+pattern)
		}
		used = append(used, files...)
	}
	backend, files := l.commonPattern(backendFiles)
	used = append(used, files...)
	if len(words) == 0 && backend == "" {
		words = append(words, "envs=dev,prod")
	}
	switch {
	case backend != "":
		words = append(words, "backend_files="+backend)
	case l.TaggedCloud:
		words = append(words, "workspace={dir}-{env}")
	case l.PartialBackend:
		words = append(words, "backend_files={env}.tfbackend")
	default:
		words = append(words, "workspace={env}")
	}
	if i := slices.IndexFunc(l.Required, environmentVariable.MatchString); i >= 0 && values == "" {
		words = append(words, "tfvars="+l.Required[i]+"={env}")
	}
	return strings.Join(words, " "), used
}

// SuggestShared returns the value of a directive that would use files of no known root module.
func SuggestShared(files []string) string {
	value, _ := Suggest(Layout{Dir: ".", Files: files})
	return strings.ReplaceAll(value, "_files=", "_files=//")
}

// commonPattern returns the pattern that the most files match, and those files.
func (l Layout) commonPattern(files []string) (best string, matched []string) {
	byPattern := map[string][]string{}
	var patterns []string
	for _, file := range files {
		for _, pattern := range l.generalize(file) {
			patterns = append(patterns, pattern)
			byPattern[pattern] = append(byPattern[pattern], file)
		}
	}
	for _, pattern := range patterns {
		if len(byPattern[pattern]) > len(matched) {
			best, matched = pattern, byPattern[pattern]
		}
	}
	return best, matched
}

var (
	pathWord      = regexp.MustCompile(`[^/.]+`)
	accountNumber = regexp.MustCompile(`\.\d+\.`)
	// fixedPrefix matches the part of a word that says what kind of file it is.
	fixedPrefix = regexp.MustCompile(`^(\{dir\}|terraform|backends?|state|config|conf|cfg|hcl|json|tfvars|tfbackend|auto|s3|` +
		`envs?|environments?|vars|variables|values)([_-]|$)`)
)

// generalize returns the patterns that have {env} for one word of a path, the likeliest first.
func (l Layout) generalize(file string) (patterns []string) {
	name := accountNumber.ReplaceAllString(l.relative(file), ".*.")
	if strings.HasPrefix(name, "../") {
		name = pathWord.ReplaceAllStringFunc(name, func(word string) string {
			if word == path.Base(l.Dir) {
				return dirName
			}
			return word
		})
	}
	words := pathWord.FindAllStringIndex(name, -1)
	base := strings.LastIndex(name, "/") + 1
	inBase := slices.IndexFunc(words, func(at []int) bool { return at[0] >= base })
	slices.Reverse(words[:inBase])
	for _, at := range slices.Concat(words[inBase:], words[:inBase]) {
		if start := at[0] + len(fixedPrefix.FindString(name[at[0]:at[1]])); start < at[1] && name[start] != '*' {
			patterns = append(patterns, name[:start]+envName+name[at[1]:])
		}
	}
	return patterns
}

// sharedPatterns returns patterns for the shared files that stand beside each file of a pattern, and those files.
func (l Layout) sharedPatterns(pattern string, files []string) (patterns, used []string) {
	if !strings.Contains(path.Base(pattern), dirName) {
		return nil, nil
	}
	byName := map[string][]string{}
	for _, shared := range l.Shared {
		isBeside := slices.ContainsFunc(files, func(file string) bool { return path.Dir(file) == path.Dir(shared) })
		if isBeside && !config.IsAutoLoaded(path.Base(shared)) {
			byName[path.Base(shared)] = append(byName[path.Base(shared)], shared)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		if len(byName[name]) == len(files) {
			patterns = append(patterns, path.Join(path.Dir(pattern), name))
			used = append(used, byName[name]...)
		}
	}
	return patterns, used
}

func (l Layout) relative(file string) string {
	name, _ := filepath.Rel(l.Dir, file)
	return filepath.ToSlash(name)
}

// Signs returns what suggests that the module has environments.
func (l Layout) Signs() (signs []string) {
	for sign, found := range map[string]bool{
		"a partial backend": l.PartialBackend, "workspace tags": l.TaggedCloud, "a workspace prefix": l.PrefixedRemote,
		"terraform.workspace": l.UsesWorkspace,
	} {
		if found {
			signs = append(signs, sign)
		}
	}
	return signs
}
