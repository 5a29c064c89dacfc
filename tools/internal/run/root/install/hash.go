package install

import (
	"context"
	"fmt"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/run/digest"
	"rules_tf_mirror/tools/internal/run/stage"
	"rules_tf_mirror/tools/internal/support/checkpoint"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// archiveTail is the file in a package's repository with the table of contents of the archive that Bazel has verified.
const archiveTail = "package.zip.tail"

// hashNote has the h1: hash of a package. It goes into lock files, so a digest guards it against damage.
type hashNote struct{ Hash, Digest string }

// packageHash returns the h1: hash of a package. It is computed once for a checkout: large providers take seconds.
func (p *Providers) packageHash(ctx context.Context, choice *stage.Choice) (provider.Hash, error) {
	file := p.t.Store.Shared(digest.Of(choice.Source, choice.Version, choice.SHA256) + ".h1.json")
	var note hashNote
	if fsutil.LoadJSON(file, &note) && note.Digest == digest.Of(note.Hash) {
		return provider.ParseHash(note.Hash)
	}
	mirror, err := choice.PluginDir()
	if err != nil {
		return provider.Hash{}, err
	}
	dir := platformDir(mirror, choice.Locked)
	if err := checkUnpacked(ctx, dir, filepath.Dir(mirror)); err != nil {
		return provider.Hash{}, fmt.Errorf("%s %s: %w.\n%s", choice.Source, choice.Version, err, p.refetchAdvice())
	}
	hash, err := p.hashOnce(ctx, dir)
	if err != nil {
		return hash, err
	}
	return hash, fsutil.SaveJSON(file, hashNote{Hash: hash.String(), Digest: digest.Of(hash.String())})
}

// checkUnpacked keeps the hash of a package that has changed in Bazel's caches out of lock files.
func checkUnpacked(ctx context.Context, dir, repository string) error {
	tail := filepath.Join(repository, archiveTail)
	if !fsutil.Exists(tail) { // on Windows
		return nil
	}
	return provider.CheckUnpacked(ctx, dir, tail)
}

// hashOnce hashes a package once for all roots of a run, and again if one of its files changes meanwhile.
func (p *Providers) hashOnce(ctx context.Context, dir string) (hash provider.Hash, err error) {
	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return hash, err
	}
	files := map[string]string{}
	for _, name := range fsutil.ListFiles(dir) {
		files[name] = digest.Stat(filepath.Join(dir, name))
	}
	text, err := fsutil.Once(filepath.Join(p.t.RunDir(), digest.Of(dir, files)+".h1"), func() ([]byte, error) {
		hash, err := provider.HashDirWith(dir, func(path string) ([]byte, error) { return p.fileSum(ctx, path) })
		return []byte(hash.String()), err
	})
	if err != nil {
		return hash, err
	}
	return provider.ParseHash(string(text))
}

// fileSum returns the SHA-256 of a file, and keeps the checkpoints of a large one for the next run.
func (p *Providers) fileSum(ctx context.Context, path string) ([]byte, error) {
	note := p.t.Store.Shared(digest.Of(path) + ".checkpoints")
	var earlier checkpoint.List
	fsutil.LoadJSON(note, &earlier)
	sum, current, err := checkpoint.SHA256(ctx, path, earlier)
	if len(current) > 1 {
		_ = fsutil.SaveJSON(note, current) // they only save time
	}
	return sum, err
}
