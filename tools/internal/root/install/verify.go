package install

import (
	"fmt"
	"path/filepath"
	"runtime"
	"slices"

	"rules_tf_mirror/tools/internal/checkpoint"
	"rules_tf_mirror/tools/internal/digest"
	"rules_tf_mirror/tools/internal/fsutil"
	"rules_tf_mirror/tools/internal/lockfile"
	"rules_tf_mirror/tools/internal/provider"
)

const builtIn = "terraform.io/builtin/terraform"

// Required returns the sources of the providers that the configuration needs.
func (p *Providers) Required() (sources []string) {
	for a := range p.required {
		sources = append(sources, a.String())
	}
	return sources
}

// Verified returns the installed directories of some providers, by source. It checks them against the lock file as terraform
// does before it starts a provider.
func (p *Providers) Verified(sources []string) (map[string]string, error) {
	dirs := map[string]string{}
	for _, source := range slices.Compact(slices.Sorted(slices.Values(sources))) {
		if source == builtIn {
			continue
		}
		i := slices.IndexFunc(p.locked, func(entry lockfile.Locked) bool { return entry.Provider.String() == source })
		if i < 0 {
			return nil, fmt.Errorf("%s is not in the lock file", source)
		}
		dirs[source] = p.t.Store.Data("providers", source, p.locked[i].Version.String(), runtime.GOOS+"_"+runtime.GOARCH)
		if err := p.verify(dirs[source], p.locked[i]); err != nil {
			return nil, err
		}
	}
	return dirs, nil
}

func (p *Providers) verify(dir string, entry lockfile.Locked) error {
	if !slices.ContainsFunc(entry.Hashes, provider.Hash.Compared) { // terraform accepts any package then
		return nil
	}
	hash, err := p.hashOnce(dir)
	if err != nil {
		return err
	}
	if !slices.Contains(entry.Hashes, hash) {
		return fmt.Errorf("%w: %s %s is %s, which the lock file does not list", ErrChecksum, entry.Provider, entry.Version, hash)
	}
	return nil
}

// hashOnce hashes a package once for all roots of a run, and again if one of its files changes meanwhile.
func (p *Providers) hashOnce(dir string) (hash provider.Hash, err error) {
	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return hash, err
	}
	files := map[string]string{}
	for _, name := range fsutil.ListFiles(dir) {
		files[name] = digest.Stat(filepath.Join(dir, name))
	}
	text, err := fsutil.Once(filepath.Join(p.t.RunDir(), digest.Of(dir, files)+".h1"), func() ([]byte, error) {
		hash, err := provider.HashDirWith(dir, p.fileSum)
		return []byte(hash.String()), err
	})
	if err != nil {
		return hash, err
	}
	return provider.ParseHash(string(text))
}

// fileSum returns the SHA-256 of a file, and keeps the checkpoints of a large one for the next run.
func (p *Providers) fileSum(path string) ([]byte, error) {
	note := p.t.Store.Shared(digest.Of(path) + ".checkpoints")
	var earlier checkpoint.List
	fsutil.LoadJSON(note, &earlier)
	sum, current, err := checkpoint.SHA256(path, earlier)
	if len(current) > 1 {
		_ = fsutil.SaveJSON(note, current) // they only save time
	}
	return sum, err
}
