package advice

import (
	"bytes"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Script is what a pipeline, a Makefile or a shell script seems to pass to Terraform. It is found by searching the text, so it only
// ever raises questions, and proves nothing.
type Script struct {
	Path             string
	SelectsWorkspace bool
	Flags            []string // the variables of -var, which override files
	Exports          []string // the variables of TF_VAR_*, which files override
	Settings         []string // those of -backend-config that locate a state
	VarFiles         []string // base names, with * for what is computed
}

var scriptName = regexp.MustCompile(`(?i)^[^.]+$|\.(sh|bash|zsh|ps1|bat|cmd|mk|py|rb|rake|groovy|just|env|toml|ya?ml)$|` +
	`^(jenkins|make)file|^\.envrc$`)

// MayBeScript reports whether a file with this base name is worth searching.
func MayBeScript(name string) bool { return scriptName.MatchString(name) }

var (
	// Most files have none of these words, and searching for them is much faster than the expressions.
	toolWords = strings.Fields("erraform ERRAFORM tofu Tofu TOFU tfvars TF_VAR_ TF_WORKSPACE TF_CLI_ARGS -backend-config -var-file")

	computed = regexp.MustCompile(`\$?\{\{.*?\}\}|\$?\{\w[^{}\n]*\}|\$\([^()\n]*\)|\$\w+`)

	workspaceUse = regexp.MustCompile(`(?m)workspace["', ]+(select|new)\b|TF_WORKSPACE|^[ \t-]*(\w+[_-])?workspace:[ \t]*\S`)
	flagUse      = regexp.MustCompile(`-var[ ="',\\]+(?:f["'])?([\w-]+)=`)
	exportUse    = regexp.MustCompile(`TF_VAR_(\w+)`)
	settingUse   = regexp.MustCompile(`backend[-_]config[ =:"',\\|\n]+(?:f["'])?(\w+) *=`)
	varFileUse   = regexp.MustCompile(`var[-_]file[ =:"',\\]+(?:f["'])?([\w*./"'-]*[\w*])`)
)

// ReadScript searches the text of a file. ok is false if it has nothing to do with Terraform.
func ReadScript(name string, content []byte) (s Script, ok bool) {
	if !slices.ContainsFunc(toolWords, func(word string) bool { return bytes.Contains(content, []byte(word)) }) {
		return Script{}, false
	}
	text := computed.ReplaceAllString(string(content), "*")
	s = Script{
		Path: name, SelectsWorkspace: workspaceUse.MatchString(text), Flags: captures(flagUse, text), Exports: captures(exportUse, text),
	}
	s.Settings = slices.DeleteFunc(captures(settingUse, text), func(name string) bool { return !slices.Contains(locatingSettings, name) })
	for _, file := range captures(varFileUse, text) {
		s.VarFiles = append(s.VarFiles, path.Base(strings.NewReplacer(`"`, "", "'", "").Replace(file)))
	}
	return s, true
}

func captures(expression *regexp.Regexp, text string) (found []string) {
	for _, groups := range expression.FindAllStringSubmatch(text, -1) {
		found = append(found, groups[1])
	}
	slices.Sort(found)
	return slices.Compact(found)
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

// passesOtherFile reports whether the script has a -var-file that is none of some files.
func (s Script) passesOtherFile(files []File) bool {
	return slices.ContainsFunc(s.VarFiles, func(pattern string) bool {
		return !slices.ContainsFunc(files, func(f File) bool {
			matches, _ := path.Match(pattern, path.Base(f.Path)) // its only special character is *
			return matches
		})
	})
}
