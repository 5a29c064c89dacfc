package module

import (
	"context"
	"errors"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/client"
	"rules_tf_mirror/tools/internal/support/printable"
)

// modulePackage is the files of one version or commit.
type modulePackage struct {
	fact.ModulePackage
	asked  bool                           // it was fetched in this run
	subdir string                         // where the module is in the unpacked files, whose layout may not be that of the fact
	open   func() (dir string, err error) // returns the unpacked files
}

// find returns a package, as recorded or as its source has it now. The two must not contradict each other.
func (r *run) find(ctx context.Context, name string, s Source, version string) (*modulePackage, error) {
	recorded, isRecorded, err := r.Facts.ModulePackage(name)
	if err != nil {
		return nil, err
	}
	if isRecorded && r.reuse(fact.ModulePackageKey(name)) {
		return &modulePackage{ModulePackage: recorded, subdir: recorded.Subdir, open: sync.OnceValues(func() (string, error) {
			return r.openRecorded(ctx, name, recorded)
		})}, nil
	}
	direct, public, err := locate(ctx, r.Source, r.Tool, s, version)
	if err != nil {
		return nil, err
	}
	block := s.hostBlock(r.Source)
	found, err := r.fromLocation(ctx, direct, public, s.isIndirect(), recorded)
	if err != nil {
		return nil, block.Hide(err)
	}
	files, err := found.open()
	if err != nil {
		return nil, err
	}
	theirs, isInLockfile, _ := r.Lockfile.ModulePackage(name)
	found.asked = true
	if s.isIndirect() {
		found.Subdir, found.subdir = direct.Subdir, direct.Subdir
		if found.Subdir != theirs.Subdir { // earlier releases recorded the pattern
			found.Subdir = expandTop(files, found.Subdir)
		}
		if found.DownloadURL == "" {
			found.Repository = withoutLogin(direct.git.url)
		}
	}
	if block != nil {
		found.ModulePackage = found.WithoutURL()
	}
	if r.AcceptChange != nil && r.AcceptChange(s.Package) {
		return found, nil
	}
	hasSameFiles := func(p fact.ModulePackage) bool {
		isShared := s.IsRegistry() && (block != nil || p.LacksURL())
		return isShared && findLayout(files, found.subdir, p) != nil
	}
	if isRecorded && recorded.Content != found.Content && !hasSameFiles(recorded) {
		return nil, changed(s, recorded, found.ModulePackage)
	}
	// A colleague's server may pack the same files differently. That fact stays, and Extract holds its archive to them.
	hasOtherCommit := theirs.Commit != "" && found.Commit != "" && theirs.Commit != found.Commit
	if isInLockfile && !hasOtherCommit && hasSameFiles(theirs) {
		found.ModulePackage = theirs
	}
	return found, nil
}

// openRecorded fetches a recorded package and returns its files.
func (r *run) openRecorded(ctx context.Context, name string, p fact.ModulePackage) (string, error) {
	file, err := Fetch(ctx, r.Source, r.Tool, name, p, r.work)
	if err != nil {
		return "", err
	}
	if file.SHA256 != p.SHA256 { // Fetch has packed the files anew
		p.SHA256, p.Type, p.StripPrefix = file.SHA256, "tar", packTop
	}
	dir, err := os.MkdirTemp(r.work, "files-")
	if err != nil {
		return "", err
	}
	dir = filepath.Join(dir, packTop)
	return dir, Extract(file.Path, p, dir)
}

// fromLocation fetches a repository or an archive. isIndirect says that a server chose it.
func (r *run) fromLocation(
	ctx context.Context, direct Source, public, isIndirect bool, recorded fact.ModulePackage,
) (*modulePackage, error) {
	if direct.git != nil {
		return r.fromGit(ctx, direct.git, public, recorded)
	}
	return r.fromArchive(ctx, direct.archive, public, isIndirect)
}

// changed is the alarm for other files under the same name.
func changed(s Source, old, now fact.ModulePackage) error {
	what := "The content of this version changed. A published version must not change"
	if !s.IsRegistry() {
		what = "The content of this source changed"
		if s.git != nil {
			what = "The tag or branch was moved"
		}
	}
	describe := func(p fact.ModulePackage) string {
		if p.Commit != "" {
			return "commit " + p.Commit
		}
		return p.Content
	}
	return fact.Errorf(fact.ContentChanged, "%s.\nrecorded: %s\nnow:      %s\n"+
		"Confirm the change with the publisher. To accept it:\n"+
		"    bazel run //:providers_lock -- '--upgrade=%s'", what, describe(old), describe(now), s.Package)
}

