package tgunits

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// evaluation is what the expressions of a unit come to.
type evaluation struct {
	source   config.Unit
	unknown  []terragrunt.Reason // why the source or a generated file is unknown, with file and line
	unserved string              // the same for a source that is known, and names no single package
	invalid  error               // of a file that may be the cause

	generates []string // the names of the generated files whose requirements are known
	mayDiffer bool     // Terragrunt or a hook may remove or replace a file that is read
}

// isKnown reports whether a unit was evaluated in full.
func (e *evaluation) isKnown() bool {
	return e != nil && len(e.unknown) == 0
}

// newEvaluator returns one that sees only what every checkout has. Its results hold only if ignored.err is nil afterwards.
func newEvaluator(ctx context.Context, t *buildtree.Tree) (_ *terragrunt.Evaluator, ignored *ignoredFiles, err error) {
	names, err := buildtree.ListGitFiles(ctx, t.Top, "--recurse-submodules", ":/")
	if err != nil {
		return nil, nil, err
	}
	top := fsutil.RealPath(t.Top)
	tracked := terragrunt.NewTrackedFiles(top, names)
	if ignored, err = findIgnored(ctx, t, tracked); err != nil {
		return nil, nil, err
	}
	evaluator := terragrunt.NewEvaluator(top, ignored.has)
	evaluator.LookupEnv = nil
	evaluator.Tracked = tracked
	evaluator.Staged = t.Staged
	return evaluator, ignored, nil
}

// evaluateAll returns the configurations of the units in some directories. It leaves out an invalid one.
func evaluateAll(t *buildtree.Tree, evaluator *terragrunt.Evaluator, dirs []*buildtree.Directory, s stacks) map[string]terragrunt.Unit {
	all := map[string]terragrunt.Unit{}
	for _, d := range dirs {
		if g := s.units[d.Path]; g.Remote != nil {
			if u, isEvaluated := s.remote[g.stack].units[d.Path]; isEvaluated {
				all[d.Path] = u
			}
		} else if u, err := evaluator.PortableUnit(t.Abs(d.Path)); err == nil && isDeployed(d, t.TerragruntFiles[d.UnitFile()]) {
			all[d.Path] = u
		}
	}
	return all
}

// withoutParents drops each terragrunt.hcl that others include and that is not locked. Its expressions are meant for their directories.
func withoutParents(dirs []*buildtree.Directory, evaluated map[string]terragrunt.Unit, o Options) []*buildtree.Directory {
	isIncluded := map[string]bool{}
	for _, u := range evaluated {
		for _, file := range u.Includes {
			isIncluded[file] = true
		}
	}
	return slices.DeleteFunc(dirs, func(d *buildtree.Directory) bool {
		mayRun := isUnit(d) || evaluated[d.Path].Source.Line > 0 // unlike shared settings that were locked before any unit was below them
		isLocked := slices.Contains(d.Files, buildtree.DependencyLock) || mayRun && o.hasRecorded(d.Path)
		return isIncluded[evaluated[d.Path].File] && !isLocked
	})
}

