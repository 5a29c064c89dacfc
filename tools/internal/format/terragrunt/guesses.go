package terragrunt

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/partial"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Guess is what a path that cannot be computed may mean, judging by its known parts.
type Guess struct {
	Dir  string // absolute
	Glob string // below Dir. It is empty if the path may be Dir itself
}

// Matches reports whether the guess covers an absolute path.
func (g Guess) Matches(name string) bool {
	if g.Glob == "" {
		return filepath.Clean(name) == g.Dir
	}
	below, isBelow := strings.CutPrefix(filepath.ToSlash(name), filepath.ToSlash(g.Dir)+"/")
	return isBelow && doublestar.MatchUnvalidated(g.Glob, below)
}

func (s *scope) anyFile() Guess { return Guess{s.top, "**"} }

// textScope is a scope as a [partial.Scope].
type textScope struct{ *scope }

func (s textScope) Evaluate(expr hcl.Expression) cty.Value { return s.evaluate(expr).value }

func (s textScope) DefinitionOf(symbol hclfile.Symbol) (hcl.Expression, textScope) {
	if symbol.Kind != "local" {
		return nil, s
	}
	return s.locals[symbol.Name].expr, s
}

// possibleTexts returns what a field, or the member that keys lead to, may come to.
func (f field) possibleTexts(keys ...cty.Value) []partial.Text {
	if f.expr == nil || f.failure.IsSet() {
		return []partial.Text{{"", ""}}
	}
	return partial.Of(textScope{f.scope}, f.expr, append(xslices.Map(f.path, cty.StringVal), keys...)...)
}

// guess returns the Guess for a path that starts from a directory.
func (s *scope) guess(from string, text partial.Text) Guess {
	if text.IsComplete() {
		return Guess{Dir: s.original(s.onDisk(resolve(from, text.Start())))}
	}
	dir, glob := text.Glob()
	if text.Start() == "" { // it may be absolute, or lead upward
		return Guess{s.top, glob}
	}
	return Guess{s.original(s.onDisk(resolve(from, dir))), glob}
}

// noteUnknown notes a call of a function whose path cannot be computed.
func (s *scope) noteUnknown(call *hclsyntax.FunctionCallExpr) {
	if len(call.Args) == 0 {
		return
	}
	guesses := s.guessArgument(call)
	s.reads.Guesses = xslices.AppendNew(s.reads.Guesses, guesses...)
	switch {
	case call.Name == "read_terragrunt_config" && slices.ContainsFunc(guesses, s.mayReadMore):
		s.reads.HasUnknownConfiguration = true
	case call.Name == "templatefile" && slices.ContainsFunc(guesses, s.mayReadMore):
		s.reads.Guesses = xslices.AppendNew(s.reads.Guesses, s.anyFile())
	}
}

// guessArgument returns the files that a call may read or look for.
func (s *scope) guessArgument(call *hclsyntax.FunctionCallExpr) (guesses []Guess) {
	if inner, isCall := call.Args[0].(*hclsyntax.FunctionCallExpr); isCall && inner.Name == "find_in_parent_folders" && len(inner.Args) == 1 {
		call = inner
	}
	dirs := []string{filepath.Dir(s.file), s.dir} // as in candidates
	if call.Name == "find_in_parent_folders" {
		for dir := s.onDisk(s.dir); dir != s.top && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
			dirs = append(dirs, filepath.Dir(dir))
		}
	}
	for _, text := range partial.Of(textScope{s}, call.Args[0]) {
		switch call.Name {
		case "fileset":
			text = partial.Text{text.Start(), ""}
			if !strings.HasSuffix(text.Start(), "/") && s.evaluate(call.Args[0]).value.IsKnown() {
				text[0] += "/"
			}
		case "mark_glob_as_read":
			dir, _ := doublestar.SplitPattern(text.Start() + "*")
			text = partial.Text{strings.TrimPrefix(dir+"/", "./"), ""}
		}
		for _, dir := range dirs {
			guesses = xslices.AppendNew(guesses, s.guess(dir, text))
		}
	}
	return guesses
}

// readsMore matches the text of a file that may depend on further files, units or variables.
var readsMore = lazyregexp.New(`\b(file\w*|templatefile|sops_decrypt_file|read_\w+|mark_\w+|run_cmd|get_\w+|find_in_\w+)\(|\.\./|` +
	`(?m)^\s*(include|dependency|dependencies)\b`)

// mayReadMore is false if each tracked file that a guess matches has only plain values. The guess then covers all that is read.
func (s *scope) mayReadMore(g Guess) bool {
	g.Dir = s.realPath(g.Dir)
	readsFurther := func(file string) bool {
		name := filepath.Base(file)
		isOtherUnit := (filekind.IsUnitFile(name) || name == filekind.StackFile) && g.Glob != "" && path.Base(g.Glob) != name
		return !isOtherUnit && g.Matches(file) && readsMore.MatchString(fsutil.Load(file))
	}
	if _, isKnown := s.readsMore[g]; !isKnown {
		mayBeDirectory := path.Ext(cmp.Or(g.Glob, g.Dir)) == ""
		s.readsMore[g] = mayBeDirectory || xslices.Any(s.Tracked.Within(g.Dir), readsFurther)
	}
	return s.readsMore[g]
}

// traceSources sets Trace.Sources and MayHaveRemoteSource for a source that cannot be computed.
func (s *scope) traceSources(t *Trace, source field) {
	for _, text := range source.possibleTexts() {
		if remoteSource.MatchString(text.Start()) {
			t.MayHaveRemoteSource = true
			continue
		}
		if i := slices.IndexFunc(text, func(piece string) bool { return strings.Contains(piece, "?") }); i >= 0 {
			local, _, _ := strings.Cut(text[i], "?") // Terragrunt ignores the ref of a path
			text = append(slices.Clone(text[:i]), local)
		}
		isPath := text.IsComplete() || strings.HasPrefix(text.Start(), ".") || filepath.IsAbs(text.Start())
		g := s.guess(s.dir, text)
		if mayBeAnywhere := g.Glob == "**/*" && fsutil.IsWithin(g.Dir, s.onDisk(s.dir)); !isPath || mayBeAnywhere {
			t.HasUnknownConfiguration = true
		} else {
			t.Sources = append(t.Sources, g)
		}
	}
}
