package locktarget

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"runtime"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/former"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/parallel"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// versionsFiles caches the locked.tfversions files that a run has read. Some may belong to directories outside the run; see records.
type versionsFiles struct {
	read   func(dir string) *versionsFile // nil if the run maintains no mirror_json
	byDir  map[string]*versionsFile       // nil for a directory without one
	book   tfversions.Book                // the records of all those files
	former *former.Conversion             // nil unless mirror_json is in the former format
}

// versionsFile is one locked.tfversions, as it was read.
type versionsFile struct {
	text         []byte
	file         tfversions.File // with both sides of a conflict
	isConflicted bool
	err          error
}

// newVersionsFiles returns a cache that has read the locked.tfversions beside mirror_json. Without a mirror_json, it never reads a file.
func newVersionsFiles(ctx context.Context, co checkout) *versionsFiles {
	v := &versionsFiles{byDir: map[string]*versionsFile{}, book: tfversions.Book{}}
	if !co.isHandWritten() {
		v.read = func(dir string) *versionsFile { return readVersionsFile(ctx, co, path.Join(dir, tfversions.FileName)) }
		v.former = former.NewConversion(co.files(), pin.EntriesOf(co.Verify.Request, co.facts), co.dir)
		v.load(path.Dir(co.mirror.name))
	}
	return v
}

// load reads the locked.tfversions of each directory that it has not tried yet, and adds the records to v.book. If two files have a record
// for one directory, precedence decides.
func (v *versionsFiles) load(dirs ...string) {
	if v.read == nil {
		return
	}
	dirs = slices.DeleteFunc(dirs, func(dir string) bool { _, isRead := v.byDir[dir]; return isRead })
	files := parallel.Map(runtime.GOMAXPROCS(0), dirs, v.read) // each file has its own error
	for i, dir := range dirs {
		if v.byDir[dir] = files[i]; files[i] == nil {
			continue
		}
		for key, r := range files[i].file {
			if at := path.Join(dir, key); v.book[at] == nil || precedence[r.Role] < precedence[v.book[at].Role] {
				v.book[at] = r
			}
		}
	}
}

// precedence ranks the places where a directory's record can be stored; the lowest number wins. The record beside a stack file comes first,
// because a generated unit may contain a locked.tfversions that was copied from its template.
var precedence = map[tfversions.Role]int{
	tfversions.GeneratedUnit: 0, tfversions.InOwnFile: 1, tfversions.Directory: 2, tfversions.SharedModule: 3,
}

// loadTree loads every locked.tfversions in tree, which may be nil.
func (v *versionsFiles) loadTree(tree *buildtree.Tree) {
	var dirs []string
	for _, d := range cmp.Or(tree, &buildtree.Tree{}).All {
		if slices.Contains(d.Files, tfversions.FileName) {
			dirs = append(dirs, d.Path)
		}
	}
	v.load(dirs...)
}

// remote returns a function that looks up what a remote module requires, in the version that the calling directory has locked. It sends no
// request. Directories are read with it before any version is chosen.
func (co checkout) remote() config.RemoteFunc {
	v := co.versions
	return pin.Recorded(co.files(), co.dir, func(dir string, call config.RemoteCall) *tfversions.Record {
		if v.book[dir] == nil && v.former != nil {
			return v.former.RecordFor(dir, call)
		}
		return v.book[dir]
	})
}

// roughBook returns the records of all loaded files, for use before the directories have been read. If mirror_json is in the former format,
// it adds records converted from that file, which lack what a directory requires only through local modules.
func (v *versionsFiles) roughBook() tfversions.Book {
	if v.former == nil {
		return v.book
	}
	book := v.former.Book()
	maps.Copy(book, v.book)
	return book
}

// readVersionsFile reads and parses the locked.tfversions at name, and merges the sides of a conflict in memory. It returns nil if the file
// does not exist, and puts any other error in the result. A symbolic link is an error, except beside mirror_json.
func readVersionsFile(ctx context.Context, co checkout, name string) *versionsFile {
	text, err := textfile.Read(co.abs(name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	f := &versionsFile{text: text, err: err}
	if link, _ := os.Readlink(co.abs(name)); link != "" && path.Dir(name) != path.Dir(co.mirror.name) { // an upgrade would change both
		f.err = fmt.Errorf("%s: %w: it is a symbolic link, but each directory has its own versions. Replace it with a copy",
			name, tfversions.ErrInvalid)
	} else if err == nil {
		f.file, f.err = tfversions.Parse(name, text, co.Verify.Request.Tool)
	}
	if f.isConflicted = errors.Is(f.err, tfversions.ErrConflict); f.isConflicted {
		f.file, f.err = mergeVersionsFile(ctx, co, name, text)
	}
	return f
}

// mergeVersionsFile returns the three-way merge of a locked.tfversions whose text has conflict markers. It takes the sides from Git's
// index, which has followed any rename, or from the markers once the user has edited or staged the file. It fails if a side is invalid.
func mergeVersionsFile(ctx context.Context, co checkout, name string, text []byte) (tfversions.File, error) {
	conflict := git.FindConflict(text)
	texts := []string{"", string(conflict.Ours), string(conflict.Theirs)}
	repo, lockfileInRepo, _ := git.Find(co.Verify.Lockfile)
	if repo != nil {
		c := conflictedLock{co, repo.WorkTree(co.dir), name}
		texts[0], _ = c.read(ctx, ":1")
		ours, hasOurs := c.read(ctx, ":2")
		theirs, hasTheirs := c.read(ctx, ":3")
		if hasOurs && hasTheirs && c.isAsGitLeftIt(ctx, string(text), texts[0], ours, theirs) {
			texts[1], texts[2] = ours, theirs
		}
	}
	base, _ := tfversions.Parse(name, []byte(texts[0]), co.Verify.Request.Tool) // both sides may have added the file
	ours, errOurs := tfversions.Parse(name, []byte(texts[1]), co.Verify.Request.Tool)
	theirs, errTheirs := tfversions.Parse(name, []byte(texts[2]), co.Verify.Request.Tool)
	if errOurs != nil || errTheirs != nil {
		return nil, fmt.Errorf("%s:%d: %w; keep the versions that you want, and run this command again",
			name, conflict.Line, tfversions.ErrConflict)
	}
	// If one side has added this file and deleted another, Git takes the two for a rename, and brings in the other side's changes of the
	// deleted one. A squash or a cherry-pick leaves no record of the sides' commits, so only the markers tell which side has the file.
	if ours["."] != nil && theirs["."] != nil && ours["."].ID != theirs["."].ID {
		switch isOurs, isTheirs := conflict.IsFrom(path.Join(path.Dir(lockfileInRepo), name)); {
		case isOurs && !isTheirs:
			return ours, nil
		case isTheirs && !isOurs:
			return theirs, nil
		}
	}
	return tfversions.Merge(base, ours, theirs), nil
}
