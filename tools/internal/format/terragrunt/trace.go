package terragrunt

import (
	"cmp"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/partial"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Trace is all that the plan of a unit depends on, besides its source and the files in its directory. Its paths are absolute. Its values
// still have a placeholder for the top of the checkout; see [Localize].
type Trace struct {
	Reads
	Relative []string // what may be a relative path that it passes on, such as "../policy.json". Terraform starts it from the source

	IsExcluded    bool // from every plan, by an exclude block or by skip
	MayBeExcluded bool // it has an exclude block, which may apply in some runs
	NeedsValues   bool // that no stack file supplies, so it is a template

	// These are for a source that cannot be computed.
	Sources             []Guess // the directories that it may be
	MayHaveRemoteSource bool

	Dependencies []Dependency
	Backend      *config.Backend // of remote_state; nil without one. Its Type is empty and its Settings are nil if they are unknown

	Inputs       map[string]cty.Value
	VarFiles     []string // of extra_arguments
	MaySetOthers bool     // any variable may get a value that neither Inputs nor VarFiles has
}

// Dependency is a unit or a stack that Terragrunt runs first.
type Dependency struct {
	Value
	ReadsOutputs bool
	Guesses      []Guess // of an unknown path; none if it may be any
}

// trace evaluates the rest of a unit. Locking is lazy, and never reaches a hook, an unused local or the settings of remote_state.
func (s *scope) trace(t *Trace, ofFiles map[string]cty.Value) {
	t.Inputs, t.Backend = s.mergedInputs(), s.remoteState()
	maps.Copy(t.Inputs, ofFiles)
	for _, text := range textsIn(cty.ObjectVal(ofFiles)) {
		s.noteText(t, text)
	}
	isMerged := map[*scope]bool{}
	for _, layer := range s.layers() {
		if layer.scope == nil {
			t.HasUnknownConfiguration, t.MaySetOthers = true, true
		} else if layer.isMerged {
			isMerged[layer.scope] = true
			layer.scope.traceBlocks(t, layer.scope.blocks)
			t.MaySetOthers = t.MaySetOthers || !layer.scope.ownInputs().IsKnown()
		}
	}
	merged, _ := s.merged()
	t.IsExcluded, t.MayBeExcluded = s.isExcluded(), len(merged[blockKey{kind: "exclude"}]) > 0
	if source := merged[terraformKey]["source"]; source.source().Unknown.IsSet() {
		s.traceSources(t, source)
	}
	s.traceDependencies(t)
	s.traceAutoinclude(t)
	for i := 0; i < len(s.opened); i++ { // evaluating one file may open others
		other := s.opened[i]
		if other.localsNamed(""); !isMerged[other] {
			other.traceDependencies(t) // it exposes their outputs
		}
	}
	t.HasUnknownConfiguration = t.HasUnknownConfiguration || s.expressions > maxExpressions
}

// isExcluded is false if that depends on a run, as on a feature flag.
func (s *scope) isExcluded() bool {
	merged, _ := s.merged()
	exclude := merged[blockKey{kind: "exclude"}]
	coversPlan := func(action Value) bool {
		return slices.Contains([]string{"all", "all_except_output", "plan", "apply"}, action.Text)
	}
	return merged[blockKey{}]["skip"].text().Text == "true" ||
		exclude["if"].text().Text == "true" && slices.ContainsFunc(exclude["actions"].texts(), coversPlan)
}

// ownPaths are the attributes whose paths Terragrunt uses itself, by the kind of their block. No program gets those as an argument.
var ownPaths = map[string][]string{
	"extra_arguments": {"required_var_files", "optional_var_files"}, // see traceArguments

	"": {"download_dir"}, "terraform": {"source"}, "include": {"path"}, "dependency": {"config_path"}, "dependencies": {"paths"},
	"before_hook": {"working_dir"}, "after_hook": {"working_dir"}, "error_hook": {"working_dir"}, "catalog": {"urls"},
}

// traceBlocks evaluates each attribute of some blocks, and notes the paths in its value.
func (s *scope) traceBlocks(t *Trace, blocks []block) {
	for _, b := range blocks {
		if b.kind == "locals" {
			continue
		}
		all := s.fieldsOf(b)
		for _, name := range slices.Sorted(maps.Keys(all)) {
			if !slices.Contains(ownPaths[b.kind], name) {
				s.traceField(t, all[name], map[string]bool{})
			}
		}
		if b.kind == "extra_arguments" {
			s.traceArguments(t, all)
		}
	}
}

// traceField notes the paths in a value. If that is not known in full, as after a merge with the outputs of a dependency, it looks at the
// strings and locals that the value is made of.
func (s *scope) traceField(t *Trace, f field, seen map[string]bool) {
	r := f.evaluate()
	value := r.value
	t.NeedsValues = t.NeedsValues || slices.ContainsFunc(r.causes, func(c cause) bool { return c.reason.Kind == NoValues })
	for _, text := range textsIn(value) {
		s.noteText(t, text)
	}
	if value.IsWhollyKnown() {
		return
	}
	hclfile.VisitExpression(f.expr, func(node hclsyntax.Node) {
		switch node := node.(type) {
		case *hclsyntax.TemplateExpr:
			s.noteText(t, field{scope: s, expr: node}.outline())
		case *hclsyntax.ScopeTraversalExpr:
			if root := node.Traversal.RootName(); root == "dependency" || len(node.Traversal) < 2 {
				return
			}
			part, name := s.evaluate(node).value, nameOf(node.Traversal[1])
			for _, text := range textsIn(part) {
				s.noteText(t, text)
			}
			if isLocal := node.Traversal.RootName() == "local"; isLocal && !part.IsWhollyKnown() && !seen[name] {
				seen[name] = true
				s.traceField(t, s.locals[name], seen)
			}
		}
	})
}

// inCheckout matches a path below the top of the checkout, up to the end of a word.
var inCheckout = lazyregexp.New(regexp.QuoteMeta(filepath.ToSlash(anywhere)) + `[^\s"',;&|)$*]*`)

var fileName = lazyregexp.New(`^[\w./-]+\.[a-z]+$`)

// noteText notes the paths in a string, which may be a path with spaces, a command or the text of a generated file.
func (s *scope) noteText(t *Trace, text string) {
	t.Relative = append(t.Relative, config.UpwardPaths(text)...)
	if filepath.IsLocal(text) && fileName.MatchString(text) {
		t.Relative = append(t.Relative, text)
	}
	names := inCheckout.FindAllString(text, -1)
	if len(names) == 1 && strings.HasPrefix(text, names[0]) && text != names[0] {
		names = append(names, text)
	}
	for _, name := range names {
		name = s.onDisk(filepath.Clean(name))
		if known, _, isCut := strings.Cut(name, config.UnknownText); isCut {
			name = filepath.Dir(known)
		}
		t.Mentioned = append(t.Mentioned, s.original(name))
	}
}

// traceArguments notes the variables that an extra_arguments block sets.
func (s *scope) traceArguments(t *Trace, b fields) {
	files := slices.Concat(b["required_var_files"].texts(), b["optional_var_files"].texts())
	for _, argument := range b["arguments"].texts() {
		if file, isFile := strings.CutPrefix(argument.Text, "-var-file="); isFile || argument.Unknown.IsSet() {
			files = append(files, Value{Text: file, Unknown: argument.Unknown})
		} else if strings.HasPrefix(argument.Text, "-var") {
			t.MaySetOthers = true
		}
	}
	for _, file := range files {
		if file.Unknown.IsSet() {
			t.MaySetOthers = true
			s.guessVariableFiles(t, b)
		} else if real, err := s.locate(resolve(s.dir, file.Text)); err == nil {
			t.VarFiles = append(t.VarFiles, real)
		}
	}
	variables := b["env_vars"].evaluate().value
	setsVariable := func(name string) bool {
		return strings.HasPrefix(name, "TF_VAR_") || strings.HasPrefix(name, "TF_CLI_ARGS")
	}
	t.MaySetOthers = t.MaySetOthers || !variables.IsKnown() || xslices.Any(maps.Keys(members(variables)), setsVariable)
}

// guessVariableFiles notes the files that an extra_arguments block may pass, if one of its paths or arguments cannot be computed.
func (s *scope) guessVariableFiles(t *Trace, b fields) {
	for _, name := range []string{"required_var_files", "optional_var_files", "arguments"} {
		if b[name].evaluate().value.IsWhollyKnown() {
			continue
		}
		for _, text := range b[name].possibleTexts(cty.DynamicVal) {
			if name == "arguments" {
				start, isFile := strings.CutPrefix(text.Start(), "-var-file=")
				if isOtherFlag := !isFile && strings.HasPrefix(start, "-") && !strings.HasPrefix(start, "-backend-config"); isOtherFlag {
					continue
				}
				text = append(partial.Text{strings.TrimPrefix(start, "-backend-config=")}, text[1:]...)
			}
			t.Guesses = xslices.AppendNew(t.Guesses, s.guess(s.dir, text))
		}
	}
}

// traceDependencies notes those of a file and its includes.
func (s *scope) traceDependencies(t *Trace) {
	merged, _ := s.merged()
	for _, key := range slices.SortedFunc(maps.Keys(merged), blockKey.compare) {
		if key.kind != "dependency" && key.kind != "dependencies" {
			continue
		}
		var u Unit
		u.add(key.kind, merged[key], s.dir)
		for _, path := range u.Dependencies {
			d := Dependency{Value: path, ReadsOutputs: len(u.OutputsFrom) > 0}
			if path.Unknown.IsSet() && key.kind == "dependency" {
				d.Guesses = xslices.Map(merged[key]["config_path"].possibleTexts(), func(text partial.Text) Guess { return s.guess(s.dir, text) })
			}
			s.noteDependency(t, d)
		}
	}
}

func (s *scope) noteDependency(t *Trace, d Dependency) {
	if d.Text != "" {
		d.Text = s.onDisk(d.Text)
	}
	if d.Value != (Value{}) {
		t.Dependencies = append(t.Dependencies, d)
	}
}

// traceAutoinclude notes what the stack file adds to a generated unit.
func (s *scope) traceAutoinclude(t *Trace) {
	c := s.copies[s.onDisk(s.dir)]
	if !c.hasAutoinclude {
		return
	}
	t.MaySetOthers = true
	stack := c.sourceField.scope
	own := xslices.Find(stack.blocks, func(b block) bool { return stack.fieldsOf(b)["source"].expr == c.sourceField.expr })
	t.HasUnknownConfiguration = t.HasUnknownConfiguration || own.kind == "" // as if the stack file includes that block
	for _, auto := range xslices.Filter(own.nested, func(b block) bool { return b.kind == "autoinclude" }) {
		stack.traceBlocks(t, append([]block{auto}, auto.nested...))
		for _, b := range auto.nested {
			if b.kind == "dependency" {
				s.noteDependency(t, Dependency{Value: stack.siblingPath(stack.fieldsOf(b)["config_path"]).below(s.dir), ReadsOutputs: true})
			} else {
				t.HasUnknownConfiguration = true
			}
		}
	}
}

// siblingPath evaluates a path in a stack file, which may be that of another block, as in unit.vpc.path.
func (s *scope) siblingPath(f field) Value {
	reference, isReference := f.expr.(*hclsyntax.ScopeTraversalExpr)
	if !isReference || len(reference.Traversal) != 3 || nameOf(reference.Traversal[2]) != "path" {
		return f.text()
	}
	key := blockKey{reference.Traversal.RootName(), nameOf(reference.Traversal[1])}
	v := f.text()
	if i := slices.IndexFunc(s.blocks, func(b block) bool { return b.blockKey == key }); i >= 0 {
		v.Text, v.Unknown = s.destination(s.fieldsOf(s.blocks[i]))
	}
	return v
}

// remoteState returns Trace.Backend. A later file replaces the block, unless an include merges deeply.
func (s *scope) remoteState() (backend *config.Backend) {
	isDeep := slices.ContainsFunc(s.layers(), func(layer include) bool { return layer.isDeep })
	for _, layer := range s.layers() {
		if !layer.isMerged || layer.scope == nil {
			continue
		}
		blocks, _ := layer.scope.ownBlocks()
		b, isSet := blocks[blockKey{kind: "remote_state"}]
		if !isSet {
			continue
		}
		if backend == nil || !isDeep {
			backend = &config.Backend{Settings: map[string]cty.Value{}, Partial: partial.Members{}}
		}
		backend.Type = cmp.Or(b["backend"].text().Text, backend.Type)
		if settings := b["config"].evaluate().value; settings.IsKnown() && backend.Settings != nil {
			maps.Copy(backend.Settings, members(settings))
			for name, setting := range members(settings) {
				if delete(backend.Partial, name); !setting.IsKnown() {
					backend.Partial[name] = b["config"].member(name).possibleTexts()
				}
			}
		} else {
			backend.Settings, backend.Partial = nil, nil
		}
	}
	return backend
}

// Localize returns a value of a Trace or of a generated file with a path in place of the top of the checkout. A string with a part that
// could not be evaluated becomes unknown.
func Localize(value cty.Value, top string) cty.Value {
	localized, _ := cty.Transform(value, func(_ cty.Path, part cty.Value) (cty.Value, error) {
		if part.Type() != cty.String || !part.IsKnown() || part.IsNull() {
			return part, nil
		}
		text := strings.ReplaceAll(part.AsString(), filepath.ToSlash(anywhere), filepath.ToSlash(top))
		if strings.Contains(strings.ToLower(text), config.UnknownText) {
			return cty.UnknownVal(cty.String), nil
		}
		return cty.StringVal(text), nil
	})
	return localized
}

// KnownParts returns texts of a Trace or of a generated file with a gap in place of each placeholder. It adds those of the strings in an
// object that Localize makes unknown. Their names begin with prefix.
func KnownParts(texts partial.Members, prefix string, object cty.Value) partial.Members {
	all := partial.Members{}
	if object.Type() == cty.NilType || !object.IsKnown() {
		object = cty.EmptyObjectVal
	}
	for name, value := range members(object) {
		if value.IsKnown() && value.Type() == cty.String && !value.IsNull() && strings.Contains(value.AsString(), config.UnknownText) {
			all[prefix+name] = []partial.Text{withGaps(partial.Text{value.AsString()})}
		}
	}
	for name, possible := range texts {
		all[name] = xslices.Map(possible, withGaps)
	}
	return all
}

var placeholder = lazyregexp.New(`(?i)` + regexp.QuoteMeta(filepath.ToSlash(anywhere)) + `|` + config.UnknownText)

func withGaps(text partial.Text) (split partial.Text) {
	for _, piece := range text {
		split = append(split, strings.Split(placeholder.ReplaceAllString(piece, config.UnknownText), config.UnknownText)...)
	}
	return split
}
