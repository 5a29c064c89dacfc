package affected

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// script is a file that may give values to plans, such as a workflow or a Makefile.
type script struct {
	file      string
	isGlobal  bool     // it uses Terraform's own variables or flags, which may reach any directory
	variables []string // that it sets, and that a unit reads with get_env
	code      []string // its lines, without comments
}

// markers are what a script has that uses Terraform's own variables or flags, writes a file that Terraform loads, selects a workspace, or
// calls a GitHub action that does so. passesValues matches such a use.
var (
	markers = []string{
		"TF_VAR_", "TF_CLI_ARGS", "TF_WORKSPACE", "-var", "-backend-config", ".tfvars", "workspace select", "workspace new", "dflook/",
	}
	passesValues = lazyregexp.New(`TF_(VAR_|CLI_ARGS|WORKSPACE)|(^|[^\w-])--?(var|var-file|backend-config)([^\w-]|$)|` +
		`(\bterraform|[^*]\.auto)\.tfvars|\bworkspace (select|new)\b|dflook/(terraform|tofu)-(plan|apply)`)
)

// newScript returns nil for a text that passes nothing. setters has an expression for the assignment of each variable that units read.
func newScript(file, text string, setters map[string]*regexp.Regexp) *script {
	s := &script{file: file}
	variables := xslices.Filter(slices.Sorted(maps.Keys(setters)), func(name string) bool { return strings.Contains(text, name) })
	hasMarker := slices.ContainsFunc(markers, func(marker string) bool { return strings.Contains(text, marker) })
	if isBinary := strings.Contains(text, "\x00"); isBinary || !hasMarker && len(variables) == 0 {
		return nil
	}
	s.code = codeOf(text)
	s.isGlobal = hasMarker && slices.ContainsFunc(s.code, passesValues.MatchString)
	s.variables = xslices.Filter(variables, func(name string) bool { return slices.ContainsFunc(s.code, setters[name].MatchString) })
	if !s.isGlobal && len(s.variables) == 0 {
		return nil
	}
	return s
}

// codeOf returns the lines of a script that are not comments.
func codeOf(text string) (code []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); !strings.HasPrefix(line, "#") && !strings.HasPrefix(line, "//") {
			code = append(code, line)
		}
	}
	return code
}

var (
	// expansion matches what a shell, Make or a workflow replaces.
	expansion = lazyregexp.New(`\$\{\{.*?\}\}|\$\{[^}]*\}|\$\(\w+\)|\$\w+|\*+`)
	pathWord  = lazyregexp.New(`[\pL\pN_.@+*/-]+`)
)

