package locktarget

import (
	"cmp"
	"context"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/parallel"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// installedModules returns the remote modules that the last init has installed, for each directory that has no record yet.
//
// It returns nil in a check, which must have the same verdict in every checkout: only a writing run and its forecast read .terraform. It
// also returns nil for hand-written requirements, and for an absolute TF_DATA_DIR, which all directories share.
func installedModules(ctx context.Context, g gathered) map[string][]pin.InstalledModule {
	if !g.writes && !g.isForecast || g.input.HandWritten || filepath.IsAbs(g.Verify.DataDir) {
		return nil
	}
	var unlocked []*pin.Consumer
	hasUnit := map[string]bool{}
	for _, c := range g.input.Consumers {
		if c.IsRecorded() && len(c.Config.Calls) > 0 && !c.IsRoot && g.input.Now.Book[c.LockDir()] == nil {
			unlocked = append(unlocked, c)
			hasUnit[c.LockDir()] = hasUnit[c.LockDir()] || c.IsUnit()
		}
	}
	// A module in a unit's directory runs in Terragrunt's copy, so only the unit is searched.
	unlocked = slices.DeleteFunc(unlocked, func(c *pin.Consumer) bool { return hasUnit[c.LockDir()] && !c.IsUnit() })
	found := parallel.Map(runtime.GOMAXPROCS(0), unlocked, func(c *pin.Consumer) []pin.InstalledModule {
		return readInstalled(ctx, lastModulesDir(workingDirs(g, c), g.Verify.DataDir), c.Config, g.Verify.Request.Tool)
	})
	byDir := map[string][]pin.InstalledModule{}
	for i, c := range unlocked {
		byDir[c.LockDir()] = found[i]
	}
	return byDir
}

// workingDirs returns the absolute directories in which init may have run for a consumer: Terragrunt's cached copies of its present source,
// and its own directory unless it has a source elsewhere. They need not exist. Cached copies of a unit's former sources are left out.
func workingDirs(g gathered, c *pin.Consumer) (dirs []string) {
	dir := g.abs(c.LockDir())
	var copies []string // relative to the unit's part of the download directory
	remote := slices.IndexFunc(c.Config.Calls, config.RemoteCall.IsUnitSource)
	local := slices.IndexFunc(c.Config.Local, func(call config.Call) bool { return call.Address == "" })
	switch {
	case remote >= 0:
		copies = copiesOfRemote(c.Config.Calls[remote].Source, g.Verify.Request.Tool)
	case local >= 0:
		source := c.CalledDir(c.Config.Local[local], g.input.Now.MirrorDir)
		if copies = copiesOfLocal(g.spellings(source)); g.abs(source) != dir && c.Unit.Stack == "" {
			break
		}
		fallthrough // a unit without a source stands for itself, or for its template. An older Terragrunt runs it in place
	default:
		dirs, copies = []string{dir}, append(copies, copiesOfLocal(g.spellings(c.LockDir()))...)
	}
	downloads := fsutil.Absolute(dir, cmp.Or(g.DownloadDir, terragrunt.CacheDir))
	units := xslices.Map(g.spellings(c.LockDir()), terragrunt.Hash)
	if g.DownloadDir == "" { // no other unit's copies are there, so any spelling of its path may have been hashed
		units = fsutil.Names(downloads)
	}
	for _, unit := range units {
		for _, copied := range copies {
			dirs = append(dirs, filepath.Join(downloads, unit, copied))
		}
	}
	return dirs
}

// spellings returns the absolute paths under which Terragrunt may have met a directory of the workspace. It hashes a path as the shell
// spells it, so a checkout behind a symbolic link has other copies than its real path would.
func (co checkout) spellings(name string) []string {
	paths := []string{co.abs(name), fsutil.RealPath(co.abs(name)), filepath.Join(filepath.Dir(co.Verify.Lockfile), name)}
	for dir, _ := os.Getwd(); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if fsutil.RealPath(dir) == co.dir {
			paths = append(paths, filepath.Join(dir, name))
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// copiesOfRemote returns the paths under which Terragrunt may have cached a remote source, relative to the unit's part of the download
// directory. A registry source has two, because it may have been written with or without its host.
func copiesOfRemote(text string, tool provider.Tool) (copies []string) {
	source, _ := module.ParseUnitSource(text, tool) // locking reports an invalid one
	spellings := []string{source.String()}
	if source.IsRegistry() {
		spellings = []string{"tfr://" + source.Package, "tfr:///" + pin.Short(source.Package, tool)}
	}
	for _, spelling := range spellings {
		if name, _, err := terragrunt.CopyName(spelling); err == nil {
			copies = append(copies, path.Join(name, source.Subdir))
		}
	}
	return copies
}

// copiesOfLocal returns the paths under which Terragrunt may have cached the local directory source, relative to the unit's part of the
// download directory. Terragrunt copies the part before a "//", so there is a path for each parent.
func copiesOfLocal(spellings []string) (copies []string) {
	for _, dir := range spellings {
		for top := dir; top != filepath.Dir(top); top = filepath.Dir(top) {
			address := url.URL{Scheme: "file", Path: path.Join("/", filepath.ToSlash(top))}
			copies = append(copies, path.Join(terragrunt.Hash(address.String()), fsutil.Relative(top, dir)))
		}
	}
	return copies
}

const moduleList = "modules.json"

// lastModulesDir returns the .terraform/modules directory with the newest modules.json among dirs, or "" if none has that file. A dataDir
// that is not empty replaces .terraform.
func lastModulesDir(dirs []string, dataDir string) (last string) {
	var written time.Time
	for _, dir := range dirs {
		dir = filepath.Join(dir, cmp.Or(dataDir, ".terraform"), "modules")
		if info, err := os.Stat(filepath.Join(dir, moduleList)); err == nil && (last == "" || info.ModTime().After(written)) {
			last, written = dir, info.ModTime()
		}
	}
	return last
}

// readInstalled returns the remote modules that the modules.json in dir lists, with their versions or commits.
//
// It omits the copies that our wrapper has installed, because without a record the wrapper could only guess their versions. A copy that has
// replaced plain init's download counts, if it has the same version or commit. read is the configuration of the directory.
func readInstalled(ctx context.Context, dir string, read *config.Directory, tool provider.Tool) (all []pin.InstalledModule) {
	if dir == "" {
		return nil
	}
	entries, _ := config.ReadRecords(filepath.Join(dir, moduleList)) // init reports an invalid file
	var stamps map[string]struct {
		Content, Commit string
		IsAdopted       bool `json:"adopted"`
	}
	fsutil.LoadJSON(filepath.Join(dir, config.StampsFile), &stamps)
	for _, e := range withoutReplacedLocal(entries, read) {
		source, err := module.ParseSource(e.Source, tool)
		stamp := stamps[e.Key]
		if err != nil || config.IsLocal(e.Source) || !filepath.IsLocal(e.Key) || stamp.Content != "" && !stamp.IsAdopted {
			continue
		}
		m := pin.InstalledModule{Address: "module." + strings.ReplaceAll(e.Key, ".", ".module."), Source: source.Package, Subdir: source.Subdir}
		if source.IsRegistry() {
			version, err := provider.ParseVersion(e.Version)
			if err != nil {
				continue
			}
			m.Version = version.String()
		} else if source.IsGit() && pin.MayMove(source.Package, tool) {
			m.Version = clonedCommit(ctx, filepath.Join(dir, e.Key))
			if stamp.IsAdopted && m.Version != "" && m.Version != stamp.Commit {
				continue
			}
		}
		all = append(all, m)
	}
	return all
}

// withoutReplacedLocal omits the entries below each local call that had another source at the last init, since the next one installs them
// anew. Package pin does the same for remote calls, whose versions it knows.
func withoutReplacedLocal(entries []config.ModuleEntry, read *config.Directory) []config.ModuleEntry {
	for _, call := range slices.Concat(read.Local, read.InSource) {
		isReplaced := func(e config.ModuleEntry) bool {
			return e.Key == call.Key && path.Clean(e.Source) != path.Clean(call.Source)
		}
		if call.Key != "" && slices.ContainsFunc(entries, isReplaced) {
			entries = slices.DeleteFunc(entries, func(e config.ModuleEntry) bool { return strings.HasPrefix(e.Key, call.Key+".") })
		}
	}
	return entries
}

// clonedCommit returns the commit that the Git clone in dir has checked out, or "" if dir is not a clone.
func clonedCommit(ctx context.Context, dir string) string {
	if !fsutil.Exists(filepath.Join(dir, ".git")) {
		return ""
	}
	// Without --git-dir, a damaged clone would yield the workspace's commit.
	commit, _ := git.Runner{Dir: dir, Flags: []string{"--git-dir=.git"}}.Line(ctx, "rev-parse", "--verify", "HEAD")
	if !fact.IsFullCommit(commit) {
		return ""
	}
	return commit
}
