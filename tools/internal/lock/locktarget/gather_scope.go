package locktarget

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// requirements say which directories the lock target reads, and which .terraform.lock.hcl files it writes.
type requirements struct {
	paths     []string // directories or single files
	lockFiles []string

	patterns     buildtree.Patterns // the patterns whose directories are read
	lockPatterns buildtree.Patterns // the patterns whose directories get a .terraform.lock.hcl
}

// parseRequirements separates patterns, such as live/..., from plain paths in the lock target's two lists. In lockFiles, a pattern takes
// the place of the directory, as in live/.../.terraform.lock.hcl. Without mirror_json, only the patterns of lockFiles are read.
func parseRequirements(co checkout, paths, lockFiles []string) (r requirements) {
	patternOf := func(name string) (dir string, isPattern bool) {
		_, isPattern = buildtree.PatternDir(filepath.ToSlash(name))
		return co.relative(filepath.Dir(name)), isPattern
	}
	for _, name := range paths {
		if dir, isPattern := patternOf(name); isPattern {
			r.patterns = append(r.patterns, dir)
		} else {
			r.paths = append(r.paths, name)
		}
	}
	for _, name := range lockFiles {
		if dir, isPattern := patternOf(filepath.Dir(name)); isPattern {
			r.lockPatterns = append(r.lockPatterns, dir)
		} else {
			r.lockFiles = append(r.lockFiles, name)
		}
	}
	if co.isHandWritten() {
		r.patterns = r.lockPatterns
	}
	return r
}

// inWorkspace returns the patterns and paths relative to the workspace.
func (r requirements) inWorkspace(co checkout) buildtree.Requirements {
	return buildtree.Requirements{Patterns: r.patterns, Paths: xslices.Map(r.paths, co.relative)}
}

// scope is what a run chooses versions for.
type scope struct {
	consumers       []*pin.Consumer
	patterns        buildtree.Patterns // whose directories are locked in mirror_json; nil without that file
	dependencyLocks []string           // the .terraform.lock.hcl files to write, unless their rules are hidden
	lockPaths       map[string]string  // the paths of such files as the lock target names them, by directory
	locks           locksOf            // incomplete; gather completes them, and gives them to the consumers
	warnings        []string
}

// locksOf describes each consumer's .terraform.lock.hcl, such as whether Git tracks it and whether the lock target writes it.
type locksOf map[*pin.Consumer]*pin.DependencyLock

// reach says how the requirements of the lock target lead to a directory.
type reach int

const (
	unreached reach = iota
	byPath
	byPattern
)

// findScope returns the consumers to choose versions for: those that sync manages, the other directories that the requirements name or
// match, their test directories, and the Terragrunt units. It also notes which .terraform.lock.hcl files the lock target writes.
func findScope(ctx context.Context, co checkout, r rules, cmd command, required requirements) (scope, error) {
	matched := matchedDirectories(r, required.patterns)
	consumers := managedConsumers(co, r, cmd, required.paths, matched)
	unmanaged, err := readUnmanaged(co, r, consumers, required.paths, matched)
	if err != nil {
		return scope{}, err
	}
	s := scope{
		consumers: slices.Concat(consumers, unmanaged, readTestDirectories(co, r, matched)), lockPaths: map[string]string{}, locks: locksOf{},
		warnings: slices.Concat(emptyPatterns(r, required.patterns), unlockedStacks(r, required.patterns)),
	}
	byDir := directoriesOf(s.consumers)
	s.consumers = append(s.consumers, r.units.Consumers...)
	if !co.isHandWritten() {
		s.patterns = required.patterns
	}
	for _, c := range s.consumers {
		lock := c.DependencyLock
		s.locks[c] = &lock
	}
	for _, d := range matched {
		if c := byDir[d.Path]; r.tree.IsIgnored(lockFileName(c)) {
			s.locks[c].IsIgnored = true
			s.locks[c].IsUntracked = true
		}
	}
	ofPatterns, err := matchedLockFiles(ctx, co, s.consumers, matchedDirectories(r, required.lockPatterns))
	if err != nil {
		return scope{}, err
	}
	for _, name := range slices.Concat(required.lockFiles, ofPatterns) {
		dir := path.Dir(co.relative(name))
		if s.lockPaths[dir] != "" && required.lockPatterns.Match(dir) { // it is listed as well
			continue
		}
		if c := byDir[dir]; c != nil {
			s.locks[c].IsWritten = true
			s.lockPaths[dir] = name
		}
		if !r.hides(dir) {
			s.dependencyLocks = append(s.dependencyLocks, name)
		}
	}
	markUnitLocks(co, s.locks, r.units.Consumers, byDir, required)
	markForeignLocks(r, s.locks)
	return s, nil
}

