package advice

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/environment"
)

// List joins texts, each once. It may leave some out.
type List func(texts []string) string

// Warnings returns one message for each distinct directive. roots are the directories of all root modules that would inherit a
// directive from above, whether they have a suggestion or not.
func Warnings(all []Suggestion, roots []string, list List) (warnings []string) {
	groups := map[string][]Suggestion{}
	for _, s := range all {
		groups[s.Directive] = append(groups[s.Directive], s)
	}
	for _, directive := range slices.Sorted(maps.Keys(groups)) {
		warnings = append(warnings, describe(groups[directive], roots, list))
	}
	return warnings
}

func describe(group []Suggestion, roots []string, list List) string {
	var dirs, signs, files []string
	var questions []Question
	for _, s := range group {
		dirs = append(dirs, s.Dir)
		signs = append(signs, s.Signs...)
		files = append(files, s.Files...)
		questions = append(questions, s.Questions...)
	}
	found := slices.Compact(slices.Sorted(slices.Values(signs)))
	if len(files) > 0 {
		found = append(found, "files that no root uses ("+list(files)+")")
	}
	lines := []string{fmt.Sprintf("%s: found %s.", list(dirs), strings.Join(found, ", ")),
		"Without a directive, sync writes one root with the defaults. To confirm that, add the directive below without any settings."}
	action := "For one root per environment, add this directive"
	if len(questions) > 0 {
		lines = append(lines, "The files do not tell:")
		lines = append(lines, describeQuestions(questions, list)...)
		action = "For one root per environment, fill in or delete those parts, and add the directive"
	}
	lines = append(lines, action+" to "+place(dirs, roots, list)+":", "  # "+environment.ShortKeyword+" "+group[0].Directive)
	return strings.Join(lines, "\n  ")
}

// describeQuestions returns a line for each distinct text.
func describeQuestions(questions []Question, list List) (lines []string) {
	var texts []string
	blanks, evidence := map[string][]string{}, map[string][]string{}
	for _, q := range questions {
		if blanks[q.Text] == nil {
			texts = append(texts, q.Text)
		}
		blanks[q.Text] = append(blanks[q.Text], q.Blank)
		evidence[q.Text] = append(evidence[q.Text], q.Evidence...)
	}
	for _, text := range texts {
		line := fmt.Sprintf("  %s: %s", list(blanks[text]), text)
		if len(evidence[text]) > 0 {
			line += " (seen: " + list(evidence[text]) + ")"
		}
		lines = append(lines, line)
	}
	return lines
}

// place says where a directive belongs. It is the common directory of the modules only if no other root module would inherit it there.
func place(dirs, roots []string, list List) string {
	isMeant := map[string]bool{}
	common := dirs[0]
	for _, dir := range dirs {
		isMeant[dir] = true
		for !contains(common, dir) {
			common = path.Dir(common)
		}
	}
	others := slices.DeleteFunc(slices.Clone(roots), func(root string) bool { return isMeant[root] || !contains(common, root) })
	text := path.Join(common, "BUILD.bazel")
	if len(others) > 0 && len(dirs) > 1 {
		text = "the BUILD file of each of these modules. In " + text + " it would also apply to " + list(others)
	}
	heirs := slices.DeleteFunc(others, func(root string) bool {
		return !slices.ContainsFunc(dirs, func(dir string) bool { return contains(dir, root) })
	})
	if len(heirs) > 0 {
		text += ". The root modules below (" + list(heirs) + ") inherit it, unless you give them their own or an empty one"
	}
	return text
}

func contains(dir, name string) bool {
	return dir == "." || name == dir || strings.HasPrefix(name, dir+"/")
}
