package staging

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// installation says which remote modules a staged module needs.
type installation struct {
	Packages map[string]fact.ModulePackage // by the key of the call, which is also the name of the archive
	Records  []config.ModuleEntry
}

// Copy makes a private, writable copy of what Run has written, with the remote modules installed. It returns the
// directory of the module in the copy, or the problem that Run has found.
func Copy(staged, moduleDir, to string) (dir string, err error) {
	if problem := ReadProblem(staged); problem != nil {
		return "", problem
	}
	if err := fsutil.Copy(filepath.Join(staged, Sources), to); err != nil {
		return "", err
	}
	dir = filepath.Join(to, moduleDir)
	return dir, InstallModules(staged, dir)
}

// ReadProblem returns what Run has found wrong with a module, or nil.
func ReadProblem(staged string) error {
	if text, err := os.ReadFile(filepath.Join(staged, Problem)); err == nil {
		return errors.New(strings.TrimSpace(string(text)))
	}
	return nil
}

// InstallModules installs the remote modules of what Run has written, for a copy of the module in dir.
func InstallModules(staged, dir string) error {
	var remote installation
	text, err := os.ReadFile(filepath.Join(staged, manifest))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err = errors.Join(err, json.Unmarshal(text, &remote)); err != nil {
		return err
	}
	for key, pkg := range remote.Packages {
		if err := module.Install(filepath.Join(staged, archives, key), pkg, packageDir(dir, key)); err != nil {
			return err
		}
	}
	return fsutil.Write(filepath.Join(dir, stage.DataFolder, stage.ModulesFile), stage.FormatRecords(remote.Records), 0o644)
}
