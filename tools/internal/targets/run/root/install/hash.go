package install

import (
	"context"
	"fmt"
	"io"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/fetch"
	"rules_tf_mirror/tools/internal/serve/packages/unpacked"
	"rules_tf_mirror/tools/internal/support/checkpoint"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

// hashNote has the h1: hash of a package. It goes into lock files, so a digest guards it against damage.
type hashNote struct{ Hash, Digest string }

// packageHash returns the h1: hash of a package. It is computed once for a checkout: large providers take seconds.
func (p *Providers) packageHash(ctx context.Context, choice *staging.Choice) (provider.Hash, error) {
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
	if dir == "" {
		return provider.Hash{}, fmt.Errorf("%s %s is missing from %s.\n%s", choice.Source, choice.Version, mirror, p.refetchAdvice())
	}
	hash, err := p.hashChecked(ctx, dir, filepath.Join(filepath.Dir(mirror), fetch.ArchiveTail))
	if err != nil {
		return hash, fmt.Errorf("%s %s: %w.\n%s", choice.Source, choice.Version, err, p.refetchAdvice())
	}
	return hash, fsutil.SaveJSON(file, hashNote{Hash: hash.String(), Digest: digest.Of(hash.String())})
}

// hashChecked is hashOnce for a hash that goes into lock files, which that of a package that has changed in Bazel's caches must not.
func (p *Providers) hashChecked(ctx context.Context, dir, tail string) (provider.Hash, error) {
	if !fsutil.Exists(tail) { // on Windows
		return p.hashOnce(ctx, dir)
	}
	note, err := p.runNote(dir)
	if err != nil {
		return provider.Hash{}, err
	}
	hash, err := unpacked.HashOnce(note+".checked", func() (provider.Hash, error) {
		return provider.HashChecked(dir, tail, func(path string, seen io.Writer) ([]byte, error) {
			sum, checkpoints, err := checkpoint.Copy(ctx, seen, path)
			p.keepCheckpoints(path, checkpoints)
			return sum, err
		})
	})
	if err != nil {
		return hash, err
	}
	_, err = unpacked.HashOnce(note, func() (provider.Hash, error) { return hash, nil }) // spares hashOnce the work
	return hash, err
}

// hashOnce hashes a package once for all roots of a run, and again if one of its files changes meanwhile.
func (p *Providers) hashOnce(ctx context.Context, dir string) (provider.Hash, error) {
	note, err := p.runNote(dir)
	if err != nil {
		return provider.Hash{}, err
	}
	return unpacked.HashOnce(note, func() (provider.Hash, error) {
		return provider.HashDirWith(dir, func(path string) ([]byte, error) {
			var earlier checkpoint.List
			fsutil.LoadJSON(p.checkpointsFile(path), &earlier)
			sum, checkpoints, err := checkpoint.SHA256(ctx, path, earlier)
			p.keepCheckpoints(path, checkpoints)
			return sum, err
		})
	})
}

// runNote returns the file in which the roots of a run share the hash of a package with its present files.
func (p *Providers) runNote(dir string) (string, error) {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return "", err
	}
	return filepath.Join(p.t.RunDir(), digest.Of(dir, digest.StatDir(dir))+".h1"), nil
}

func (p *Providers) checkpointsFile(path string) string {
	return p.t.Store.Shared(digest.Of(path) + ".checkpoints")
}

// keepCheckpoints saves those of a large file for the next run.
func (p *Providers) keepCheckpoints(path string, checkpoints checkpoint.List) {
	if len(checkpoints) > 1 {
		_ = fsutil.SaveJSON(p.checkpointsFile(path), checkpoints) // they only save time
	}
}
