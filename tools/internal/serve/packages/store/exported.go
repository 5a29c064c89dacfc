package store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// ErrIncomplete says that a file of an exported store is missing, has another size, or cannot run.
var ErrIncomplete = errors.New("the unpacked bundle is incomplete")

const copyAdvice = "Copy the whole bundle again, or export it again"

// Exported describes the entries of a store that is part of a bundle, by the names of their directories. Such a store is a program, as
// the helper is. Commands compare only the sizes of its files, and never write to it.
type Exported map[string]Contents

// Contents describe one entry.
type Contents struct {
	H1    string           `json:"h1,omitempty"` // of a provider
	Sizes map[string]int64 `json:"sizes"`        // by path in the entry
}

// Export verifies and unpacks Terraform, the packages of a mirror and further programs into the new directory s.Dir. It returns the sizes
// of their files. archives has the paths of the archives by SHA-256. If an archive is missing or damaged, the error names the package, and
// the other entries stay in s.Dir. It skips the further programs that are unavailable.
func (s *Store) Export(ctx context.Context, archives map[string]string, mirror stage.Mirror, further ...stage.Program) (Exported, error) {
	exported := Exported{}
	var mutex sync.Mutex
	err := inParallel(s.allEntries(mirror, further), func(e entry) error {
		contents, err := e.export(ctx, archives)
		if err != nil {
			return fmt.Errorf("%s: %w", e.name, err)
		}
		mutex.Lock()
		defer mutex.Unlock()
		exported[filepath.Base(e.dir)] = contents
		return nil
	})
	return exported, err
}

// export verifies and unpacks one entry, and returns the sizes of its files. It returns ErrMissing if archives has none of the entry's
// checksums. The stamp gets no identity, so that equal archives give equal bytes.
func (e entry) export(ctx context.Context, archives map[string]string) (Contents, error) {
	i := slices.IndexFunc(e.checksums, func(sum string) bool { return archives[sum] != "" })
	if i < 0 {
		return Contents{}, ErrMissing
	}
	sum, scratch := e.checksums[i], e.dir+scratchSuffix
	defer os.RemoveAll(scratch)
	h1, err := e.build(ctx, candidate{path: archives[sum], sha256: sum}, scratch, e.dir)
	if err != nil {
		return Contents{}, err
	}
	if err := (entryStamp{SHA256: sum}).write(e.dir); err != nil {
		return Contents{}, err
	}
	contents := Contents{H1: h1, Sizes: map[string]int64{}}
	err = fsutil.Walk(e.dir, func(name string, info os.FileInfo) error {
		if !info.IsDir() {
			contents.Sizes[name] = info.Size()
		}
		return nil
	})
	return contents, err
}

// check returns ErrIncomplete for the first entry that lacks a file, or has it with another size. It also fails for an entry that x does
// not list, and so for any entry if x is nil.
func (x Exported) check(entries ...entry) error {
	for _, e := range entries {
		if err := x[filepath.Base(e.dir)].compare(e.dir); err != nil {
			return fmt.Errorf("%s: %w: %w.\n%s", e.name, ErrIncomplete, err, copyAdvice)
		}
	}
	return nil
}

// checkPrograms returns ErrIncomplete for the first entry whose program is not executable. Other files may have names that begin like the
// program's, so one executable file among them suffices. Modules pass.
func (x Exported) checkPrograms(entries []entry) error {
	for _, e := range entries {
		var err error
		for _, name := range slices.Sorted(maps.Keys(x[filepath.Base(e.dir)].Sizes)) {
			if e.program == "" || !strings.HasPrefix(filepath.Base(name), e.program) {
				continue
			}
			if _, err = exec.LookPath(filepath.Join(e.dir, name)); err == nil {
				break
			}
		}
		if err != nil {
			return fmt.Errorf("%s: %w: %w.\nCopy the bundle, with its file modes, to a directory where programs can run",
				e.name, ErrIncomplete, err)
		}
	}
	return nil
}

// identifyExported hashes the archive of a module in an unpacked bundle, and returns its SHA-256. It returns ErrMismatch unless that is one
// of the entry's checksums. No identity vouches for an exported archive, so it is read each time.
func (e entry) identifyExported(archive string) (string, error) {
	sum, err := provider.FileSHA256(archive)
	if err == nil && !slices.Contains(e.checksums, sum) {
		err = fmt.Errorf("%w: %s has SHA-256 %s, expected %s", ErrMismatch, archive, sum, strings.Join(e.checksums, " or "))
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w.\n%s", e.name, err, copyAdvice)
	}
	return sum, nil
}

// compare returns an error unless dir has each listed file with its recorded size. It also fails if c lists no file. Further files do not
// matter.
func (c Contents) compare(dir string) error {
	if len(c.Sizes) == 0 {
		return fmt.Errorf("it does not list %s", dir)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Sizes)) {
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		if info.Size() != c.Sizes[name] {
			return fmt.Errorf("%s has %d bytes, expected %d", filepath.Join(dir, name), info.Size(), c.Sizes[name])
		}
	}
	return nil
}
