package tgcache

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

var generationFlags = []string{
	"auth-provider-cmd", "cas-clone-depth", "discovery-boundary", "experiment", "experiment-mode", "feature", "filter-affected", "no-cas",
	"no-filters-file", "no-stack-validate", "source-map",
}

// noSourceUpdate also overrides TG_SOURCE_UPDATE.
const noSourceUpdate = "--source-update=false"

// generatingVariable has the directory of a pass. The user's Terragrunt may be a wrapper that hands the pass back to the shim.
const generatingVariable = "TFMIRROR_TERRAGRUNT_GENERATING"

// affectsGeneration reports whether a flag must be passed on to our `stack generate`, because it decides which units are generated, what
// the expressions of a stack file come to, or how Terragrunt logs. With remote templates, the user sees only the log of our generation.
func affectsGeneration(flag string) bool {
	isOfLog := flag == "no-color" || strings.HasPrefix(flag, "log-")
	return slices.Contains(generationFlags, flag) || slices.Contains(filterFlags, flag) || strings.HasPrefix(flag, "iam-") || isOfLog
}

// GenerateStacks has Terragrunt generate the units that the command is going to generate, so that Fill finds them. Remote templates then
// come from the mirror. It does nothing if the command generates no stacks, or is itself one of our passes. Nor does it act if there is no
// stack file at or below the working directory.
//
// isFinal is true if it has supplied remote templates, and the command must then not generate again. If no template needs the mirror, or
// the command has a Git filter, it generates only for Fill's sake, and ignores a failure. It omits that generation if the command needs no
// filled copy, or forces a download.
//
// It may fetch templates and print warnings, and returns the refusal of admitTemplates before Terragrunt starts. After a signal, it returns
// false without an error.
func (c Cache) GenerateStacks(
	ctx context.Context, command Command, terminal process.Terminal, terragrunt string, environ process.Env,
) (isFinal bool, err error) {
	if command.generate == nil || environ.Get(generatingVariable) == command.WorkingDir {
		return false, nil
	}
	dirs := directoriesWith(command.WorkingDir, filekind.StackFile)
	if len(dirs) == 0 {
		return false, nil
	}
	scratch, err := os.MkdirTemp("", "tfmirror-")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(scratch)
	if c.Expect != nil {
		c.Expect(func() []stage.RemoteModule { return c.outerTemplates(dirs) })
	}
	all := within(command.WorkingDir, c.readTemplates(dirs, scratch, func(string) bool { return true }))
	for i, t := range all {
		// The map may name another ref of the same URL, which our repository would lack. Terragrunt no longer asks for the written URL, so
		// the template does not keep others of that repository from being served.
		if t.isServed() && command.remaps(t.Written) {
			t.files, t.url, t.Written, t.unlocked = "", "", "", notLocked("--source-map replaces it")
			all[i] = t
		}
	}
	if err := c.admitTemplates(command, all); err != nil {
		return false, err
	}
	c.warnOfForgottenTags(all)
	needsMirror := slices.ContainsFunc(all, func(t template) bool { return t.isServed() || t.unlocked != nil && c.OnlyLocked })
	if !needsMirror || command.hasGitFilter {
		if command.Use != tfcli.UsesNothing && !command.Downloads { // the command itself generates again, and reports a failure
			_, _ = command.runGeneration(terminal, terragrunt, pass{dir: command.WorkingDir, environ: environ})
		}
		return false, nil
	}
	isLeftOut := func(p pass) bool { return command.leavesOut(p, terminal, terragrunt, environ) }
	passes, err := c.preparePasses(ctx, command.passes(dirs, all), scratch, environ, isLeftOut)
	if terminal.Stops.ExitCode() != 0 {
		return false, nil
	} else if err != nil {
		return false, err
	}
	return c.runPasses(command, passes, terminal, terragrunt)
}

// warnOfForgottenTags prints one warning for each package whose locked annotated tag is no longer known, so that its units get other
// copies. Only a generation calls it, because that decides the copies, and the templates are read again for each command of each unit.
func (c Cache) warnOfForgottenTags(all []template) {
	isWarned := map[string]bool{}
	for _, t := range all {
		if t.lacksTag && !isWarned[t.pkg.Source] {
			isWarned[t.pkg.Source] = true
			c.say(printer.Warning, "the server no longer has the locked tag of %s, so its units run in other cached copies than with that tag. "+
				"A local state in the former copies is not found", module.Shown(t.pkg.Source))
		}
	}
}

