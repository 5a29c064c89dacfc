package module

import (
	"context"
	"crypto/md5"  //nolint:gosec // as sources have it; what counts is the recorded SHA-256
	"crypto/sha1" //nolint:gosec // the same
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"hash"
	"io"
	"os"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/client"
	"rules_tf_mirror/tools/internal/support/printable"
)

// fromArchive downloads an archive. The address that a server names is recorded without its query, which may be a
// secret that expires.
func (f *fetcher) fromArchive(ctx context.Context, at location) (*fetched, error) {
	a := at.archive
	file, err := f.download(ctx, at.request())
	if err != nil {
		return nil, err
	}
	if err := checkChecksum(file.Path, a.checksum); err != nil {
		return nil, err
	}
	p := &fetched{archive: file, DownloadURL: a.url.String(), Type: a.kind, SHA256: file.SHA256}
	if at.called.isIndirect() {
		p.DownloadURL, p.Ephemeral = printable.URL(a.url)
	}
	if a.login != nil {
		p.Ephemeral = true // only the registry's response grants the token, never a URL in the lockfile
	}
	if p.Type == "" {
		if p.Type, err = detectKind(file.Path); err != nil {
			return nil, err
		}
	}
	hasLinks, err := f.readArchive(p, at)
	if err != nil || !hasLinks {
		return p, err
	}
	if p.Content == at.linkedContent {
		return p, nil
	}
	p.former, p.PlainLinks = p.Content, true
	_, err = f.readArchive(p, at)
	return p, err
}

func (at location) request() source.ModuleArchive {
	return source.ModuleArchive{URL: at.archive.url, Public: at.public, Login: at.archive.login}
}

// readArchive unpacks and hashes the archive of a package.
func (f *fetcher) readArchive(p *fetched, at location) (hasLinks bool, err error) {
	dir, u, err := f.unpack(p.archive.Path, p.ModulePackage)
	if err != nil {
		return false, fact.Errorf(fact.BadResponse, "%w", err)
	}
	if len(u.modes) == 0 && !u.hasLinks {
		return false, fact.Errorf(fact.BadResponse, "the archive is empty")
	}
	p.dir = dir
	p.modes = func(context.Context) (modes, error) { return u.modes, nil }
	files, err := u.readAll(p.archive.Path, p.Type, dir, f.work)
	if err != nil {
		return false, err
	}
	return u.hasLinks, p.setFiles(files, at)
}

func (f *fetcher) download(ctx context.Context, a source.ModuleArchive) (*client.File, error) {
	return f.source.DownloadModule(ctx, a, f.work, "")
}

// unpack unpacks an archive into a new directory. The unpacker tells what was in it.
func (f *fetcher) unpack(archive string, p fact.ModulePackage) (string, *unpacker, error) {
	dir, err := os.MkdirTemp(f.work, "files-")
	if err != nil {
		return "", nil, err
	}
	u := &unpacker{verbatim: true, plainLinks: p.PlainLinks}
	return dir, u, u.unpack(archive, p.Type, dir)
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
