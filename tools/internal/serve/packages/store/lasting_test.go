package store

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gofrs/flock"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/packages/unpacked"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const demoFile = "terraform-provider-demo"

// demoStore returns an empty store, and a function that gives the versions of a provider.
func demoStore(t *testing.T) (*Store, func(version string) stage.Package) {
	archive := registry.Files{demoFile: "locked"}.Zip()
	return storeWith(t, archive), func(version string) stage.Package {
		return stage.Package{Source: "acme.dev/acme/demo", Version: version, SHA256: sumOf(archive)}
	}
}

func (s *Store) use(t *testing.T, packages ...stage.Package) {
	t.Helper()
	must(t, s.Packages(t.Context(), packages, nil))
}

func (s *Store) fileOf(p stage.Package) string {
	return filepath.Join(s.packageEntry(p).dir, filesName, s.subdirOf(p), demoFile)
}

func setAge(t *testing.T, path string, days int) {
	t.Helper()
	then := time.Now().AddDate(0, 0, -days)
	must(t, os.Chtimes(path, then, then))
}

func TestOldFilesStayOnlyUntilUnpackingEnds(t *testing.T) {
	for _, failure := range []error{nil, syscall.ENOSPC} {
		s, demo := demoStore(t)
		s.use(t, demo("1.0.0"))
		e, file := s.packageEntry(demo("1.0.0")), s.fileOf(demo("1.0.0"))
		must(t, fsutil.Save(file, "changed"))
		unpack, during := e.unpack, ""
		e.unpack = func(ctx context.Context, archive, sha256, files string) (string, error) {
			h1, err := unpack(ctx, archive, sha256, files)
			during = fsutil.Load(file)
			return h1, errors.Join(err, failure)
		}
		err := s.fillAll(t.Context(), []entry{e})
		want := map[error]string{nil: "locked"}[failure]
		if after := fsutil.Load(file); !errors.Is(err, failure) || during != "changed" || after != want {
			t.Errorf("got %v, %q while unpacking and %q afterwards; want %v, the old file and %q", err, during, after, failure, want)
		}
		if fsutil.Exists(e.dir + scratchSuffix) {
			t.Error("the scratch directory stays")
		}
	}
}

func TestUnpackingWaitsForOtherCommands(t *testing.T) {
	s, demo := demoStore(t)
	other := flock.New(s.packageEntry(demo("1.0.0")).dir + ".lock")
	must(t, other.Lock())
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if err := s.Packages(ctx, []stage.Package{demo("1.0.0")}, nil); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want to wait for the other command", err)
	}
	must(t, other.Close())
	s.use(t, demo("1.0.0"))
}

func TestRestoredLockIsReplaced(t *testing.T) {
	outside := filepath.Join(t.TempDir(), "outside")
	for name, restore := range map[string]func(path string) error{
		"directory": func(path string) error { return os.MkdirAll(filepath.Join(path, "below"), 0o755) },
		"link":      func(path string) error { return os.Symlink(outside, path) },
	} {
		s, demo := demoStore(t)
		p := demo("1.0.0")
		must(t, fsutil.Save(s.fileOf(p), "restored"))
		if err := restore(s.packageEntry(p).dir + ".lock"); err != nil {
			t.Logf("no %s: %v", name, err)
		}
		err := s.Packages(t.Context(), []stage.Package{p}, nil)
		if got := fsutil.Load(s.fileOf(p)); err != nil || got != "locked" || fsutil.Exists(outside) {
			t.Errorf("%s: got %v and %q, want the locked file and no %s", name, err, got, outside)
		}
	}
}

// A plan goes on after the error, and its links lead to the entry.
func TestOldFilesGoIfTheLockFails(t *testing.T) {
	s, demo := demoStore(t)
	p := demo("1.0.0")
	must(t, fsutil.Save(s.fileOf(p), "restored"))
	lock := s.packageEntry(p).dir + ".lock"
	must(t, os.WriteFile(lock, nil, 0))
	if _, err := os.ReadFile(lock); err == nil {
		t.Skip("this user can open any file")
	}
	if err := s.Packages(t.Context(), []stage.Package{p}, nil); !errors.Is(err, os.ErrPermission) || fsutil.Exists(s.fileOf(p)) {
		t.Errorf("got %v and %q, want an error and no file", err, fsutil.Load(s.fileOf(p)))
	}
}

func TestEviction(t *testing.T) {
	s, demo := demoStore(t)
	cases := map[string]struct {
		days  int
		stays bool
	}{"unused": {31, false}, "recent": {29, true}, "used again": {31, true}, "needed": {31, true}, "locked": {31, true}}
	for version := range cases {
		s.use(t, demo(version))
	}
	identities := map[string]string{}
	for version, c := range cases {
		setAge(t, s.Stamp(demo(version)), c.days)
		identities[version], _ = unpacked.Identity(s.fileOf(demo(version)))
	}
	killed, running := s.packageEntry(demo("killed")).dir+scratchSuffix, s.packageEntry(demo("new")).dir+".old-1"
	users := filepath.Join(s.Dir, "mine")
	for dir, days := range map[string]int{killed: 31, running: 0, users: 31} {
		must(t, os.Mkdir(dir, 0o755))
		setAge(t, dir, days)
	}
	lock := s.packageEntry(demo("locked")).newLock()
	must(t, lock.Lock())
	defer lock.Close()

	s.use(t, demo("used again"))
	if !fsutil.Exists(s.fileOf(demo("unused"))) {
		t.Error("a command that unpacks nothing has evicted an entry")
	}
	s.use(t, demo("new"), demo("needed"))
	for version, c := range cases {
		identity, err := unpacked.Identity(s.fileOf(demo(version)))
		if (err == nil) != c.stays || c.stays && identity != identities[version] {
			t.Errorf("%s: got %v, want the very same file: %t", version, err, c.stays)
		}
	}
	if fsutil.Exists(killed) || !fsutil.Exists(running) || !fsutil.Exists(users) {
		t.Errorf("want only %s deleted, but neither %s nor %s", killed, running, users)
	}
}

