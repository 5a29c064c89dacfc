package advice

import (
	"maps"
	"slices"
	"strings"
)

// fileKind is what the questions about variable files and backend files differ in.
type fileKind struct {
	key, flag string
	families  []family
	others    []File
	arguments func(Script) []FileArgument
}

func fileKinds(l layout) []fileKind {
	return []fileKind{
		{"var_files=", varFileFlag, l.values, l.otherValues, func(s Script) []FileArgument { return s.VarFiles }},
		{"backend_files=", backendFlag, l.backends, l.otherBackends, func(s Script) []FileArgument { return s.BackendFiles }},
	}
}

// ask returns the questions about further files, and adds their blanks to the words of a directive. A later file overrides an earlier
// one, so a blank stands where a script has the file. Failing that, it precedes the files of the environments, as shared files do.
func (k fileKind) ask(m Module, words []string) (withBlanks []string, questions []Question) {
	blank, evidence := k.key+"<FILE>", pathsOf(k.others)
	var at sides
	for _, s := range m.Scripts {
		if shown, exist := s.otherFiles(k.arguments(s), m.Dir, k.families); exist {
			evidence = append(evidence, s.Path)
			at = sides{at.before || shown.before, at.after || shown.after}
		}
	}
	if len(evidence) == 0 {
		return words, nil
	}
	text := "what else is passed with -" + k.flag + ", or instead. Later files override earlier ones, so check the order"
	questions = []Question{{blank, text, evidence}}
	for _, f := range k.others {
		if f.Excess != "" {
			questions = append(questions, Question{blank, "no root can use this file, because " + f.Excess, []string{f.Path}})
		}
	}
	first := slices.IndexFunc(words, func(word string) bool { return strings.HasPrefix(word, k.key) })
	if first >= 0 && (at.before || !at.after) {
		words = slices.Insert(words, first, blank)
	}
	if at.after {
		words = append(words, blank)
	}
	return words, questions
}

// stateFacts are what is known about the states of a module's environments.
type stateFacts struct {
	hasOtherQuestion bool // about a backend file or a setting, whose answer may locate the states
	hasWorkspaces    bool // there is a sign of them
	isPartial        bool // the block and the files do not locate a state
	areDistinct      bool // each has a known state of its own
}

// blank returns the blank that is still needed to locate the states, or "".
func (f stateFacts) blank() string {
	switch {
	case f.areDistinct, f.hasOtherQuestion:
		return ""
	case f.isPartial:
		return settingBlank
	case f.hasWorkspaces:
		return ""
	}
	return stateBlank
}

const (
	settingBlank = "backend_config=<NAME>=<VALUE>"
	stateBlank   = "<STATE>"
)

var stateTexts = map[string]string{
	settingBlank: "the settings that complete the backend. A file of them goes into backend_files",
	stateBlank:   "what gives each environment its own state: workspace=…, backend_config=NAME=VALUE or backend_files=…",
}

func stateQuestions(m Module, l layout, users map[string]int) (questions []Question) {
	scripts := map[string][]string{}
	for _, s := range m.Scripts {
		for _, name := range s.Settings {
			scripts[name] = append(scripts[name], s.Path)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(scripts)) {
		const text = "what a script passes with -backend-config. Leave out a secret"
		questions = append(questions, Question{"backend_config=" + name + "=<VALUE>", text, scripts[name]})
	}
	backendFiles, signs := filesOf(l.backends), workspaceSigns(m, l)
	isUnknown := func(f File) bool { return f.State == "" }
	isDoubtful := func(f File) bool { return isUnknown(f) || users[f.State] > 1 }
	facts := stateFacts{
		hasOtherQuestion: len(questions)+len(l.otherBackends) > 0,
		hasWorkspaces:    len(signs) > 0,
		isPartial:        m.IsPartial && (len(backendFiles) == 0 || slices.ContainsFunc(backendFiles, isUnknown)),
		areDistinct:      len(backendFiles) > 0 && !slices.ContainsFunc(backendFiles, isDoubtful),
	}
	if blank := facts.blank(); blank != "" {
		questions = append(questions, Question{Blank: blank, Text: stateTexts[blank]})
	}
	if facts.hasWorkspaces {
		const text = "the Terraform workspace of each environment, such as {env}, {dir}-{env} or default"
		questions = append(questions, Question{"workspace=<WORKSPACE>", text, signs})
	}
	return questions
}

func workspaceSigns(m Module, l layout) []string {
	signs := m.scriptsThat(func(s Script) bool { return s.SelectsWorkspace })
	if m.UsesWorkspace {
		signs = append(signs, "terraform.workspace")
	}
	hasPrefix := func(f File) bool { return f.sets("workspace_key_prefix") || f.sets("workspace_dir") }
	if m.IsTagged || m.HasWorkspacePrefix || slices.ContainsFunc(filesOf(l.backends), hasPrefix) {
		signs = append(signs, "the backend's settings")
	}
	return signs
}

func variableQuestions(m Module, l layout) (questions []Question) {
	const text = "the values that come from no file. Leave out a secret, and pass it as TF_VAR_NAME"
	isOverridden := func(name string, s Script) bool {
		return slices.Contains(m.Preset, name) || l.areOwn && !s.OmitsVarFiles && setInAll(l.values, name)
	}
	for _, name := range m.Variables {
		sets := func(f File) bool { return f.sets(name) }
		hasValue := slices.Contains(m.Preset, name) || setInAll(l.values, name) || slices.ContainsFunc(l.otherValues, sets)
		namesEnvironment := environmentVariable.MatchString(name) && !slices.ContainsFunc(filesOf(l.values), sets)
		scripts := m.scriptsThat(func(s Script) bool {
			return slices.Contains(s.Flags, name) || !isOverridden(name, s) && slices.Contains(s.Exports, name)
		})
		needsValue := slices.Contains(m.Required, name) || namesEnvironment
		if len(scripts) > 0 || needsValue && !hasValue {
			questions = append(questions, Question{"tfvars=" + name + "=<VALUE>", text, scripts})
		}
	}
	computesName := func(s Script) bool { return slices.Contains(s.Flags, anyName) || slices.Contains(s.Exports, anyName) }
	if scripts := m.scriptsThat(computesName); len(scripts) > 0 && len(m.Variables) > 0 {
		questions = append(questions, Question{"tfvars=" + anyName + "=<VALUE>", text, scripts})
	}
	return questions
}

func argumentQuestions(m Module, l layout) (questions []Question) {
	ask := func(text string, meets func(Script) bool) {
		if scripts := m.scriptsThat(meets); len(scripts) > 0 {
			questions = append(questions, Question{"<ARGUMENTS>", text, scripts})
		}
	}
	files := filesOf(slices.Concat(l.values, l.backends))
	ask("the values or state settings in a script's other arguments, or in the files that it writes",
		func(s Script) bool { return s.PassesMore || s.mayWrite(files) })
	ask("whether var_files is right, since a script plans or applies without -var-file",
		func(s Script) bool { return s.OmitsVarFiles && len(l.values) > 0 })
	return questions
}