// interpret finds the module of an evaluated unit, and parses the configuration that it generates.
func interpret(t *buildtree.Tree, d *buildtree.Directory, u terragrunt.Unit, findings *buildtree.Findings) *evaluation {
	e := &evaluation{invalid: u.Invalid, mayDiffer: mayDiffer(u)}
	var reason terragrunt.Reason
	if e.source, reason = evaluatedSource(t, d, u, findings); reason.IsSet() {
		e.unknown = append(e.unknown, withPlace(t, u.Source, reason.After("the source ")))
	}
	e.source.File = t.Abs(d.UnitFile())
	e.source.Line = max(t.TerragruntFiles[d.UnitFile()].Source.Line, 1)
	e.source.IsEvaluated = true
	e.source.InputNames = u.InputNames
	e.source.Checkout = u.Checkout
	e.source.IsIgnored = func(file string) bool { return t.Ignored[fsutil.Relative(t.Top, file)] }
	if reason := u.Ambiguity(t.Tool); reason != "" {
		e.unserved = describe(t, u.Source, reason)
	}
	if u.Unread.IsSet() && u.Unread.Text != u.Source.Unknown.Text {
		e.unknown = append(e.unknown, u.Unread.After(d.UnitFile()+": what it includes or generates depends on "))
	}
	for _, g := range u.Generated {
		file := config.GeneratedFile{Name: path.Clean(g.Path.Text)}
		isLoaded := filekind.IsConfiguration(file.Name, t.Tool) && path.Dir(file.Name) == "."
		file.Yields = isLoaded && g.YieldsTo(existingFile(t, d, e.source, file.Name))
		switch reason := cmp.Or(g.Path.Unknown, g.IfExists.Unknown); {
		case g.Contents.File == "": // a backend
			e.generates = append(e.generates, file.Name)
		case reason.IsSet():
			e.unknown = append(e.unknown, withPlace(t, g.Contents, reason.After("a generated file depends on ")))
		case !isLoaded:
			e.mayDiffer = e.mayDiffer || filekind.IsConfiguration(path.Base(file.Name), t.Tool) // in a module that it may call
		case file.Parse(g.Outline, g.Contents.File, g.Contents.Line, t.Tool):
			e.generates = append(e.generates, file.Name)
			e.source.Generated = append(e.source.Generated, file)
		case g.Contents.Unknown.IsSet():
			e.unknown = append(e.unknown, withPlace(t, g.Contents, g.Contents.Unknown.After(file.Name+" depends on ")))
		default:
			e.unknown = append(e.unknown, withPlace(t, g.Contents, mistake(file.Name+" is invalid, or its requirements are not static")))
		}
		if isLoaded && !file.Yields && !slices.Contains(e.generates, file.Name) {
			e.source.Uncertain = append(e.source.Uncertain, file.Name)
		}
	}
	return e
}

func mayDiffer(u terragrunt.Unit) bool {
	precedesInit := func(command terragrunt.Value) bool { return strings.HasPrefix(command.Text, "init") }
	return u.MayOmitFiles || slices.ContainsFunc(u.HookCommands, precedesInit)
}

// existingFile returns the path from which a unit's copy gets a file before Terragrunt generates one of that name.
func existingFile(t *buildtree.Tree, d *buildtree.Directory, source config.Unit, name string) string {
	if source.Dir == "" || slices.Contains(d.Files, name) {
		return t.Abs(path.Join(d.Path, name))
	}
	return filepath.Join(source.Dir, name)
}

// evaluatedSource returns the module of a unit, or else the end of a sentence about its source.
func evaluatedSource(
	t *buildtree.Tree, d *buildtree.Directory, u terragrunt.Unit, findings *buildtree.Findings,
) (config.Unit, terragrunt.Reason) {
	if u.Source == (terragrunt.Value{}) {
		return config.Unit{Dir: t.Abs(d.Path)}, terragrunt.Reason{}
	}
	if reason := cmp.Or(u.Source.Unknown, u.Version.Unknown); reason.IsSet() {
		return config.Unit{}, reason.After("depends on ")
	}
	if source, version, isRemote := u.RemoteSource(); isRemote {
		if _, err := module.ParseUnitSource(source, t.Tool); err != nil {
			reason := mistake("cannot be locked: " + err.Error())
			reason.IsLogin = errors.Is(err, module.ErrCredentials)
			return config.Unit{}, reason
		}
		return config.Unit{Source: source, Version: version}, terragrunt.Reason{}
	}
	dir, isFound := locateDirectory(t, d, terragrunt.UnitSource{Text: u.Source.Text, Line: u.Source.Line}, findings)
	if !isFound && dir != t.Abs(d.Path) {
		return config.Unit{}, mistake("is not a module in this workspace")
	}
	return config.Unit{Dir: dir}, terragrunt.Reason{}
}

func describe(t *buildtree.Tree, at terragrunt.Value, text string) string {
	firstLine, _, _ := strings.Cut(text, "\n")
	return fmt.Sprintf("%s:%d: %s", fsutil.Relative(t.Top, at.File), at.Line, firstLine)
}
