package history

import (
	"context"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/former"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// readLock reads the lockfile, mirror_json and the versions files of a revision. It adds the renames that the ids show to moves.
func (w Reader) readLock(ctx context.Context, revision *git.Revision, tree git.Tree, moves pin.Moves) (pin.Files, error) {
	lockfileName, mirrorName := filepath.Base(w.Lockfile), path.Clean(w.MirrorJSON)
	names := w.versionsFiles(revision, tree)
	texts, err := revision.ReadAll(ctx, tree, append(names, lockfileName, mirrorName))
	if err != nil {
		return pin.Files{}, err
	}
	facts, errFacts := lockfile.ParseFacts(lockfileName, texts[lockfileName], w.Extension)
	if texts[lockfileName] == nil { // as in every commit before the installation; only an empty file is corrupt
		errFacts = nil
	}
	mirror, errMirror := mirrorjson.Parse(texts[mirrorName])
	f := pin.Files{
		Tool: w.Tool, Facts: mirror.Record.Over(facts), MirrorJSON: mirror, MirrorDir: path.Dir(w.MirrorJSON), Moves: moves,
		IsCorrupt: errFacts != nil || errMirror != nil, IsHandWritten: w.MirrorJSON == "",
	}
	if w.Present == nil {
		return f, nil
	}
	book := tfversions.Book{}
	for _, name := range names {
		file, _ := tfversions.Parse(name, texts[name], w.Tool) // an invalid file locks nothing
		for key, r := range file {
			if dir := path.Join(path.Dir(name), key); !w.IsIgnored(dir) && (book[dir] == nil || r.Role == tfversions.GeneratedUnit) {
				book[dir] = r
			}
		}
	}
	moves.AddRenames(book, w.Present)
	if c := former.NewConversion(f, nil, ""); c != nil && len(book) == 0 {
		moves.AddRenames(c.Book(), w.Present)
	}
	f.Book = moves.Apply(book)
	return f, nil
}

// versionsFiles returns those of a revision that concern the lock, relative to the workspace.
func (w Reader) versionsFiles(revision *git.Revision, tree git.Tree) (names []string) {
	if w.Present == nil {
		return nil
	}
	for _, e := range tree.Below(revision.Path(".")) {
		if strings.HasSuffix(string(e), tfversions.FileName) && path.Base(e.Path()) == tfversions.FileName {
			if name := fsutil.Relative(revision.Path("."), e.Path()); !w.IsIgnored(path.Dir(name)) || path.Dir(name) == path.Dir(w.MirrorJSON) {
				names = append(names, name)
			}
		}
	}
	return slices.Clip(names)
}

// convert gives the directories without a record those of a mirror_json in the former format.
func (w Reader) convert(f *pin.Files) {
	if w.Present != nil {
		former.NewConversion(*f, nil, fsutil.Canonical(filepath.Dir(w.Lockfile))).Complete(f, w.Consumers)
	}
}