// directoriesOf indexes consumers by Dir. It skips root targets, and keeps the first consumer if several have the same Dir.
func directoriesOf(consumers []*pin.Consumer) map[string]*pin.Consumer {
	byDir := map[string]*pin.Consumer{}
	for _, c := range consumers {
		if !c.IsRoot {
			byDir[c.Dir] = cmp.Or(byDir[c.Dir], c)
		}
	}
	return byDir
}

// matchedDirectories returns the directories with Terraform files that match patterns, except those whose rules cannot be read.
func matchedDirectories(r rules, patterns buildtree.Patterns) []*buildtree.Directory {
	if len(patterns) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(r.tree.Configured), func(d *buildtree.Directory) bool {
		return !patterns.Match(d.Path) || r.hides(d.Path)
	})
}

// emptyPatterns returns a warning for each pattern whose top directory is missing, excluded, or in a Git submodule that is not checked out.
func emptyPatterns(r rules, patterns buildtree.Patterns) (warnings []string) {
	for _, dir := range patterns {
		if git.InAbsentSubmodule(r.tree.Abs(dir)) {
			warnings = append(warnings, fmt.Sprintf("%s/... in requirements matches nothing: %v", dir, git.ErrAbsentSubmodule))
		} else if r.tree.Dirs[dir] == nil {
			warnings = append(warnings, fmt.Sprintf("%s/... in requirements matches nothing: the directory is missing or left out", dir))
		}
	}
	return warnings
}

// managedConsumers returns a consumer for each module and root target whose rule sync manages. paths and matched tell which of them the
// lock target covers.
func managedConsumers(co checkout, r rules, cmd command, paths []string, matched []*buildtree.Directory) []*pin.Consumer {
	if r.workspace == nil {
		return nil
	}
	reached := map[string]reach{}
	for _, name := range paths {
		reached[co.relative(name)] = byPath
	}
	for _, d := range matched {
		reached[d.Path] = byPattern
	}
	return r.workspace.Consumers(cmd == syncCommand, func(dir, label string, read *config.Directory) pin.Scope {
		return r.scopeOf(co, dir, label, read, reached[dir])
	})
}

// readUnmanaged reads the configuration of each listed path and matched directory that is not among managed, and returns their consumers.
func readUnmanaged(co checkout, r rules, managed []*pin.Consumer, paths []string, matched []*buildtree.Directory) ([]*pin.Consumer, error) {
	byDir := directoriesOf(managed)
	o := config.Options{
		Tool: co.Verify.Request.Tool, Base: co.abs(path.Dir(co.mirror.name)), DataDir: co.Verify.DataDir, Tests: true,
		Remote: co.remote(), Built: r.built(), SkipsOverride: co.skipsOverride(r.tree),
		Leftovers: r.units.Leftovers, Staged: co.staged,
	}
	ofPattern := o
	ofPattern.Install = config.InstallNothing // as in sync, so that every checkout gives the same result
	ofPattern.Declared = r.units.Declared
	var jobs []config.Job
	isMatched := map[string]bool{}
	for _, d := range matched {
		if isMatched[d.Path] = true; byDir[d.Path] == nil {
			jobs = append(jobs, config.Job{Dir: co.abs(d.Path), Options: ofPattern})
		}
	}
	var others []string
	for _, name := range paths {
		if name = co.relative(name); byDir[name] == nil && !isMatched[name] && !r.hides(name) {
			others = append(others, co.abs(name))
		}
	}
	listed, err := config.Jobs(others, o)
	if err != nil && !co.isHandWritten() {
		return nil, err
	}
	firstListed := len(jobs)
	jobs = append(jobs, listed...)
	for i, job := range jobs {
		jobs[i].Options.Inputs = r.units.Inputs[co.relative(job.Dir)]
		jobs[i].Options.Copy = r.units.Copies[co.relative(job.Dir)]
	}
	var consumers []*pin.Consumer
	for i, read := range config.ReadAll(jobs) {
		dir, how := co.relative(jobs[i].Dir), byPattern
		if i >= firstListed {
			how = byPath
		}
		consumers = append(consumers, pin.NewDirectory(dir, read, pin.Rule{}, r.scopeOf(co, dir, "", read, how), pin.DependencyLock{}))
	}
	return consumers, nil
}

