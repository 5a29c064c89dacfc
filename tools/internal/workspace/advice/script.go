package advice

import (
	"bytes"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Script is what a pipeline, a Makefile or a program seems to pass to Terraform. It is found by searching the text, so it only ever
// raises questions, and proves nothing. What the search does not understand is recorded too, so that it raises one.
type Script struct {
	Path             string
	SelectsWorkspace bool
	Flags            []string // the variables of -var, which override files; anyName for those that the text does not name
	Exports          []string // the variables of TF_VAR_*, which files override; likewise
	Settings         []string // those of -backend-config, except credentials
	VarFiles         []FileArgument
	BackendFiles     []FileArgument
	PassesMore       bool                // such as $ARGS, -state, or a file that it writes for Terraform to load
	OmitsVarFiles    bool                // it plans or applies, and passes no variable file
	Handles          map[string][]string // by extension, the base names of files that it uses other than as arguments
}

// FileArgument is a path in a script.
type FileArgument struct {
	Text string // with «name» for each part that is computed
	Line int    // of its command or list
}

// anyName stands for the name of a variable that a script computes.
const anyName = "<NAME>"

// noScript matches the names of prose, data, media, and the files of Terraform and Bazel. Any other file may start a deployment.
var noScript = regexp.MustCompile(`(?i)\.(md|mdx|rst|adoc|txt|html?|css|csv|log|lock|sum|map|snap|patch|diff|` +
	`svg|png|jpe?g|gif|ico|webp|pdf|mp4|woff2?|ttf|zip|gz|tgz|xz|jar|exe|so|` +
	`(tf|tofu|tfvars)(\.json)?|tfbackend|tfstate|backup|tfplan|(lock|tftest|tfmock)\.hcl|bzl|bazel)$|` +
	`^\.\w*ignore$|^(\.gitattributes|\.editorconfig|codeowners|license|readme|package-lock\.json)$`)

// MayBeScript reports whether a file with this base name is worth searching.
func MayBeScript(name string) bool { return !noScript.MatchString(name) }

var (
	// Most files have none of these words, and searching for them is much faster than the expressions.
	toolWords = []string{
		"erraform", "ERRAFORM", "tofu", "Tofu", "TOFU", "erragrunt", "tfvars", "tfbackend", "-backend-config", "-var-file",
		" -var ", " -var=", "TF_VAR_", "TF_WORKSPACE", "TF_CLI_ARGS", "TF_HTTP_", "TF_CLOUD_", "TF_STATE_",
	}

	// runnerConfig matches the files of services that run nothing but Terraform, and so need not name it.
	runnerConfig = regexp.MustCompile(`(^|/)\.?(atlantis|digger|env0|spacelift|terrateam|terramate)[./]`)

	workspaceUse = regexp.MustCompile(`(?im)(workspace|(terraform|tofu) env)["', ]+(select|new)\b|(^|[^_])TF_WORKSPACE|--workspace\b|` +
		`(select|set|new|create)_?workspace|(^|[{(,])[ \t"'-]*[\w-]*workspace(_?name)?["']?[ \t]*[:=][ \t]*["']?[^\s"'/.]`) // not a path
	exportUse = regexp.MustCompile(`TF_VAR_(\w*[$%{]?)`)
	// otherInput matches the ways to a value or a state that are no arguments: files that Terraform loads by itself, the environment
	// variables of backends, and the inputs of Azure's pipeline tasks.
	otherInput = regexp.MustCompile(`(\.auto|\bterraform)\.tfvars|(override|backend)\.tf\b|` +
		`TF_(HTTP_ADDRESS|STATE_NAME|CLOUD_(ORGANIZATION|HOSTNAME))|PG_(CONN_STR|SCHEMA_NAME)|\bbackend(AzureRm|AWS|GCP)\w+`)
)

// ReadScript searches the text of a file. ok is false if it has nothing to do with Terraform.
func ReadScript(name string, content []byte) (s Script, ok bool) {
	mentionsTool := slices.ContainsFunc(toolWords, func(word string) bool { return bytes.Contains(content, []byte(word)) })
	isForTool := mentionsTool || runnerConfig.MatchString(name)
	if !isForTool || bytes.IndexByte(content, 0) >= 0 {
		return Script{}, false
	}
	s = Script{Path: name, SelectsWorkspace: workspaceUse.Match(content), PassesMore: otherInput.Match(content)}
	for _, groups := range exportUse.FindAllStringSubmatch(string(content), -1) {
		s.Exports = append(s.Exports, variableName(groups[1]))
	}
	lines := logicalLines(string(content))
	names, plans := nameCounts{}, false
	for i, line := range lines {
		arguments := slices.Concat(flagArguments(line), inputArguments(line, lines[i+1:]))
		for _, a := range arguments {
			s.add(a, i)
		}
		s.PassesMore = s.PassesMore || hasUnknownArgument(line)
		if !inertLine.MatchString(line) {
			names.add(line, arguments)
			plans = plans || makesPlan(line)
		}
	}
	s.Handles, s.OmitsVarFiles = names.byExtension(), plans && len(s.VarFiles) == 0
	return s, true
}

var (
	plainName  = regexp.MustCompile(`^[\w-]+$`)
	credential = regexp.MustCompile(`^((access|secret)_key|(\w+_)?(token|password)|client_secret|credentials|username|http_auth)$`)
)

func variableName(text string) string {
	if plainName.MatchString(text) {
		return text
	}
	return anyName
}

func (s *Script) add(a argument, line int) {
	name, _, isAssignment := strings.Cut(a.value, "=")
	switch {
	case a.flag == varFileFlag:
		s.VarFiles = append(s.VarFiles, FileArgument{path.Clean(a.value), line})
	case a.flag == varFlag && isAssignment:
		s.Flags = append(s.Flags, variableName(name))
	case a.flag == varFlag:
		s.Flags = append(s.Flags, anyName)
	case !isAssignment:
		s.BackendFiles = append(s.BackendFiles, FileArgument{path.Clean(a.value), line})
	case !credential.MatchString(name): // no directive should have one
		s.Settings = append(s.Settings, variableName(name))
	}
}

// scriptsThat returns the paths of the module's scripts that meet a condition.
func (m Module) scriptsThat(meets func(Script) bool) (paths []string) {
	for _, s := range m.Scripts {
		if meets(s) {
			paths = append(paths, s.Path)
		}
	}
	return paths
}
