package module

import (
	"context"
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/client"
)

// hostBlock returns the user's host block through which the module's registry is queried, or nil.
func (s Source) hostBlock(set *source.Set) *source.HostBlock {
	if !s.IsRegistry() {
		return nil
	}
	return set.ModuleBlock(s.registry.host)
}

// relocate fetches a recorded package from where its registry locates it now. The fact may come from a colleague with
// another host block, whose server packs the same files differently. In that case they are packed anew, as Fetch describes.
func relocate(
	ctx context.Context, set *source.Set, tool provider.Tool, s Source, version string, p fact.ModulePackage, dir string,
) (*client.File, error) {
	direct, public, err := locate(ctx, set, tool, s, version)
	if err != nil {
		return nil, err
	}
	work, err := os.MkdirTemp(dir, "module-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(work)
	r := &run{Options: Options{Source: set, Archives: work}, work: work}
	now, layout, err := r.findFiles(ctx, s, direct, public, p)
	if err != nil && direct.git != nil && p.Commit != "" {
		// The tag may have moved. The recorded commit comes second, because a check cannot always confirm it, and its
		// submodules may be anywhere.
		direct.git.ref = p.Commit
		now, layout, err = r.findFiles(ctx, s, direct, public, p)
	}
	if err != nil {
		return nil, err
	}
	if now.SHA256 == p.SHA256 {
		file := &client.File{Path: filepath.Join(dir, p.SHA256), SHA256: p.SHA256}
		return file, os.Rename(filepath.Join(work, p.SHA256), file.Path)
	}
	if direct.git != nil && now.Content == p.Content {
		return packCommit(ctx, layout.dir, dir)
	}
	files, err := layout.arrange(work)
	if err != nil {
		return nil, err
	}
	modes, err := diskModes(files)
	if err != nil {
		return nil, err
	}
	return packFiles(files, modes, dir)
}

// findFiles fetches the repository or archive where a source is located, which must have the files of a recorded package.
func (r *run) findFiles(ctx context.Context, s, direct Source, public bool, p fact.ModulePackage) (*modulePackage, *layout, error) {
	now, err := r.fromLocation(ctx, direct, public, true, p)
	if err != nil {
		return nil, nil, s.hostBlock(r.Source).Hide(err)
	}
	files, err := now.open()
	if err != nil {
		return nil, nil, err
	}
	if now.Content == p.Content {
		return now, &layout{dir: files}, nil
	}
	if layout := findLayout(files, direct.Subdir, p); layout != nil {
		return now, layout, nil
	}
	return nil, nil, changed(s, p, now.ModulePackage)
}

// diskModes is fileModes for an unpacked archive.
func diskModes(dir string) (map[string]string, error) {
	names, err := listFiles(dir)
	if err != nil {
		return nil, err
	}
	modes := map[string]string{}
	for _, name := range names {
		switch info, err := os.Lstat(filepath.Join(dir, filepath.FromSlash(name))); {
		case err != nil:
			return nil, err
		case info.Mode()&os.ModeSymlink != 0:
			modes[name] = "120000"
		case info.Mode()&0o111 != 0:
			modes[name] = "100755"
		}
	}
	return modes, nil
}