// outerTemplates returns the packages of the remote templates that the user's own stack files in and above dirs name, so that they can be
// fetched together. It fetches and unpacks nothing, so it omits the templates that a remote stack names. It also omits those that are
// listed or not locked.
func (c Cache) outerTemplates(dirs []string) (packages []stage.RemoteModule) {
	c.Fetch = func(pkg stage.RemoteModule) (stage.RemoteModule, error) {
		packages = append(packages, pkg)
		return pkg, errors.ErrUnsupported
	}
	c.readTemplates(dirs, "", func(string) bool { return true })
	return packages
}

// within returns the templates whose generated directories are strictly below dir. A generation in dir copies those.
func within(dir string, all []template) []template {
	dir = fsutil.RealPath(dir)
	return slices.DeleteFunc(slices.Clone(all), func(t template) bool { return t.Dir == dir || !fsutil.IsWithin(dir, t.Dir) })
}

// firstUnlocked returns why the first template that the mirror cannot supply is unavailable, or nil.
func (c Cache) firstUnlocked(all []template) error {
	if i := slices.IndexFunc(all, func(t template) bool { return t.unlocked != nil }); i >= 0 {
		return c.about(all[i], all[i].unlocked)
	}
	return nil
}

// admitTemplates returns why Terragrunt must not generate from these templates, or nil. A template that is not locked, or a served one
// under a Git filter, only causes a printed warning. Under NeedsMirror it is refused. Under --locked it is refused too, unless a filter of
// stacks may leave it out. It then passes without a warning. With a Git filter, --locked refuses it even beside a filter of stacks.
//
// Only the first unavailable template is judged. If it is unavailable for another reason than ErrNotLocked, that error is returned. In an
// outdated shell, a command that only generates gets c.Stale if it needs any remote template that is not listed.
func (c Cache) admitTemplates(command Command, all []template) error {
	err := c.firstUnlocked(all)
	isServed := slices.ContainsFunc(all, template.isServed)
	if isServed && command.hasGitFilter {
		err = cmp.Or(err, notLocked("Terragrunt downloads the remote templates of stacks for a Git filter"))
	}
	switch {
	case c.Stale != nil && command.Use == tfcli.UsesNothing && (isServed || err != nil):
		return c.Stale
	case !errors.Is(err, ErrNotLocked):
		return err
	case command.NeedsMirror:
		return errors.Join(err, notInLastResult())
	case !c.OnlyLocked:
		c.say(printer.Warning, "%v", err)
	case command.hasGitFilter || !command.hasStackFilter: // which may leave that stack out. Otherwise Git refuses the download
		return Refuse(err)
	}
	return nil
}

// runGeneration runs `terragrunt stack generate` for one pass, and returns its output without printing it, and whether it has succeeded. A
// generation may run the user's commands, so Terragrunt gets the signals that it would, but none of the input. It waits for Terragrunt, and
// sets generatingVariable, so that the shim does not generate again.
func (c Command) runGeneration(terminal process.Terminal, terragrunt string, p pass) (output []byte, isDone bool) {
	log, err := os.CreateTemp("", "tfmirror-") // a pipe would wait for whatever those commands leave running
	if err != nil {
		return []byte(err.Error()), false
	}
	defer os.Remove(log.Name())
	defer log.Close()
	sourceUpdate := c.sourceUpdate
	if p.keepsGenerated {
		sourceUpdate = []string{noSourceUpdate}
	}
	cmd := exec.Command(terragrunt, slices.Concat(c.generate, sourceUpdate, p.filters, []string{"--working-dir=" + p.dir})...)
	cmd.Env, cmd.Stdout, cmd.Stderr = p.environ.With(generatingVariable, p.dir), log, log
	terminal.Stdin, _ = os.Open(os.DevNull)
	defer terminal.Stdin.Close()
	code, err := terminal.RunProtected(cmd)
	return []byte(fsutil.Load(log.Name())), code == 0 && err == nil
}

// WithoutGeneration returns Terragrunt's arguments with --no-stack-generate added, before any --. They are for the command after a final
// generation. A variable would reach the commands of hooks too.
func WithoutGeneration(args []string) []string {
	end := slices.Index(append(slices.Clip(args), "--"), "--")
	return slices.Concat(args[:end], []string{"--no-stack-generate"}, args[end:])
}
