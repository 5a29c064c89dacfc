package tgcache

import (
	"crypto/sha1"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/locate"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// With update_source_with_cas, a generated unit has the source cas::HASH, which stands for a directory of its template's commit. Its copy
// is filled and stamped like any other. But each commit gets a copy of its own, so no stamp shows that the source has changed since a plan
// was saved. A file beside the copies therefore names the one in which the unit last ran.

const storeAdvice = "If Terragrunt's store has been edited, delete terragrunt/cas in your cache directory"

var errNotStored = notLocked("no stack file is known to generate this unit from a template in the repository")

func (s source) isStored() bool { return s.root != "" }

// storedSources has a source for each directory of a template's commit, by the address under which Terragrunt would store it.
type storedSources map[string]source

func (t template) storedSources() storedSources {
	if t.objects == nil {
		return nil
	}
	sources := storedSources{}
	_ = fs.WalkDir(os.DirFS(t.files), ".", func(dir string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			address := fmt.Sprintf("cas::sha1:%x", sha1.Sum([]byte(t.objectName()+dir)))
			sources[address] = source{pkg: t.pkg, urlHash: locate.Hash(address), queryHash: locate.Hash(""), root: dir}
		}
		return nil
	})
	return sources
}

func (c Cache) storedSourceOf(unit terragrunt.Unit) (source, error) {
	address, subdir := unit.StoredSource()
	s, isLocked := c.stored[fsutil.RealPath(filepath.Dir(unit.File))][address]
	if s.subdir = subdir; !isLocked || !filepath.IsLocal(subdir) {
		return source{}, errNotStored
	}
	return s, nil
}

func (c unitCopy) lastRunFile() string { return c.beside("last-run") }

// noteOtherCopies comes before a stored source gets its copy. The unit may have run in another without a record, as with plain Terragrunt.
func (c unitCopy) noteOtherCopies() error {
	if c.source.isStored() && !fsutil.Exists(c.lastRunFile()) && !fsutil.Exists(c.top) && fsutil.Exists(filepath.Dir(c.top)) {
		return fsutil.Write(c.lastRunFile(), nil, 0o644)
	}
	return nil
}

// followLastRun refuses a saved plan if the unit last ran in another copy, and records this copy for a command that may save one.
func (c unitCopy) followLastRun(use tfcli.Use) error {
	last, err := os.ReadFile(c.lastRunFile())
	switch {
	case !c.source.isStored(), string(last) == c.source.urlHash:
	case c.cache.PreparesApply: // Terragrunt also runs init in a unit that it leaves out, to read its outputs
	case use == tfcli.UsesConfiguration:
		return fsutil.Write(c.lastRunFile(), []byte(c.source.urlHash), 0o644)
	case use == tfcli.AppliesPlan && err == nil:
		return fmt.Errorf("%w, to %s.\n%s", ErrPlanOutdated, c.source, planAdvice)
	}
	return nil
}