// A mark also reaches the commands that cannot see an apply's lock: those of another host, or of an earlier bundle.
func TestKeepMarksOnlyAnEntryOfTheStore(t *testing.T) {
	s, demo := demoStore(t)
	p := demo("1.0.0")
	dir := s.packageEntry(p).dir
	s.use(t, p)
	setAge(t, s.Stamp(p), 31)
	if guard := Keep(t.Context(), s.fileOf(p)); guard.Dir != fsutil.RealPath(dir) || unusedFor(dir) >= markEvery {
		t.Errorf("got %+v and no use for %s, want the guard of %s and a mark", guard, unusedFor(dir), dir)
	}

	s, _ = demoStore(t)
	s.export(t, registry.Files{demoFile: "locked"}.Zip(), stage.Mirror{Packages: []stage.Package{p}})
	setAge(t, s.Stamp(p), 31)
	before := fsutil.ListFiles(s.Dir)
	if guard := Keep(t.Context(), s.fileOf(p)); guard.Dir != "" || !slices.Equal(fsutil.ListFiles(s.Dir), before) {
		t.Errorf("got %+v and %q, want no guard and no new file in an unpacked bundle", guard, fsutil.ListFiles(s.Dir))
	}
}

// giveAway makes a directory as unwritable as that of another user.
func (s *Store) giveAway(t *testing.T, dir string) {
	t.Helper()
	t.Cleanup(func() {
		dirs, _ := filepath.Glob(filepath.Join(s.Dir, "*"))
		for _, each := range dirs {
			must(t, os.Chmod(each, 0o755))
		}
	})
	must(t, os.Chmod(dir, 0o555))
	if runtime.GOOS != "linux" || fsutil.IsWritable(dir) {
		t.Skip("needs Linux, and a user whom modes restrict")
	}
}

func TestUseOfAnotherUsersEntryCounts(t *testing.T) {
	s, demo := demoStore(t)
	p := demo("1.0.0")
	dir := s.packageEntry(p).dir
	s.use(t, p)
	setAge(t, s.Stamp(p), 31)
	s.giveAway(t, dir)
	s.use(t, p)

	must(t, os.Chmod(dir, 0o755)) // the owner's commands follow
	s.use(t, demo("2.0.0"))
	if !fsutil.Exists(s.fileOf(p)) {
		t.Fatal("the owner has evicted an entry that is in use")
	}
	setAge(t, markBeside(dir), 31)
	s.use(t, demo("3.0.0"))
	if fsutil.Exists(dir) || fsutil.Exists(markBeside(dir)) {
		t.Error("the unused entry or its mark stays")
	}
}

func TestAnotherUsersEntryIsReplaced(t *testing.T) {
	for _, hasArchive := range []bool{true, false} {
		s, demo := demoStore(t)
		p := demo("1.0.0")
		dir := s.packageEntry(p).dir
		s.use(t, p)
		must(t, fsutil.Save(s.fileOf(p), "changed"))
		must(t, fsutil.Save(filepath.Join(dir+scratchSuffix, archiveName), "of a killed command"))
		s.giveAway(t, dir)
		s.giveAway(t, dir+scratchSuffix)
		want, wantErr := "locked", error(nil)
		if !hasArchive {
			s.Archives, want, wantErr = Archives{t.TempDir()}, "", ErrMissing
		}
		err := s.Packages(t.Context(), []stage.Package{p}, nil)
		if got := fsutil.Load(s.fileOf(p)); !errors.Is(err, wantErr) || got != want || fsutil.Exists(dir) != hasArchive {
			t.Errorf("got %v and %q, want %v and %q", err, got, wantErr, want)
		}
	}
}

// A plan needs no fetch if its links hold, but has to mark their entries.
func TestLinkedEntryIsDueForItsMark(t *testing.T) {
	s, demo := demoStore(t)
	p, providers := demo("1.0.0"), t.TempDir()
	s.use(t, p)
	if fsutil.LinkDir(filepath.Dir(s.fileOf(p)), filepath.Join(providers, s.subdirOf(p))) != nil {
		t.Skip("no symbolic links")
	}
	setAge(t, s.Stamp(p), 1)
	wasDue := s.IsDueBehind(providers, p)
	s.use(t, p)
	if isDue := s.IsDueBehind(providers, p); !wasDue || isDue {
		t.Errorf("due before the mark: %t, and after it: %t", wasDue, isDue)
	}
}

func TestKnownHashHoldsOnlyForTheUnpackedFiles(t *testing.T) {
	s, demo := demoStore(t)
	p := demo("1.0.0")
	s.use(t, p)
	want, err := provider.HashDir(filepath.Dir(s.fileOf(p)))
	must(t, err)
	if got := s.KnownHash(p); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	stamp := fsutil.Load(s.Stamp(p))
	must(t, fsutil.Save(s.Stamp(p), strings.Replace(stamp, `,"h1":"`+want.String()+`"`, "", 1))) // as earlier bundles write it
	s.use(t, p)
	if got := s.KnownHash(p); got != (provider.Hash{}) {
		t.Errorf("got %s, so the entry of an earlier bundle was unpacked again", got)
	}
	must(t, fsutil.Save(s.Stamp(p), stamp))
	must(t, fsutil.Save(s.fileOf(p), "changed"))
	if got := s.KnownHash(p); got != (provider.Hash{}) {
		t.Errorf("got %s for a changed file", got)
	}
}
