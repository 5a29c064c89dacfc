package tgcache

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/process"
)

// Terragrunt has no cache for the remote templates of a stack, and --source-map drops their refs. So while it generates, Git takes each
// URL from a temporary repository with the locked files. Terragrunt then copies and deletes exactly what it would without with_mirror.

// A repository has the template that decides the files of each ref.
type repository map[string]template

const defaultBranch = "refs/heads/tfmirror-default"

var (
	fullCommit = lazyregexp.New(`^[0-9a-f]{40,64}$`)
	writtenURL = lazyregexp.New(`(?s)^(?:git::)?((?:[^/]*://)?.*?)(?://|\?|$)`) // of a source, without its subdirectory and query
)

// byRepository groups the served templates by URL and ref, and prefers for each ref a template that has Git objects. It fails if two of
// them need different files or Git objects under one ref.
func byRepository(all []template) (map[string]repository, error) {
	revision := func(t template) string { return cmp.Or(t.pkg.Package.Commit, t.pkg.Package.Content) }
	differ := func(a, b template) bool {
		return revision(a) != revision(b) || a.objects != nil && b.objects != nil && a.objectName() != b.objectName()
	}
	repositories := map[string]repository{}
	for _, t := range all {
		if !t.isServed() {
			continue
		}
		if repositories[t.url] == nil {
			repositories[t.url] = repository{}
		}
		if other, isTaken := repositories[t.url][t.ref]; isTaken && differ(other, t) {
			return nil, fmt.Errorf("%s and %s need different commits of one ref, which Git cannot supply in one generation.\n"+
				"Run the command in the directory of each stack file. Within one stack, give each ref one spelling", other.Dir, t.Dir)
		} else if other.objects == nil {
			repositories[t.url][t.ref] = t
		}
	}
	return repositories, nil
}

// serve creates a temporary Git repository in scratch for each URL of the served templates, and returns the environment in which Git takes
// those URLs from there. Under --locked, that environment forbids other downloads, unless a template is listed. serve fails if one URL has
// both served and other templates, or if Git does not follow the redirection. It also fails as byRepository and repository.create do. It
// writes a file of Git settings into scratch. Without any template, it returns environ unchanged.
//
// These settings also reach the run_cmd of a stack file, so none of them may change the branches or objects of another repository.
func (c Cache) serve(ctx context.Context, all []template, scratch string, environ process.Env) (process.Env, error) {
	repositories, err := byRepository(all)
	if err != nil || len(all) == 0 {
		return environ, err
	}
	var settings [][2]string
	configure := func(key, value string) {
		settings = append(settings, [2]string{key, value})
		count, _ := strconv.Atoi(environ.Get("GIT_CONFIG_COUNT"))
		environ = environ.With(fmt.Sprint("GIT_CONFIG_KEY_", count), key).With(fmt.Sprint("GIT_CONFIG_VALUE_", count), value).
			With("GIT_CONFIG_COUNT", strconv.Itoa(count+1))
	}
	dirs := map[string]string{} // by URL
	for url, r := range repositories {
		if dirs[url], err = os.MkdirTemp(scratch, "*.git"); err != nil {
			return nil, err
		}
		runner := git.Runner{Dir: dirs[url], Spool: scratch, Env: []string{"GIT_DIR=.", "GIT_DEFAULT_HASH=sha1"}}
		if err := r.create(ctx, runner); err != nil {
			return nil, fmt.Errorf("cannot serve the templates of stacks: %w", err)
		}
		for ref := range r {
			if fullCommit.MatchString(ref) { // a local branch is the only name that `git checkout` prefers to a commit's
				configure("clone.defaultRemoteName", "origin")
				configure("remote.origin.fetch", "+refs/tags/"+ref+"*:refs/heads/"+ref+"*")
			}
		}
	}
	// A rule also rewrites longer URLs, such as catalog-extra for catalog. So a URL that is not served gets a rule that leaves it as it is.
	targets := map[string]string{}
	for _, t := range all {
		if !t.isServed() && dirs[t.url] != "" { // Git takes all refs of a URL from one place
			cure := cmp.Or(t.unlocked, errors.New("it is listed. Run the command in the directory of its stack file"))
			return nil, fmt.Errorf("one generation cannot take both locked and unlocked templates from a repository.\n%w", c.about(t, cure))
		}
		for _, url := range t.spellings() {
			if targets[url] = filepath.ToSlash(dirs[t.url]); targets[url] == "" {
				targets[url] = resolveURL(ctx, url, environ)
			}
		}
	}
	for url, target := range targets {
		configure("url."+target+".insteadOf", url)
		if resolveURL(ctx, url, environ) != target {
			return nil, fmt.Errorf("cannot serve the templates of %s. That needs Git 2.31 or later, and no insteadOf for the whole URL. "+
				"If you have such a rule, shorten it, for example to the host", url)
		}
	}
	configure("protocol.file.allow", "always")
	if c.OnlyLocked && !slices.ContainsFunc(all, func(t template) bool { return t.isListed }) {
		environ = environ.With("GIT_ALLOW_PROTOCOL", "file")
	}
	return withGlobalSettings(environ, settings, scratch)
}

// spellings returns the forms in which Git may get the URL of a template: the normal one, and the written one without subdirectory and
// query. Terragrunt's store passes some URLs as they are written.
func (t template) spellings() []string {
	written := writtenURL.FindStringSubmatch(t.Written)[1]
	return slices.DeleteFunc([]string{t.url, written}, func(url string) bool { return url == "" })
}

