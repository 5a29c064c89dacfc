package syncer

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// installedModules are those of a directory's last init. They select nothing, and only messages tell of them.
type installedModules struct {
	tool    provider.Tool
	records func() []config.Record
}

// installedModulesOf reads nothing until a version is asked for.
func installedModulesOf(co checkout, t *pin.Target) installedModules {
	return installedModules{co.Lock.Request.Tool, sync.OnceValue(func() []config.Record {
		records, _ := config.ReadRecords(newestModuleList(co.abs(t.LockDir()), co.Lock.DataDir)) // init reports an invalid file
		return records
	})}
}

// newestModuleList returns the modules.json of a directory, or that of the copy which Terragrunt has initialized last.
func newestModuleList(dir, dataDir string) string {
	name := filepath.Join(cmp.Or(dataDir, ".terraform"), "modules", "modules.json")
	newest := filepath.Join(dir, name)
	var written time.Time
	_ = filepath.WalkDir(filepath.Join(dir, ".terragrunt-cache"), func(copied string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return nil
		}
		info, err := os.Stat(filepath.Join(copied, name))
		if err != nil {
			return nil
		}
		if info.ModTime().After(written) {
			newest = filepath.Join(copied, name)
			written = info.ModTime()
		}
		return fs.SkipDir
	})
	return newest
}

// versionOf returns the version of a call that plain init would keep, or "".
func (m installedModules) versionOf(use pin.Use) string {
	if use.Kind != pin.Module {
		return ""
	}
	for _, r := range m.records() {
		address := "module." + strings.ReplaceAll(r.Key, ".", ".module.")
		isSameCall := address == use.Call.Address
		if use.Call.IsNested { // only the workspace's block that leads to it is known, and a unit's source has none
			isSameCall = use.Call.Address == "" || strings.HasPrefix(address, use.Call.Address+".")
		}
		if isSameCall && pin.ParseModule(r.Source, "", m.tool).Source == use.Source && use.Allows(r.Version) {
			return r.Version
		}
	}
	return ""
}
