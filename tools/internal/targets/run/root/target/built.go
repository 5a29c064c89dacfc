package target

import (
	"io/fs"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// addBuiltProviders adds the tf_provider targets to the mirror.
func (t *Root) addBuiltProviders() (err error) {
	located := slices.Clone(t.Built)
	for i, p := range located {
		if located[i].Binary, err = t.Launcher.Runfile(p.Binary); err != nil {
			return err
		}
	}
	return t.Contents.AddBuilt(located, t.Store.Built())
}

// BuiltIdentity changes when a tf_provider is rebuilt with another result. It is the same on every machine.
func (t *Root) BuiltIdentity() string {
	names := slices.Clone(t.BuiltData)
	versions := map[string]string{}
	for _, p := range t.Built {
		names = append(names, p.Binary)
		versions[p.Source] = p.Version
	}
	sums := map[string]string{}
	for _, name := range names { // a missing file has no sum
		file, _ := t.Launcher.Runfile(name)
		_ = fsutil.Walk(file, func(below string, info fs.FileInfo) error { // it may be a directory
			if !info.IsDir() {
				sums[path.Join(name, below)], _ = provider.FileSHA256(filepath.Join(file, below))
			}
			return nil
		})
	}
	return digest.Of(versions, sums)
}