// resolveURL returns what Git would contact for a URL after applying its insteadOf rules, or the URL itself if Git fails. It sends no
// request.
func resolveURL(ctx context.Context, url string, environ process.Env) string {
	resolved, _ := git.Runner{Dir: ".", Env: environ.Only("GIT_CONFIG_")}.Line(ctx, "ls-remote", "--get-url", "--", url)
	return cmp.Or(resolved, url) // without Git, Terragrunt fails too
}

// nameOf returns the full name under which the repository serves a ref. That is refs/tags/REF, because unlike a branch, a tag reaches a
// clone with a depth. A ref that is a prefix of another, such as release beside release/1.0, becomes a branch, and the empty ref is the
// default branch.
func (r repository) nameOf(ref string) string {
	if ref == "" {
		return defaultBranch
	}
	for other := range r {
		if strings.HasPrefix(other, ref+"/") { // Git cannot have the tags release and release/1.0
			return "refs/heads/" + ref
		}
	}
	return "refs/tags/" + ref
}

// create makes a bare repository in the runner's directory, with one commit of the locked files for each ref. It makes the same commits
// every time, so that Terragrunt's store does not grow. If a template needs the server's real objects, create points its ref at those, and
// fails if they are not locked or do not fit the files.
func (r repository) create(ctx context.Context, runner git.Runner) error {
	var stream strings.Builder
	for ref, t := range r {
		fmt.Fprintf(&stream, "commit %s\ncommitter tfmirror <> 0 +0000\ndata 0\n", r.nameOf(ref))
		var object []byte
		if t.objects != nil {
			object = t.objects.Commit
		}
		committed, err := module.CommittedFiles(t.files, object) // a clone converts them again, and Terragrunt's store does not
		if err != nil {
			return err
		}
		if err := fs.WalkDir(os.DirFS(t.files), ".", func(name string, _ fs.DirEntry, err error) error {
			return cmp.Or(err, addFile(&stream, t.files, name, committed[name]))
		}); err != nil {
			return err
		}
	}
	runner.Input = stream.String()
	for _, args := range [][]string{{"init", "--bare", "--template="}, {"symbolic-ref", "HEAD", defaultBranch}, {"fast-import", "--quiet"}} {
		if _, err := runner.Run(ctx, args...); err != nil {
			return err
		}
	}
	for ref, t := range r {
		switch {
		case t.objects == nil:
		case t.objects.Commit == nil:
			return fmt.Errorf("%s needs the real commit of its template, as for update_source_with_cas, and MODULE.bazel.lock lacks it. "+
				"Unless a directive excludes the unit, run: %s", t.Dir, hub.LockCommand())
		default:
			if err := t.useRealObjects(ctx, runner, r.nameOf(ref)); err != nil {
				return fmt.Errorf("%s needs the real commit of its template, as for update_source_with_cas, but %w.\n%s",
					t.Dir, err, module.ListedAdvice)
			}
		}
	}
	return nil
}

// useRealObjects adds the server's commit, and any annotated tag, to the repository, and points the ref name at them. It marks the
// repository as shallow, since the commit's parents are absent. It fails unless the locked files are exactly that commit's tree. Terragrunt
// names the directory of a stored source after that object, so with a commit of ours it would not find a local state.
func (t template) useRealObjects(ctx context.Context, runner git.Runner, name string) error {
	commit := t.pkg.Package.Commit
	if err := module.CheckRecreation(t.ref, commit, t.objects.Commit, t.files); err != nil {
		return err
	}
	run := func(input []byte, args ...string) string {
		runner.Input = string(input)
		line, _ := runner.Line(ctx, args...) // an empty line matches nothing
		return line
	}
	run(t.objects.Commit, "hash-object", "-w", "-t", "commit", "--stdin")
	shallow := filepath.Join(runner.Dir, "shallow") // lists the commits whose parents are absent
	if err := os.WriteFile(shallow, []byte(fsutil.Load(shallow)+commit+"\n"), 0o600); err != nil {
		return err
	}
	if t.objects.Tag != nil {
		run(t.objects.Tag, "hash-object", "-w", "-t", "tag", "--stdin")
	}
	run(nil, "update-ref", name, t.objectName())
	if run(nil, "rev-parse", name+"^{commit}") != commit {
		return errors.New("the Git objects in MODULE.bazel.lock do not lead to that commit")
	}
	return nil
}

// addFile appends the command that adds the file or symbolic link top/name to a stream for `git fast-import`. A file's content is data, or
// is read from the disk if data is nil. It skips a directory.
func addFile(stream *strings.Builder, top, name string, data []byte) error {
	mode, file := "100644", filepath.Join(top, name)
	info, err := os.Lstat(file)
	switch {
	case err != nil || info.IsDir():
		return err
	case info.Mode()&fs.ModeSymlink != 0:
		file, err = os.Readlink(file)
		mode, data = "120000", []byte(file)
	default:
		if data == nil {
			data, err = os.ReadFile(file)
		}
		if info.Mode()&0o100 != 0 {
			mode = "100755"
		}
	}
	quoted := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(name)
	fmt.Fprintf(stream, "M %s inline \"%s\"\ndata %d\n%s\n", mode, quoted, len(data), data)
	return err
}
