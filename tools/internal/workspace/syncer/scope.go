package syncer

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/workspace/buildtree"
)

// requirements are the root modules of the lock target.
type requirements struct {
	paths     []string // directories or single files
	lockFiles []string

	patterns     buildtree.Patterns // that are read
	lockPatterns buildtree.Patterns // those of them whose directories get lock files
}

// parseRequirements sets the patterns apart. That of a lock file is in place of its directory. Without mirror_json, only the directories
// of lock files are read.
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
	if co.mirror.path == "" {
		r.patterns = r.lockPatterns
	}
	return r
}

// scope is what a run chooses versions for.
type scope struct {
	targets         []*pin.Target
	patterns        buildtree.Patterns // that mirror_json gathers
	dependencyLocks []string           // the lock files of the requirements, unless their rules are hidden
	lockPaths       map[string]string  // those of targets as the lock target names them, by directory
	warnings        []string
}

// findScope marks the targets that the lock target names or matches, and adds one for each directory that sync does not manage.
func findScope(ctx context.Context, co checkout, r rules, targets []*pin.Target, required requirements) (scope, error) {
	matched := matchedDirectories(r, required.patterns)
	unmanaged, err := readUnmanaged(co, r, targets, required.paths, matched)
	if err != nil {
		return scope{}, err
	}
	s := scope{
		targets: slices.Concat(targets, unmanaged, readTestDirectories(co, r, matched)), lockPaths: map[string]string{},
		warnings: slices.Concat(emptyPatterns(r, required.patterns), unlockedStacks(r, required.patterns)),
	}
	byDir := directoriesOf(s.targets)
	for _, name := range required.paths {
		if t := byDir[co.relative(name)]; t != nil {
			t.Gathered = true
		}
	}
	for _, d := range matched {
		markMatched(byDir[d.Path], d, r.tree, co.mirror.path != "")
	}
	if co.mirror.path != "" {
		s.patterns = required.patterns
	}
	for _, t := range s.targets {
		if t.Label == "" {
			t.Unmanaged = r.unmanaged[t.Dir]
		}
	}
	s.targets = append(s.targets, r.units.Targets...)
	for _, t := range s.targets {
		t.CopiesFrom = r.units.CopiesFrom[t.LockDir()]
	}
	ofPatterns, err := matchedLockFiles(ctx, co, s.targets, matchedDirectories(r, required.lockPatterns))
	if err != nil {
		return scope{}, err
	}
	for _, name := range slices.Concat(required.lockFiles, ofPatterns) {
		dir := path.Dir(co.relative(name))
		if s.lockPaths[dir] != "" && required.lockPatterns.Match(dir) { // it is listed as well
			continue
		}
		if t := byDir[dir]; t != nil {
			t.Lock.IsWritten = true
			s.lockPaths[dir] = name
		}
		if !r.hides(dir) {
			s.dependencyLocks = append(s.dependencyLocks, name)
		}
	}
	markUnitLocks(co, r.units.Targets, byDir, required)
	markForeignLocks(r)
	return s, nil
}

// directoriesOf returns the first target of each directory, without the roots.
func directoriesOf(targets []*pin.Target) map[string]*pin.Target {
	byDir := map[string]*pin.Target{}
	for _, t := range targets {
		if !t.IsRoot {
			byDir[t.Dir] = cmp.Or(byDir[t.Dir], t)
		}
	}
	return byDir
}

// matchedDirectories returns the modules that patterns stand for.
func matchedDirectories(r rules, patterns buildtree.Patterns) []*buildtree.Directory {
	if len(patterns) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(r.tree.Configured), func(d *buildtree.Directory) bool {
		return !patterns.Match(d.Path) || r.hides(d.Path)
	})
}

// emptyPatterns warns of those that are probably misspelled.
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

// readUnmanaged returns a target for each path and each matched directory that has none yet.
func readUnmanaged(co checkout, r rules, managed []*pin.Target, paths []string, matched []*buildtree.Directory) ([]*pin.Target, error) {
	byDir := directoriesOf(managed)
	o := config.Options{
		Tool: co.Lock.Request.Tool, Base: co.abs(path.Dir(co.mirror.name)), DataDir: co.Lock.DataDir, Tests: true,
		Remote: pin.Recorded(co.files(), co.dir), Built: r.workspace.Built(), SkipsOverride: co.skipsOverride(r.tree),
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
	if err != nil && co.mirror.path != "" {
		return nil, err
	}
	jobs = append(jobs, listed...)
	for i, job := range jobs {
		jobs[i].Options.Inputs = r.units.Inputs[co.relative(job.Dir)]
	}
	var targets []*pin.Target
	for i, read := range config.ReadAll(jobs) {
		targets = append(targets, &pin.Target{Dir: co.relative(jobs[i].Dir), Config: read, Gathered: true})
	}
	return targets, nil
}

// markMatched gives a directory under a pattern what sync knows of the modules that it manages, so that both choose the same versions.
func markMatched(t *pin.Target, d *buildtree.Directory, tree *buildtree.Tree, isRecorded bool) {
	t.Gathered = true
	t.IsMatched = isRecorded
	t.IsRootless = t.Label == "" && isRecorded && !d.IsDeployed(t.Config)
	if tree.IsIgnored(lockFileName(t)) {
		t.Lock.IsIgnored = true
		t.Lock.IsUntracked = true
	}
}

// matchedLockFiles returns those that lock_files writes for some directories under a pattern. A module that is only called gets none,
// unless it has committed one. Nor does a Terragrunt unit, whose requirements its directory does not tell.
func matchedLockFiles(ctx context.Context, co checkout, targets []*pin.Target, matched []*buildtree.Directory) (files []string, err error) {
	if len(matched) == 0 {
		return nil, nil
	}
	byDir, isCalled := directoriesOf(targets), calledDirectories(co, targets)
	var ofLibraries []string
	for _, d := range matched {
		t := byDir[d.Path]
		hasRoots := len(t.Roots)+len(t.Unmanaged.Roots) > 0 || t.HasHiddenRoots
		switch {
		case !t.IsValid(), d.HasTerragruntFile():
		case !isCalled[d.Path], hasRoots, d.IsDeployed(t.Config):
			files = append(files, co.lockFileOf(t))
		case len(t.Config.Locked) > 0:
			ofLibraries = append(ofLibraries, co.lockFileOf(t))
		}
	}
	isUntracked, err := lockfile.Untracked(ctx, co.dir, ofLibraries)
	return append(files, slices.DeleteFunc(ofLibraries, func(name string) bool { return isUntracked[name] })...), err
}

// calledDirectories returns those that another directory calls, or that a unit has as its source or copies files from.
func calledDirectories(co checkout, targets []*pin.Target) map[string]bool {
	isCalled := map[string]bool{}
	for _, t := range targets {
		if t.IsRoot {
			continue
		}
		for _, call := range t.Config.Local {
			if dir := t.CalledDir(call, path.Dir(co.mirror.name)); dir != t.Dir {
				isCalled[dir] = true
			}
		}
		for _, dir := range t.CopiesFrom {
			isCalled[dir] = true
		}
	}
	return isCalled
}
