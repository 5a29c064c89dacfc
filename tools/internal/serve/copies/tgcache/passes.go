package tgcache

import (
	"bytes"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// A pass is one run of `terragrunt stack generate`. In one run, Git can give a ref only one commit. So if the stacks disagree, or some
// are to be downloaded, a generation takes several passes.
type pass struct {
	dir       string     // Terragrunt's working directory
	filters   []string   // flags that leave out the stacks of other passes
	templates []template // that Terragrunt may copy
	environ   process.Env

	keepsGenerated bool // even with --source-update, which otherwise deletes all that has been generated below dir
}

// passes divides a generation into runs of Terragrunt. If all templates can share a pass, there is only one. Otherwise each outermost stack
// in stackDirs gets a pass in its own directory, which includes the stacks below it. If the command has a filter of stacks, filteredPasses
// decides instead.
func (c Command) passes(stackDirs []string, all []template) (passes []pass) {
	if canSharePass(all) {
		return []pass{{dir: c.WorkingDir, templates: all}}
	}
	outermost := slices.DeleteFunc(slices.Clone(stackDirs), func(dir string) bool {
		return slices.ContainsFunc(stackDirs, func(above string) bool { return above != dir && fsutil.IsWithin(above, dir) })
	})
	if c.hasStackFilter {
		return c.filteredPasses(outermost, all)
	}
	return xslices.Map(outermost, func(dir string) pass { return pass{dir: dir, templates: within(dir, all)} })
}

// canSharePass reports whether all templates are served from the mirror, and no two need different commits of one ref.
func canSharePass(templates []template) bool {
	_, conflict := byRepository(templates)
	return conflict == nil && !slices.ContainsFunc(templates, func(t template) bool { return !t.isServed() })
}

// filteredPasses puts each stack into the first pass whose templates it can share, or else into a new one. All passes run in the command's
// directory, because its filters would select other stacks from anywhere else. Each pass excludes the stacks of the other passes, and
// Terragrunt decides which of the remaining stacks it generates.
//
// `terragrunt find` cannot tell that beforehand. Given `type=stack` and `!./prod`, it omits prod, which a generation includes.
func (c Command) filteredPasses(stackDirs []string, all []template) (passes []pass) {
	passOf := map[string]int{}
	for _, dir := range stackDirs {
		own := within(dir, all)
		i := slices.IndexFunc(passes, func(p pass) bool { return canSharePass(slices.Concat(p.templates, own)) })
		if i < 0 {
			i = len(passes)
			passes = append(passes, pass{dir: c.WorkingDir, filters: slices.Clone(c.filtersOfVariable)})
		}
		passOf[dir] = i
		passes[i].templates = append(passes[i].templates, own...)
	}
	for i := range passes {
		for _, dir := range stackDirs {
			if passOf[dir] != i {
				passes[i].filters = append(passes[i].filters, excluding(fsutil.Relative(c.WorkingDir, dir))...)
			}
		}
	}
	return passes
}

// A path in a filter is a glob in braces, within which no brace can be escaped.
var globEscaper = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`, "]", `\]`, "{", "?", "}", "?")

// excluding returns the flags that keep Terragrunt from generating the stacks in and below a relative directory. A generation applies
// only the filters that are limited to stacks. That limit is negated too, because a filter with a positive part may add to the selection.
func excluding(dir string) []string {
	glob := "./" + globEscaper.Replace(filepath.ToSlash(dir))
	return []string{"--filter=!{" + glob + "} | !type=unit", "--filter=!{" + glob + "/**} | !type=unit"}
}

// preparePasses creates the repositories of each pass, and returns the passes with their environments. It does so before any pass runs, so
// that a refusal leaves the generated directories as they are. If a pass cannot be served, it drops that pass if isLeftOut is true for it,
// and otherwise fails.
func (c Cache) preparePasses(
	ctx context.Context, passes []pass, scratch string, environ process.Env, isLeftOut func(pass) bool,
) (prepared []pass, err error) {
	for _, p := range passes {
		if p.environ, err = c.serve(ctx, p.templates, scratch, environ); err == nil {
			prepared = append(prepared, p)
		} else if !isLeftOut(p) {
			return nil, err
		}
	}
	return prepared, nil
}

// leavesOut reports whether the command's filters select none of the stacks of a pass. It finds out by running the pass with all of Git's
// protocols forbidden, which succeeds only then. That run has the effects of any generation, such as the user's run_cmd, but ignores
// --source-update, and its output is discarded. For a pass without filters, leavesOut returns false and runs nothing.
func (c Command) leavesOut(p pass, terminal process.Terminal, terragrunt string, environ process.Env) bool {
	if len(p.filters) == 0 { // it is the only pass, or the command has no filter of stacks
		return false
	}
	p.keepsGenerated, p.environ = true, environ.With("GIT_ALLOW_PROTOCOL", "none")
	_, isDone := c.runGeneration(terminal, terragrunt, p)
	return isDone
}

// runPasses runs the passes in order, and stops at a failure or a signal. isFinal is true if all have succeeded. A signal is no error. It
// shows Terragrunt's log only after a failure, or if the command does nothing but generate. The error of a failed pass also names its first
// template that is not locked. A later pass in the first one's directory ignores --source-update, which would delete what that pass has
// generated. A log that misleadingly says that no stack was found is not shown.
func (c Cache) runPasses(command Command, passes []pass, terminal process.Terminal, terragrunt string) (isFinal bool, err error) {
	hasShown := false
	for i, p := range passes {
		p.keepsGenerated = i > 0 && p.dir == passes[0].dir
		output, isDone := command.runGeneration(terminal, terragrunt, p)
		// That warning is true of the whole command only if no pass finds a stack.
		isMisleading := bytes.Contains(output, []byte("No stack files found")) && (hasShown || i < len(passes)-1)
		if !isDone || command.Use == tfcli.UsesNothing && !isMisleading {
			_, _ = terminal.Stderr.Write(output)
			hasShown = true
		}
		if terminal.Stops.ExitCode() != 0 {
			return false, nil
		} else if !isDone { // if the command generated again, a locked template would get whatever its ref names today
			return false, errors.Join(errors.New("`terragrunt stack generate` has failed, as shown above"), c.firstUnlocked(p.templates))
		}
	}
	return true, nil
}