// scopeOf returns how the lock target covers dir. label is empty if sync does not manage the directory. Under a pattern, such a directory
// gets IsRootless unless it is deployed, as sync would decide, so that both commands choose the same versions.
func (r rules) scopeOf(co checkout, dir, label string, read *config.Directory, how reach) pin.Scope {
	s := pin.Scope{Gathered: how != unreached, IsMatched: how == byPattern && !co.isHandWritten()}
	s.CopiesFrom = r.units.CopiesFrom[pin.LockDirOf(dir)]
	if label == "" {
		s.Unmanaged = r.unmanaged[dir]
		s.IsRootless = s.IsMatched && !r.tree.Dirs[dir].IsDeployed(read)
	}
	return s
}

// matchedLockFiles returns the paths of the .terraform.lock.hcl files that lock_files writes for the matched directories. A module that is
// only called by others gets no file, unless it has committed one. It also skips invalid directories, and Terragrunt units, whose directory
// does not show their requirements.
func matchedLockFiles(
	ctx context.Context, co checkout, consumers []*pin.Consumer, matched []*buildtree.Directory,
) (files []string, err error) {
	if len(matched) == 0 {
		return nil, nil
	}
	byDir, isCalled := directoriesOf(consumers), calledDirectories(co, consumers)
	var ofLibraries []string
	for _, d := range matched {
		c := byDir[d.Path]
		hasRoots := len(c.Roots)+len(c.Unmanaged.Roots) > 0 || c.HasHiddenRoots
		switch {
		case !c.IsValid(), d.HasTerragruntFile():
		case !isCalled[d.Path], hasRoots, d.IsDeployed(c.Config):
			files = append(files, co.lockFileOf(c))
		case len(c.Config.Locked) > 0:
			ofLibraries = append(ofLibraries, co.lockFileOf(c))
		}
	}
	isUntracked, err := lockfile.Untracked(ctx, co.dir, ofLibraries)
	return append(files, slices.DeleteFunc(ofLibraries, func(name string) bool { return isUntracked[name] })...), err
}

// calledDirectories returns the local directories that a consumer calls as a module, or that a unit uses as its source or copies files
// from.
func calledDirectories(co checkout, consumers []*pin.Consumer) map[string]bool {
	isCalled := map[string]bool{}
	for _, c := range consumers {
		if c.IsRoot {
			continue
		}
		for _, call := range c.Config.Local {
			if dir := c.CalledDir(call, path.Dir(co.mirror.name)); dir != c.Dir {
				isCalled[dir] = true
			}
		}
		for _, dir := range c.CopiesFrom {
			isCalled[dir] = true
		}
	}
	return isCalled
}

// directories returns the directory of each of r.paths, relative to the workspace. A path that names a file gives its parent.
func (r requirements) directories(co checkout) (dirs []string) {
	return xslices.Map(lockFilesOf(r.paths), func(name string) string { return path.Dir(co.relative(name)) })
}