// fromGit fetches a commit. Where the host has an archive with the same files for everybody, Bazel is to take that one.
// Otherwise the archive is made here, each time with the same bytes (R-MOD-52).
func (r *run) fromGit(ctx context.Context, g *gitSource, public bool, recorded fact.ModulePackage) (*modulePackage, error) {
	commit, err := findCommit(ctx, g)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(r.work, "git-")
	if err != nil {
		return nil, err
	}
	p := &modulePackage{open: func() (string, error) { return dir, nil }}
	var offered *client.File
	group, groupCtx := errgroup.WithContext(ctx)
	group.Go(func() (err error) {
		if p.Commit, err = checkout(groupCtx, g, commit, dir); err == nil {
			p.Content, err = contentHash(dir)
		}
		return err
	})
	group.Go(func() (err error) {
		offered, err = r.downloadOffered(groupCtx, g, commit, public, recorded)
		return err
	})
	err = group.Wait()
	if err == nil && commit == "" { // only the checkout knew it
		offered, err = r.downloadOffered(ctx, g, p.Commit, public, recorded)
	}
	if err != nil {
		return nil, err
	}
	if offered != nil {
		p.DownloadURL, p.Type, p.SHA256 = archiveURL(g.url, p.Commit), "tar.gz", offered.SHA256
		if r.isContent(offered.Path, &p.ModulePackage) {
			return p, r.keep(offered)
		}
		p.DownloadURL = ""
	}
	file, err := packCommit(ctx, dir, r.work)
	if err != nil {
		return nil, err
	}
	p.Type, p.SHA256, p.StripPrefix = "tar", file.SHA256, packTop
	return p, r.keep(file)
}

// downloadOffered downloads the archive that a git host has for everybody. It returns nil if there is none.
//
// A recorded commit keeps its kind of archive, so that an outage neither rewrites the lockfile nor shows as a difference.
func (r *run) downloadOffered(
	ctx context.Context, g *gitSource, commit string, public bool, recorded fact.ModulePackage,
) (*client.File, error) {
	address, isRecorded := archiveURL(g.url, commit), recorded.Commit == commit
	u, err := url.Parse(address)
	if address == "" || err != nil || isRecorded && recorded.Type == "tar" {
		return nil, err
	}
	file, err := r.download(ctx, source.ModuleArchive{URL: u, Public: public, Anonymous: true})
	if kind := fact.KindOf(err); err != nil && (kind == fact.NotFound || kind == fact.Unauthorized) {
		return nil, nil // it is private, and git has a login
	}
	if refused := (*client.Error)(nil); errors.As(err, &refused) && (refused.Attempts == 0 || !isRecorded) {
		return nil, nil // the host is blocked, rate-limited or failing, and git may have another way
	}
	return file, err
}

// isContent reports whether the archive of a git host has the files of the commit, below a folder that it notes.
func (r *run) isContent(archive string, p *fact.ModulePackage) bool {
	p.StripPrefix = ""
	dir, err := r.unpack(archive, *p)
	if err != nil {
		return false
	}
	tops, err := os.ReadDir(dir)
	if err != nil || len(tops) != 1 {
		return false
	}
	p.StripPrefix = tops[0].Name()
	content, err := contentHash(filepath.Join(dir, p.StripPrefix))
	return err == nil && content == p.Content
}

// packCommit makes an archive of a checkout.
func packCommit(ctx context.Context, dir, work string) (*client.File, error) {
	modes := map[string]string{}
	if err := fileModes(ctx, dir, "", modes); err != nil {
		return nil, err
	}
	return packFiles(dir, modes, work)
}

// packFiles makes an archive of a directory. modes are those of fileModes.
func packFiles(dir string, modes map[string]string, work string) (*client.File, error) {
	out, err := os.CreateTemp(work, "pack-")
	if err != nil {
		return nil, err
	}
	if err := errors.Join(pack(dir, modes, out), out.Close()); err != nil {
		return nil, err
	}
	hash, err := provider.FileSHA256(out.Name())
	return &client.File{Path: out.Name(), SHA256: hash}, err
}

