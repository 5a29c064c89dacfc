package locktarget

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// installedModules are those of a directory's last init. They select nothing, and only messages tell of them.
type installedModules struct {
	tool    provider.Tool
	list    func() string // the path of modules.json
	records func() []config.ModuleEntry
}

// installedModulesOf reads nothing until a version is asked for.
func installedModulesOf(co checkout, c *pin.Consumer) installedModules {
	list := sync.OnceValue(func() string { return newestModuleList(co.abs(c.LockDir()), co.Lock.DataDir) })
	return installedModules{co.Lock.Request.Tool, list, sync.OnceValue(func() []config.ModuleEntry {
		records, _ := config.ReadRecords(list()) // init reports an invalid file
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

// commitOf returns the commit of a package that plain init has cloned, or "".
func (m installedModules) commitOf(ctx context.Context, pkg string) string {
	for _, r := range m.records() {
		clone := filepath.Join(filepath.Dir(m.list()), r.Key)
		source, err := module.ParseSource(r.Source, m.tool)
		if err != nil || source.Package != pkg || !fsutil.Exists(filepath.Join(clone, ".git")) {
			continue
		}
		// Without --git-dir, a damaged clone would yield the workspace's commit.
		if commit, err := (git.Runner{Dir: clone, Flags: []string{"--git-dir=.git"}}).Run(ctx, "rev-parse", "--verify", "HEAD"); err == nil {
			return strings.TrimSpace(commit)
		}
	}
	return ""
}
