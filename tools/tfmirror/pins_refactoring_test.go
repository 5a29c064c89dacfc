package main

import (
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// refactoring is the last part of a sequence, in which code moves. No root changes a version because of that.
type refactoring struct {
	*sequence
	roots map[string]map[string]string // versions, by DIR:NAME
	names int                          // that have been made up
}

// environmentsDirective gives each directory below it a root for each variable file.
const environmentsDirective = "# gazelle:tf_environments var_files={env}.tfvars backend_config=path={env}.tfstate\n"

// stack writes a directory with the environments dev and prod.
func (w *team) stack(dir string, pairs ...string) {
	w.write(path.Dir(dir)+"/BUILD.bazel", environmentsDirective)
	w.root(dir, pairs...)
	w.write(dir+"/db.tf", "variable \"env\" {}\nresource \"terraform_data\" \"db\" {}\n")
	for _, env := range []string{"dev", "prod"} {
		w.write(dir+"/"+env+".tfvars", fmt.Sprintf("env = %q\n", env))
	}
}

func (w *team) remove(name string) { w.must(os.RemoveAll(w.path(name))) }

// deleteRoot removes a generated rule with its comment.
func (w *team) deleteRoot(dir, name string) {
	rule := regexp.MustCompile(`(?s)(# Environment [^\n]*\n)?tf_root_module\(\n    name = "` + name + `",.*?\n\)\n`)
	w.write(dir+"/BUILD.bazel", rule.ReplaceAllString(w.read(dir+"/BUILD.bazel"), ""))
}

// clone continues in a new checkout of the last commit.
func (w *team) clone(flags ...string) {
	dir := w.TempDir()
	w.git(slices.Concat([]string{"clone", "--template="}, flags, []string{"file://" + filepath.ToSlash(w.dir), dir})...)
	w.dir = dir
}

func (s *sequence) refactor() {
	r := &refactoring{sequence: s, roots: map[string]map[string]string{}}
	targets := []string{"dev:tf", "prod:tf"}
	steps := []func(){r.moveDirectory, r.moveDirectory, r.copyDirectory, r.upgradeAfterMove, r.freshCheckout}
	if s.usesSync() {
		s.stack("stacks/app", "widget", "~> 1.0", "net", "~> 1.0")
		if s.tracksFiles {
			s.track("stacks/app", "1.1.0")
		}
		s.sync(0)
		s.release("widget")
		s.release("net")
		for _, target := range []string{"stacks/app:dev", "stacks/app:prod"} {
			r.roots[target] = s.versions(target)
		}
		r.upgradeRoot("stacks/app", "dev")
		r.expectUnchanged()
		steps = append(steps, r.renameEnvironment, r.regenerateBuildFile, r.regenerateBuildFile, r.regenerateAfterUpgrade,
			r.runWithoutRule, r.runWithoutRule, r.plainInit, r.initOverGenerated)
	}
	for _, target := range targets {
		r.roots[target] = s.versions(target)
	}
	for range draw(s, 2, 3) {
		s.commit()
		s.release(draw(s, drawnSources...))
		draw(s, steps...)()
		r.expectUnchanged()
	}
	s.commit()
	r.freshCheckout()
}

func (r *refactoring) expectUnchanged() {
	r.Helper()
	for target, want := range r.roots {
		if got := r.versions(target); !maps.Equal(got, want) {
			r.Fatalf("%s went from %v to %v\n%s", target, want, got, r.git("diff", "HEAD", "--", ":!"+bazelLock))
		}
	}
}

// drawRoot prefers the environments, which differ in their versions.
func (r *refactoring) drawRoot() (dir, name string) {
	targets := slices.Sorted(maps.Keys(r.roots))
	dir, name, _ = strings.Cut(draw(r.sequence, slices.Concat(targets, r.environments())...), ":")
	return dir, name
}

func (r *refactoring) environments() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.roots)), func(target string) bool { return strings.HasSuffix(target, ":tf") })
}

// newName returns one that resembles an old name, or one that does not.
func (r *refactoring) newName(old string) string {
	r.names++
	return fmt.Sprint(draw(r.sequence, old, "x"), r.names)
}

func (r *refactoring) rename(old, now string) {
	for _, target := range slices.Collect(maps.Keys(r.roots)) {
		if rest, ok := strings.CutPrefix(target+":", old+":"); ok {
			r.roots[strings.TrimSuffix(now+":"+rest, ":")] = r.roots[target]
			delete(r.roots, target)
		}
	}
}

// maintainQuietly brings the workspace up to date, possibly after a commit. It has no change to report.
func (r *refactoring) maintainQuietly(flags ...string) {
	r.Helper()
	if draw(r.sequence, true, false, false) {
		r.Log("commit first")
		r.commit()
	}
	r.expectChanges(r.maintain(0, append(flags, "--json")...))
}

func (r *refactoring) moveDirectory() {
	old, _ := r.drawRoot()
	now := path.Join(path.Dir(old), r.newName(path.Base(old)))
	r.Log("move", old, now)
	r.move(old, now)
	r.rename(old, now)
	if r.usesSync() && draw(r.sequence, true, false) { // its rules show the move
		r.maintainQuietly()
		return
	}
	r.Log("without a BUILD file")
	r.remove(now + "/BUILD.bazel")
	r.maintainQuietly("--moved=" + old + "=" + now)
}

// copyDirectory adds roots. With the BUILD file they have the providers of the originals.
func (r *refactoring) copyDirectory() {
	old, name := r.drawRoot()
	now := path.Join(path.Dir(old), r.newName(path.Base(old)))
	r.Log("copy", old, now)
	r.must(os.CopyFS(r.path(now), os.DirFS(r.path(old))))
	if !r.usesSync() {
		r.requirements = append(r.requirements, now)
	}
	r.maintain(0)
	got := r.versions(now + ":" + name)
	if want := r.roots[old+":"+name]; r.usesSync() && got["widget"] != want["widget"] {
		r.Fatalf("the copy has %v, and the original %v", got, want)
	}
	r.roots[now+":"+name] = got
}

