package module

import (
	"context"
	"crypto/md5"  //nolint:gosec // as sources have it; what counts is the recorded SHA-256
	"crypto/sha1" //nolint:gosec // the same
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"net/url"
	"os"
	"path"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/client"
)

// Fetch brings the archive of a recorded package into a folder. name is that of the fact. It is for archives that Bazel
// cannot download itself: they need git, a login, or a link that is new each time.
//
// If a Git host's archive is temporarily unavailable, or the package was recorded with another host block, the result
// may instead be a tar archive with the top directory "module". It has the recorded content hash but a different SHA-256.
func Fetch(
	ctx context.Context, set *source.Set, tool provider.Tool, name string, p fact.ModulePackage, dir string,
) (*client.File, error) {
	version := ""
	if !strings.Contains(name, "://") {
		name, version = path.Dir(name), path.Base(name)
	}
	s, err := ParseSource(name, tool)
	if err != nil {
		return nil, fact.Errorf(fact.BadAddress, "module %s: %w", Shown(name), err)
	}
	file, err := fetch(ctx, set, tool, s, version, p, dir)
	var mismatch *client.HashError
	if errors.As(err, &mismatch) {
		return nil, fact.Errorf(fact.WrongChecksum, "module %s: %w\n"+
			"If the archive was only repacked, update its checksum: bazel run //:providers_lock", Shown(name), err)
	}
	if err != nil {
		return nil, fact.Errorf(fact.KindOf(err), "module %s: %w", Shown(name), err)
	}
	return file, nil
}

func fetch(
	ctx context.Context, set *source.Set, tool provider.Tool, s Source, version string, p fact.ModulePackage, dir string,
) (*client.File, error) {
	if p.DownloadURL == "" && s.isIndirect() || s.hostBlock(set) != nil {
		return relocate(ctx, set, tool, s, version, p, dir)
	}
	return fetchRecorded(ctx, set, tool, s, version, p, dir)
}

// fetchRecorded fetches a package from its recorded URL. Git contacts only the repository that the source or its registry
// names, never a recorded one.
func fetchRecorded(
	ctx context.Context, set *source.Set, tool provider.Tool, s Source, version string, p fact.ModulePackage, dir string,
) (*client.File, error) {
	if p.DownloadURL != "" && !p.Ephemeral {
		u, err := url.Parse(p.DownloadURL)
		if err != nil {
			return nil, err
		}
		file, err := set.DownloadModule(ctx, source.ModuleArchive{URL: u, Anonymous: p.Commit != ""}, dir, p.SHA256)
		if err == nil || p.Commit == "" || fact.KindOf(err) != fact.Unreachable {
			return file, err
		}
		if s.isIndirect() {
			return relocate(ctx, set, tool, s, version, p, dir)
		}
	}
	if p.Ephemeral {
		direct, public, err := locate(ctx, set, tool, s, version)
		if err != nil {
			return nil, err
		}
		if direct.archive == nil {
			return nil, fact.Errorf(fact.ContentChanged, "the module location changed from an archive to a repository")
		}
		archive := source.ModuleArchive{URL: direct.archive.url, Public: public, Login: direct.archive.login}
		return set.DownloadModule(ctx, archive, dir, p.SHA256)
	}
	if s.git == nil {
		return nil, fact.Errorf(fact.ContentChanged, "a commit is recorded, but the source is not a repository")
	}
	g := &gitSource{url: s.git.url}
	files, err := os.MkdirTemp(dir, "git-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(files)
	if _, err := checkout(ctx, g, p.Commit, files); err != nil {
		return nil, err
	}
	if p.DownloadURL != "" {
		content, err := contentHash(files)
		if err != nil {
			return nil, err
		}
		if content != p.Content {
			return nil, fact.Errorf(fact.WrongChecksum, "checksum mismatch for commit %s: expected %s, found %s",
				p.Commit, p.Content, content)
		}
		return packCommit(ctx, files, dir)
	}
	file, err := packCommit(ctx, files, dir)
	if err == nil && file.SHA256 != p.SHA256 {
		err = &client.HashError{From: Shown(g.url), Want: p.SHA256, Got: file.SHA256}
	}
	return file, err
}

// checkChecksum compares a file with the checksum in its source, as "sha256:HEX" or HEX alone (R-MOD-18).
func checkChecksum(path, wanted string) error {
	if wanted == "" {
		return nil
	}
	algorithm, digest, found := strings.Cut(wanted, ":")
	if !found {
		digest = algorithm
		algorithm = map[int]string{32: "md5", 40: "sha1", 64: "sha256", 128: "sha512"}[len(digest)]
	}
	algorithms := map[string]func() hash.Hash{"md5": md5.New, "sha1": sha1.New, "sha256": sha256.New, "sha512": sha512.New}
	if algorithms[algorithm] == nil {
		return fact.Errorf(fact.BadAddress, "unsupported checksum type; use sha256: followed by 64 hex digits")
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	sum := algorithms[algorithm]()
	_, err = io.Copy(sum, file)
	if got := hex.EncodeToString(sum.Sum(nil)); err == nil && !strings.EqualFold(got, digest) {
		err = fact.Errorf(fact.WrongChecksum, "checksum mismatch: the archive has %s %s, but the source "+
			"specifies %s", algorithm, got, digest)
	}
	return err
}