// fromArchive downloads an archive. The address that a registry names is recorded without its query, which may be a
// secret that expires.
func (r *run) fromArchive(ctx context.Context, a *archiveSource, public, fromRegistry bool) (*modulePackage, error) {
	file, err := r.download(ctx, source.ModuleArchive{URL: a.url, Public: public, Login: a.login})
	if err != nil {
		return nil, err
	}
	if err := checkChecksum(file.Path, a.checksum); err != nil {
		return nil, err
	}
	p := &modulePackage{ModulePackage: fact.ModulePackage{DownloadURL: a.url.String(), Type: a.kind, SHA256: file.SHA256}}
	if fromRegistry {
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
	dir, err := r.unpack(file.Path, p.ModulePackage)
	if err != nil {
		return nil, fact.Errorf(fact.BadResponse, "%w", err)
	}
	p.open = func() (string, error) { return dir, nil }
	if p.Content, err = contentHash(dir); err != nil {
		return nil, err
	}
	return p, r.keep(file)
}

func (r *run) download(ctx context.Context, a source.ModuleArchive) (*client.File, error) {
	return r.Source.DownloadModule(ctx, a, r.work, "")
}

func (r *run) unpack(archive string, p fact.ModulePackage) (string, error) {
	dir, err := os.MkdirTemp(r.work, "files-")
	if err != nil {
		return "", err
	}
	return filepath.Join(dir, p.StripPrefix), unpack(archive, p.Type, dir)
}

// keep moves an archive to where the caller wants it.
func (r *run) keep(file *client.File) error {
	if r.Archives == "" {
		return nil
	}
	return os.Rename(file.Path, filepath.Join(r.Archives, file.SHA256))
}

// read returns what the module in a folder of a package needs from elsewhere.
func (r *run) read(name string, p *modulePackage, subdir string) (fact.ModuleCalls, error) {
	recorded, ok, err := r.Facts.ModuleCalls(name, subdir, r.Tool)
	if err != nil || ok && !p.asked {
		return recorded, err
	}
	dir, err := p.open()
	if err != nil {
		return fact.ModuleCalls{}, err
	}
	top := dir
	if dir, err = Folder(dir, path.Join(p.subdir, subdir)); err != nil {
		return fact.ModuleCalls{}, err
	}
	c, err := config.Read(dir, config.Options{
		Tool: r.Tool, Base: dir, DataDir: filepath.Join(r.work, "none"), Within: top,
	})
	if err != nil {
		return fact.ModuleCalls{}, fact.Errorf(fact.BadResponse, "its configuration cannot be read:\n%w", err)
	}
	calls := fact.ModuleCalls{Tool: r.Tool, Modules: []fact.Module{}, Providers: map[string]string{}}
	for a, constraint := range c.Constraints {
		calls.Providers[a.String()] = constraint.Canonical()
	}
	for _, call := range c.MissingLocal {
		return calls, fact.Errorf(fact.BadResponse, "%s:%d: directory %s does not exist", call.File, call.Line, call.Dir)
	}
	for _, call := range c.MissingRemote {
		s, err := ParseSource(call.Source, r.Tool)
		if err != nil {
			return calls, fact.Errorf(fact.BadAddress, "%s:%d: the source of %s: %w", call.File, call.Line, call.Address, err)
		}
		nested := fact.Module{Source: s.String(), Version: call.Version}
		if !slices.ContainsFunc(calls.Modules, func(m fact.Module) bool { return m.String() == nested.String() }) {
			calls.Modules = append(calls.Modules, nested)
		}
	}
	return calls, nil
}

// Folder returns a folder of an unpacked package. "*" stands for the only folder there, as in direct sources of
// archives that have one at the top (R-MOD-32).
func Folder(dir, subdir string) (string, error) {
	path := filepath.Join(dir, filepath.FromSlash(subdir))
	if strings.Contains(subdir, "*") {
		found, _ := filepath.Glob(path)
		if len(found) != 1 {
			return "", fact.Errorf(fact.NotFound, "%s matches %d directories in the package; expected one", subdir, len(found))
		}
		path = found[0]
	}
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return "", fact.Errorf(fact.NotFound, "the package has no directory %s", subdir)
	}
	return path, nil
}