func (r *refactoring) renameEnvironment() {
	dir, old, _ := strings.Cut(draw(r.sequence, r.environments()...), ":")
	now := r.newName(old)
	way := draw(r.sequence, "sync first", "delete the root", "delete the BUILD file")
	r.Log("rename", dir, old, now, way)
	r.move(dir+"/"+old+".tfvars", dir+"/"+now+".tfvars")
	r.rename(dir+":"+old, dir+":"+now)
	if way == "sync first" {
		r.sync(0)
	}
	r.deleteRoot(dir, old)
	if way == "delete the BUILD file" {
		r.remove(dir + "/BUILD.bazel")
	}
	r.expectChanges(r.sync(0, "--json", fmt.Sprintf("--moved=//%s:%s=//%[1]s:%[3]s", dir, old, now)))
}

func (r *refactoring) regenerateBuildFile() {
	dir, name := r.drawRoot()
	r.Log("regenerate", dir)
	if draw(r.sequence, true, false, false) {
		r.deleteRoot(dir, name)
		r.expectChanges(r.sync(0, "--json"))
		return
	}
	r.remove(dir + "/BUILD.bazel")
	r.maintainQuietly()
}

// upgradeRoot gives a root the newest versions, and commits nothing. No other root changes, unless they share a lock file with an older
// provider: then the upgrade is refused, and the command that it prints upgrades all roots of the directory.
func (r *refactoring) upgradeRoot(dir, name string) {
	r.Log("upgrade", dir, name)
	own := dir + ":" + name
	args, upgraded := []string{"--upgrade", r.rootFlag(dir, name)}, []string{own}
	isElsewhere := func(target string) bool { return !strings.HasPrefix(target, dir+":") }
	inDirectory := slices.DeleteFunc(slices.Collect(maps.Keys(r.roots)), isElsewhere)
	sharesLock := name != "tf" && (r.lockFiles || r.tracksFiles) // an environment has a sibling, also if the model follows only one
	if sharesLock && r.roots[own]["widget"] != r.newest(rootSource{dir, "widget"}, r.published["widget"]...) {
		args = r.refuses(args...)
		upgraded = inDirectory
	}
	r.lock(0, args...)
	for _, target := range upgraded {
		r.roots[target] = r.versions(target)
	}
}

// upgradeAfterMove upgrades a root while Git does not know its new directory.
func (r *refactoring) upgradeAfterMove() {
	old, name := r.drawRoot()
	now := path.Join(path.Dir(old), r.newName(path.Base(old)))
	r.Log("move", old, now)
	r.move(old, now)
	r.rename(old, now)
	r.maintain(0, "--moved="+old+"="+now)
	r.upgradeRoot(now, name)
	r.commit()
	r.expectChanges(r.maintain(0, "--json"))
}

// regenerateAfterUpgrade loses lists that Git does not have.
func (r *refactoring) regenerateAfterUpgrade() {
	dir, name := r.drawRoot()
	r.upgradeRoot(dir, name)
	r.Log("regenerate", dir)
	r.remove(dir + "/BUILD.bazel")
	r.expectChanges(r.sync(0, "--json"))
}

// runWithoutRule has mirror_json rewritten while an environment has no rule.
func (r *refactoring) runWithoutRule() {
	dir, name, _ := strings.Cut(draw(r.sequence, r.environments()...), ":")
	way := draw(r.sequence, "lock without the rule", "lock without the BUILD file", "sync without the environment")
	r.Log(way, dir, name)
	r.deleteRoot(dir, name)
	switch variables := dir + "/" + name + ".tfvars"; way {
	case "lock without the rule":
		r.lock(0)
	case "lock without the BUILD file":
		r.remove(dir + "/BUILD.bazel")
		r.lock(0)
	default:
		r.remove(variables)
		r.sync(0)
		r.git("checkout", variables)
	}
	r.sync(0)
}

// initOverGenerated has plain init rewrite a generated lock file that was committed by accident, and commits that too.
func (r *refactoring) initOverGenerated() {
	dir, _ := r.drawRoot()
	file := dir + "/" + stage.LockFile
	if r.read(file) != "" {
		return
	}
	r.Log("init over a generated file", dir)
	newest := lockText(r.newest(rootSource{dir, "widget"}, r.published["widget"]...))
	r.write(file, generatedHeader+newest)
	r.commit()
	r.write(file, initHeader+newest)
	r.git("add", file)
	r.maintainQuietly()
	r.expectUnchanged()
	r.git("rm", "-f", file)
	r.sync(0)
}

// plainInit leaves a lock file with the newest version, which changes no generated file.
func (r *refactoring) plainInit() {
	dir, _ := r.drawRoot()
	file := dir + "/" + stage.LockFile
	if r.read(file) != "" {
		return // init keeps the versions of an existing file
	}
	r.Log("init", dir)
	r.write(file, lockText(r.newest(rootSource{dir, "widget"}, r.published["widget"]...)))
	r.expectUnchanged()
	r.sync(0)
	r.expectUnchanged()
	if changed := r.git("diff", "HEAD"); changed != "" {
		r.Fatalf("an untracked file has changed others:\n%s", changed)
	}
	r.remove(file)
}

func (r *refactoring) freshCheckout() {
	r.Log("fresh checkout")
	r.clone(draw(r.sequence, "--depth=1", "--single-branch"))
	r.maintain(0, "--check")
}
