package module

import (
	"cmp"
	"context"
	"errors"
	"net/url"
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

// host returns the host name of a repository or archive.
func (s Source) host() string {
	if s.archive != nil {
		return s.archive.url.Hostname()
	}
	if u, err := url.Parse(s.git.url); err == nil {
		return u.Hostname()
	}
	return ""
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
	if direct.git != nil && p.Commit != "" {
		direct.git.ref = p.Commit // the tag may have moved
	}
	now, err := r.fromLocation(ctx, direct, public, true, p)
	if err != nil {
		return nil, s.hostBlock(set).Hide(err)
	}
	if now.Content != p.Content {
		return nil, changed(s, p, now.ModulePackage)
	}
	if now.SHA256 == p.SHA256 {
		file := &client.File{Path: filepath.Join(dir, p.SHA256), SHA256: p.SHA256}
		return file, os.Rename(filepath.Join(work, p.SHA256), file.Path)
	}
	files, err := now.open()
	if err != nil {
		return nil, err
	}
	if direct.git != nil {
		return packCommit(ctx, files, dir)
	}
	modes, err := diskModes(files)
	if err != nil {
		return nil, err
	}
	return packFiles(files, modes, dir)
}

// isRepacked reports whether a colleague without the host block has recorded another archive of the files that the block serves.
// The lockfile may have been edited, so that archive is fetched to see.
func (r *run) isRepacked(ctx context.Context, s Source, version string, recorded fact.ModulePackage, found *modulePackage) bool {
	hasSameFiles := recorded.Content == found.Content && recorded.Subdir == found.Subdir
	isPublic := !recorded.Ephemeral && !s.hostBlock(r.Source).Supplied(cmp.Or(recorded.DownloadURL, recorded.Repository), found.host)
	if !hasSameFiles || !isPublic || recorded.WithoutURL() == found.ModulePackage {
		return false
	}
	file, err := fetchRecorded(ctx, r.Source, r.Tool, s, version, recorded, r.work)
	if err != nil || file.SHA256 != recorded.SHA256 {
		return false
	}
	dir, err := r.unpack(file.Path, recorded)
	if err != nil {
		return false
	}
	content, err := contentHash(dir)
	return err == nil && content == found.Content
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

// checkContent compares unpacked files with a fact that has no URL. A check accepts such a fact for its content hash alone,
// so its SHA-256 does not vouch for the files.
func checkContent(dir string, p fact.ModulePackage) error {
	if !p.LacksURL() {
		return nil
	}
	content, err := contentHash(dir)
	if err == nil && content != p.Content {
		err = errors.New("checksum mismatch: the archive does not have the recorded content. " +
			"Restore MODULE.bazel.lock from version control")
	}
	return err
}