// patterns returns how the paths in the script end, with a star for each expansion. It may change its directory, so no start is known.
func (s *script) patterns() (all []string) {
	for _, line := range s.code {
		for _, word := range pathWord.FindAllString(expansion.ReplaceAllString(line, "*"), -1) {
			elements := strings.Split(word, "/")
			for len(elements) > 0 && strings.Trim(elements[0], ".*") == "" {
				elements = elements[1:]
			}
			if len(elements) == 0 {
				continue
			}
			// By itself, "*.json" or "services/*" more likely says when a job runs.
			name := elements[len(elements)-1]
			isBroad := strings.Trim(name, "*") == "" || len(elements) == 1 && strings.HasPrefix(name, "*")
			if !isBroad || passesValues.MatchString(line) {
				all = append(all, path.Join(elements...))
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// endsLike reports whether the last elements of a path match a pattern.
func endsLike(file, pattern string) bool {
	if !strings.Contains(pattern, "*") {
		dir, isFound := strings.CutSuffix(file, pattern)
		return isFound && strings.HasSuffix(dir, "/")
	}
	elements := strings.Split(file, "/")
	isMatch, _ := path.Match(pattern, path.Join(elements[max(0, len(elements)-strings.Count(pattern, "/")-1):]...))
	return isMatch
}

// deployingDirective matches a line of a BUILD file by which a directory may become deployed without a change of its own.
var deployingDirective = lazyregexp.New(`(?m)^\s*#\s*(tf:|gazelle:(tf_)?)\s*(root|exclude|ignore|fixture)\b[^\r\n]*`)

// passing collects the reasons that scripts give.
type passing struct {
	*files
	all        string            // a reason for every directory
	byVariable map[string]string // a reason for the units that read a variable
	byParent   map[string]string // a reason for the directories in and below one
	isPassed   map[string]bool
}

// passedByScripts returns a reason for each directory that a script may pass a file to, and the unclaimed files that no script is known
// to pass. A shared file has known readers, so it reaches others only if a script names it.
func (f *files) passedByScripts(ctx context.Context, unclaimed, shared []string) (reasons map[string]string, others []string, err error) {
	p := passing{files: f, byVariable: map[string]string{}, byParent: map[string]string{}, isPassed: map[string]bool{}}
	setters := f.setters()
	p.findScripts(ctx, unclaimed, setters)
	if err := p.findNamed(ctx, slices.Concat(unclaimed, shared), setters); err != nil {
		return nil, nil, err
	}
	reasons = map[string]string{}
	for _, d := range f.deployed {
		reasons[d.name] = cmp.Or(p.all, cmp.Or(xslices.Map(d.reads.Variables, func(name string) string { return p.byVariable[name] })...))
		for _, dir := range withParents(f.path(d.name)) {
			reasons[d.name] = cmp.Or(reasons[d.name], p.byParent[dir])
		}
	}
	if p.all != "" {
		return reasons, nil, nil
	}
	return reasons, xslices.Filter(unclaimed, func(file string) bool { return !p.isPassed[file] }), nil
}

// findScripts notes the files that hold or pass values themselves.
func (p *passing) findScripts(ctx context.Context, unclaimed []string, setters map[string]*regexp.Regexp) {
	if file := xslices.Find(unclaimed, p.mayHoldValues); file != "" {
		p.note(file, &script{isGlobal: true}, "a script may pass it to any directory")
	}
	if p.all != "" || len(unclaimed) == 0 {
		return
	}
	oldTexts, err := p.changes.OldTexts(ctx, unclaimed)
	if err != nil {
		p.note(unclaimed[0], &script{isGlobal: true}, err.Error())
		return
	}
	for _, file := range unclaimed {
		old, now := oldTexts[file], changeset.ReadText(file)
		if s := newScript(file, old+"\n"+now, setters); s != nil {
			p.note(file, s, "it may set variables")
		}
		if fsutil.IsBuildFile(file) && !slices.Equal(deployingDirective.FindAllString(old, -1), deployingDirective.FindAllString(now, -1)) {
			p.isPassed[file], p.byParent[path.Dir(file)] = true, p.changes.Describe(file)+", and its directives say what is deployed"
		}
	}
}

// findNamed notes the files that a script names. It stops once every directory is selected.
func (p *passing) findNamed(ctx context.Context, changed []string, setters map[string]*regexp.Regexp) error {
	if p.all != "" || len(changed) == 0 {
		return nil
	}
	scripts, err := p.scripts(ctx, setters)
	for _, s := range scripts {
		patterns := s.patterns()
		for _, file := range changed {
			if p.all == "" && file != s.file && slices.ContainsFunc(patterns, func(pattern string) bool { return endsLike(file, pattern) }) {
				p.note(file, s, p.relative(s.file)+", which may set variables, names it")
			}
		}
	}
	return err
}

// note selects the directories that a script may reach, because of a changed file.
func (p *passing) note(file string, s *script, why string) {
	debuglog.Print("a script may pass a file", "file", p.relative(file), "because", why, "to all", s.isGlobal, "variables", s.variables)
	reason := p.changes.Describe(file) + ", and " + why
	if p.isPassed[file] = true; s.isGlobal {
		p.all = cmp.Or(p.all, reason)
	}
	for _, name := range s.variables {
		p.byVariable[name] = cmp.Or(p.byVariable[name], reason)
	}
}

// mayHoldValues reports whether a path is a variable or backend file, or a submodule or a link to a directory that may have one.
func (f *files) mayHoldValues(name string) bool {
	isValues := func(file string) bool { return holdsValues(file) || isBackendFile(file) }
	if isValues(name) || !isDirectory(name) {
		return isValues(name)
	}
	below := changeset.Below(f.changes.Tracked, f.realPath(name))
	return len(below) == 0 || slices.ContainsFunc(below, isValues)
}

// setters returns an expression for each variable that a unit reads. It matches an assignment in a shell, a Makefile, YAML or JSON.
func (f *files) setters() map[string]*regexp.Regexp {
	all := map[string]*regexp.Regexp{}
	for _, d := range f.deployed {
		for _, name := range d.reads.Variables {
			if all[name] == nil && name != "" {
				all[name] = regexp.MustCompile(`(^|[^\w${])` + regexp.QuoteMeta(name) + `["']?\s*[?+]?[:=]`)
			}
		}
	}
	return all
}

// scripts returns the tracked files that may give values to plans.
func (f *files) scripts(ctx context.Context, setters map[string]*regexp.Regexp) (all []*script, err error) {
	words := slices.AppendSeq(slices.Clone(markers), maps.Keys(setters))
	runner := git.Runner{Dir: f.changes.Top, Input: strings.Join(words, "\n") + "\n"}
	out, err := runner.Run(ctx, "grep", "--no-color", "--recurse-submodules", "-I", "-l", "-z", "--fixed-strings", "-f", "-")
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 { // no file has one
		return nil, nil
	}
	for _, name := range git.SplitNul(out) {
		if file := path.Join(f.changes.Top, name); f.kindOf(file) == data {
			if s := newScript(file, changeset.ReadText(file), setters); s != nil {
				all = append(all, s)
			}
		}
	}
	return all, err
}
