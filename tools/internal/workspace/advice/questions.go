package advice

import (
	"maps"
	"slices"
)

func fileQuestions(m Module, l layout) (questions []Question) {
	const varFile, backendFile = "var_files=<FILE>", "backend_files=<FILE>"
	if len(l.otherValues) > 0 {
		questions = append(questions, Question{varFile, "which variable files are passed, and in which order", pathsOf(l.otherValues)})
	}
	passesVarFile := func(s Script) bool { return s.passesOtherFile(s.VarFiles, m.Dir, l.values) }
	if scripts := m.scriptsThat(passesVarFile); len(scripts) > 0 {
		questions = append(questions, Question{varFile, "the file that a script passes with -var-file", scripts})
	}
	if len(l.otherBackends) > 0 {
		questions = append(questions, Question{backendFile, "which backend files are passed, and in which order", pathsOf(l.otherBackends)})
	}
	passesBackendFile := func(s Script) bool { return s.passesOtherFile(s.BackendFiles, m.Dir, l.backends) }
	if scripts := m.scriptsThat(passesBackendFile); len(scripts) > 0 {
		questions = append(questions, Question{backendFile, "the file or setting that a script passes with -backend-config", scripts})
	}
	return questions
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
	isOverridden := func(name string) bool {
		return slices.Contains(m.Preset, name) || l.areOwn && setInAll(l.values, name)
	}
	for _, name := range m.Variables {
		sets := func(f File) bool { return f.sets(name) }
		hasValue := slices.Contains(m.Preset, name) || setInAll(l.values, name) || slices.ContainsFunc(l.otherValues, sets)
		namesEnvironment := environmentVariable.MatchString(name) && !slices.ContainsFunc(filesOf(l.values), sets)
		scripts := m.scriptsThat(func(s Script) bool {
			return slices.Contains(s.Flags, name) || !isOverridden(name) && slices.Contains(s.Exports, name)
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

func argumentQuestions(m Module) []Question {
	scripts := m.scriptsThat(func(s Script) bool { return s.PassesMore })
	if len(scripts) == 0 {
		return nil
	}
	return []Question{{"<ARGUMENTS>", "the values or state settings in a script's other arguments, or in the files that it writes", scripts}}
}
