package advice

import (
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/environment"
)

// Suggestion is a directive, with a question for each of its blanks.
type Suggestion struct {
	Dir       string
	Directive string // its value
	Questions []Question
	Signs     []string // of environments, in the configuration
	Files     []string // that it accounts for
}

// Question is something that the files leave open.
type Question struct {
	Blank    string // as the directive has it
	Text     string
	Evidence []string // what raises it
}

// Suggest returns a suggestion for each module. list shows the files that a directive would find.
func Suggest(modules []Module, list environment.Lister) (all []Suggestion) {
	layouts, users := make([]layout, len(modules)), map[string]int{}
	for i, m := range modules {
		layouts[i] = layoutOf(m)
		for _, f := range filesOf(layouts[i].backends) {
			users[f.State]++
		}
	}
	for i, m := range modules {
		all = append(all, suggest(m, layouts[i], users, list))
	}
	return all
}

// suggest is Suggest for one module. users counts the environments of all modules by their state.
func suggest(m Module, l layout, users map[string]int, list environment.Lister) Suggestion {
	words := slices.Concat(patternWords("var_files=", l.values), patternWords("backend_files=", l.backends))
	found, isUsable := discover(m.Dir, words, list)
	var questions []Question
	switch {
	case len(l.names) == 0, !l.areOwn, !isUsable:
		questions = append(questions, Question{"envs=<NAMES>", "the environments that exist, separated by commas", l.names})
	case !slices.Equal(found, l.names): // the patterns would also match a sample, or no file makes an environment
		words = slices.Insert(words, 0, "envs="+strings.Join(l.names, ","))
	}
	if offered := filesOf(slices.Concat(l.values, l.backends)); !l.areOwn && len(offered) > 0 {
		questions = append(questions, Question{"envs=<NAMES>", "whether these files are this module's, or another's", pathsOf(offered)})
	}
	for _, kind := range fileKinds(l) {
		var asked []Question
		words, asked = kind.ask(m, words)
		questions = append(questions, asked...)
	}
	questions = slices.Concat(questions, stateQuestions(m, l, users), variableQuestions(m, l), argumentQuestions(m, l))
	for _, q := range questions {
		if !slices.Contains(words, q.Blank) {
			words = append(words, q.Blank)
		}
	}
	files := slices.Concat(filesOf(l.values), filesOf(l.backends), l.otherValues, l.otherBackends)
	return Suggestion{Dir: m.Dir, Directive: strings.Join(words, " "), Questions: questions, Signs: m.signs(), Files: pathsOf(files)}
}

func patternWords(key string, all []family) (words []string) {
	for _, f := range all {
		words = append(words, key+environment.Quote(f.pattern))
	}
	return words
}

// discover returns the environments that sync would find with some words, in the BUILD file of any directory above the module.
func discover(dir string, words []string, list environment.Lister) (names []string, isUsable bool) {
	directive, err := environment.Parse(path.Dir(dir), strings.Join(words, " "))
	if err != nil {
		return nil, false
	}
	for _, env := range directive.Expand(dir, list) {
		names = append(names, env.Name)
	}
	return names, true
}

// SuggestForUnused returns the value of a directive for files of no known root module.
func SuggestForUnused(files []File) string {
	var varFiles, backendFiles []File
	for _, f := range files {
		if environment.IsBackendFile(f.Path) {
			backendFiles = append(backendFiles, f)
		} else {
			varFiles = append(varFiles, f)
		}
	}
	words := []string{"envs=<NAMES>"}
	describe := func(key string, files []File, names []string) {
		if found := completeFamilies(".", files, names); len(found) == 1 {
			words = append(words, key+environment.Quote("//"+found[0].pattern))
		} else if len(files) > 0 {
			words = append(words, key+"<FILE>")
		}
	}
	describe("var_files=", varFiles, namesOfValues(".", varFiles))
	describe("backend_files=", backendFiles, namesOfStates(".", backendFiles))
	if len(backendFiles) == 0 {
		words = append(words, stateBlank)
	}
	return strings.Join(words, " ")
}
