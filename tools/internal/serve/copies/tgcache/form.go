package tgcache

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/hashicorp/go-version"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// form says how Terragrunt would have written the files of a source. archive_file packs their modes, and filesha256 sees their line
// endings, so a copy in another form would have a plan replace resources.
type form string

const (
	unrecorded form = ""        // by an earlier release, whose copies were plain
	plain      form = "plain"   // as Git checks them out, or as an archive has them
	readOnly   form = "stored"  // from Terragrunt's store, which also ignores eol=crlf in a Git source
	mutable    form = "mutable" // likewise, but writable, as the unit asks
)

func (f form) isFromStore() bool { return f == readOnly || f == mutable }

// formFor returns plain for a source that does not come through Terragrunt's store. For one that does, it returns mutable if the unit may
// ask for that, and otherwise readOnly.
func (c unitCopy) formFor(isFromStore bool) form {
	switch {
	case !isFromStore:
		return plain
	case c.isMutable:
		return mutable
	}
	return readOnly
}

// wantedForm returns the form that Fill gives the copy. Terragrunt downloads a revision only once, so a copy that already has the unit's
// revision keeps the way in which it has got it: through the store or not. For a command that may need the files as they are, such as the
// apply of a saved plan, it keeps exactly the stamp's form. Any other copy gets the form in which this Terragrunt would download it. A
// cas:: source always comes through the store. wantedForm may start Terragrunt to learn its release.
func (c unitCopy) wantedForm(use tfcli.Use, isPlannedAnew bool) form {
	old := c.readStamp()
	isKept := c.hasVersion() && (old.Content == "" || old.isOf(c.source.pkg.Package))
	mayChange := isPlannedAnew || use == tfcli.UsesConfiguration && old.Form != unrecorded
	switch {
	case isKept && old.Content != "" && !mayChange: // a saved plan may need the files as they are
		return old.Form
	case c.source.isStored():
		return c.formFor(true)
	case isKept && old.Form != unrecorded:
		return c.formFor(old.Form.isFromStore())
	case isKept && c.downloadedForm() != unrecorded:
		return c.downloadedForm()
	}
	return c.formFor(c.cache.UsesStore != nil && c.cache.UsesStore(c.isFromGit()))
}

// foundForm returns the form that the copy has now: that of a stamp which still vouches for it, or else the form that Terragrunt's download
// shows, or else that of the last stamp. It is for Check, which does not know how Terragrunt was started.
func (c unitCopy) foundForm() form {
	old := c.readStamp()
	if c.isVouchedBy(old) {
		return old.Form
	}
	return cmp.Or(c.downloadedForm(), old.Form)
}

// downloadedForm returns the form of Terragrunt's own download, as its .git or its read-only files show it. It returns unrecorded if the
// copy does not show it. A cas:: source always has a form from the store.
func (c unitCopy) downloadedForm() form {
	switch {
	case c.source.isStored():
		return c.formFor(true)
	case c.isFromGit() && fsutil.Exists(c.path(".git")): // the store's has no objects, unless an older Terragrunt has cloned there first
		return c.formFor(!fsutil.Exists(c.path(".git/objects")) || c.isReadOnly(".git/HEAD"))
	}
	names, _ := fs.Glob(os.DirFS(c.path(c.source.subdir)), "*.tf")
	if slices.ContainsFunc(names, func(name string) bool { return c.isReadOnly(filepath.Join(c.source.subdir, name)) }) {
		return readOnly
	}
	return unrecorded
}

// shape gives the unpacked package the form of the copy, and returns its directory that corresponds to the copy's top. For a form from the
// store, it restores the committed line endings and Git's modes in a Git source, and for readOnly it removes the permission to write.
// States, and the files that the unit's own will replace, stay writable. It changes nothing for the plain form.
func (c unitCopy) shape(unpacked string) (fresh string, err error) {
	fresh = filepath.Join(unpacked, c.source.root)
	if !c.form.isFromStore() {
		return fresh, nil
	}
	if c.isFromGit() { // a registry's module is cloned before it is stored
		if err := restoreLineEndings(unpacked, c.source.commit); err != nil {
			return "", err
		}
	}
	for _, name := range fsutil.ListFiles(fresh) {
		file := filepath.Join(fresh, name)
		info, err := os.Lstat(file)
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		mode := info.Mode().Perm()
		if isExecutable := mode&0o100 != 0; c.isFromGit() && isExecutable { // the store ignores the umask
			mode = 0o755
		} else if c.isFromGit() {
			mode = 0o644
		}
		// Before 1.1, Terragrunt cannot put one of the unit's files in place of a read-only one.
		if isOverwritten := c.isState(name) || c.own.has(name) && !c.own.files[name].YieldsTo(file); c.form == readOnly && !isOverwritten {
			mode &^= 0o222
		}
		if err := os.Chmod(file, mode); err != nil {
			return "", err
		}
	}
	return fresh, nil
}

// restoreLineEndings rewrites the files in dir whose line endings Git has converted, with the content that they have in the Git object
// commit.
func restoreLineEndings(dir string, commit []byte) error {
	committed, err := module.CommittedFiles(dir, commit)
	for name, content := range committed {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0); err != nil { // the file keeps its mode
			return err
		}
	}
	return err
}

// UsesStore returns the value for Cache.UsesStore: a function that tells whether this Terragrunt downloads a source through its store. It
// never does with --no-cas, and otherwise does from 1.1.0. With the experiment, it does for Git sources, and from 1.0.7 for all. The
// function asks Terragrunt for its version at most once, and only if that matters.
func (c Command) UsesStore(ctx context.Context, terragrunt string, environ process.Env) func(isFromGit bool) bool {
	release := sync.OnceValue(func() *version.Version { return version.Must(version.NewVersion(releaseOf(ctx, terragrunt, environ))) })
	isAtLeast := func(text string) bool { return release().GreaterThanOrEqual(version.Must(version.NewVersion(text))) }
	return func(isFromGit bool) bool {
		switch {
		case c.refusesStore:
			return false
		case c.triesStore:
			return isFromGit || isAtLeast("1.0.7")
		}
		return isAtLeast("1.1.0")
	}
}
