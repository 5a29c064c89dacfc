// Package staging supplies a module with the providers and remote modules of the mirror.
//
// Run is the build action behind a module's tests. It writes this directory:
//
//	src/_main/live/prod/…               links to the files, at their paths in the workspace
//	src/_main/live/prod/.terraform.lock.hcl
//	providers/registry.terraform.io/…   links to the packages; a directory for -plugin-dir
//	schemas/registry.terraform.io/…     links to their recorded schemas, for package schemacache
//	modules/, modules.json              links to the archives of remote modules, and where to install them
//	problem.txt                         why terraform cannot run, if that is so
//
// Bazel compares the content of this directory. So a module whose providers stay the same is not tested again when the
// mirror changes.
package staging

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// What is in the directory.
const (
	Sources   = "src"
	Providers = "providers"
	Schemas   = "schemas"
	Problem   = "problem.txt"
	archives  = "modules"
	manifest  = "modules.json"

	// These exist only while Run works.
	builtMirrors  = "built"
	versionsFiles = "versions"
)

// Module says what to lay out, and where.
type Module struct {
	Tool   provider.Tool
	Label  string            // of the module's target, for messages
	Root   string            // label of the root module that runs it, if any
	Dir    string            // of the module below src, such as _main/live/prod
	Files  map[string]string // paths of files and folders by where they are to be below src
	Mirror stage.Mirror
	Listed []string        // for a root module: the `providers` of its module
	Built  []BuiltProvider // Run lays them out; other callers use AddBuilt
	Tests  bool            // the files have tests, which may need more providers
	Out    string

	TestDir string // as in config.Options

	Checkout    string // the workspace, for its versions files. Run makes its own from Files and TopVersions
	TopVersions string // a copy of the versions file beside mirror_json; it is empty if there is none

	SchemaCache  bool // the files of Mirror.Schemas have been built
	NoProviders  bool // nothing will run a provider, so the module gets no lock and no other file
	PrivateState bool // any command may run, and none may reach the module's real state

	reader *records.Reader // see records
}

// Run lays a module out. What is wrong with the module goes into a file: the target that needs it fails, and no other.
func Run(m Module) error {
	for _, name := range slices.Sorted(maps.Keys(m.Files)) {
		if path.Base(name) == stage.LockFile {
			continue // it may have more providers, and its hashes would be compared
		}
		if m.inDeclaredDirectory(name) || path.Base(name) == tfversions.FileName {
			continue
		}
		if err := fsutil.Link(m.Files[name], filepath.Join(m.Out, Sources, filepath.FromSlash(name))); err != nil {
			return err
		}
	}
	if err := m.linkVersions(); err != nil {
		return err
	}
	problem, err := m.prepare()
	// Neither an unused provider nor the versions of other directories must be an input of the tests.
	if err = errors.Join(err, os.RemoveAll(filepath.Join(m.Out, builtMirrors)), os.RemoveAll(m.Checkout)); err != nil || problem == nil {
		return err
	}
	return os.WriteFile(filepath.Join(m.Out, Problem), []byte(problem.Error()+"\n"), 0o644)
}

// inDeclaredDirectory reports whether a file is also declared through a directory that contains it.
func (m *Module) inDeclaredDirectory(name string) bool {
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		if from, ok := m.Files[dir]; ok {
			_, err := os.Stat(filepath.Join(from, strings.TrimPrefix(name, dir)))
			return err == nil
		}
	}
	return false
}

// prepare adds what the module needs besides its files. A problem is the module's, and an error this program's.
func (m *Module) prepare() (problem, err error) {
	if problem := m.CheckRecord(); problem != nil {
		return problem, nil
	}
	repository, _, _ := strings.Cut(m.Dir, "/")
	base, dir := filepath.Join(m.Out, Sources, repository), filepath.Join(m.Out, Sources, m.Dir)
	remote := installation{Packages: map[string]fact.ModulePackage{}}
	o := config.Options{Base: base, Tests: m.Tests, TestDir: m.TestDir}
	c, problem := m.Load(dir, o, func(r config.ModuleEntry, pkg *stage.RemoteModule, to string) error {
		remote.Packages[r.Key] = pkg.Package
		return errors.Join(Unpack(r, pkg, to), fsutil.Link(pkg.Archive, filepath.Join(m.Out, archives, r.Key)))
	})
	// Bazel would change the modes of the unpacked files, so each test unpacks its own.
	if err := os.RemoveAll(filepath.Join(dir, stage.DataFolder)); problem != nil || err != nil {
		return problem, err
	}
	var packages []*Choice
	if !m.NoProviders {
		packages, problem = m.selectForTests(c)
	}
	missing := slices.DeleteFunc(c.Local, func(call config.Call) bool { return m.IsModule(filepath.Join(base, call.Dir)) })
	if problem = errors.Join(m.MissingDeps(missing), problem); problem != nil {
		return problem, nil
	}
	if remote.Records = c.Records; len(remote.Packages) > 0 {
		if err := writeJSON(filepath.Join(m.Out, manifest), remote); err != nil {
			return nil, err
		}
	}
	if m.NoProviders {
		return nil, nil
	}
	if err := m.completeConfiguration(dir, c); err != nil {
		return nil, err
	}
	if err := namePrereleases(dir, c.Constraints, packages); err != nil {
		return nil, err
	}
	return nil, m.linkProviders(dir, packages)
}

func (m *Module) selectForTests(c *config.Configuration) ([]*Choice, error) {
	lock, err := m.DeclaredLock()
	if err != nil {
		return nil, err
	}
	if err := m.AddBuilt(m.Built, filepath.Join(m.Out, builtMirrors)); err != nil {
		return nil, err
	}
	return m.SelectPackages(m.withPinnedPrereleases(c.Constraints), lock)
}

// backendFile sorts after the module's own override files, so it wins.
const backendFile = "~bazel_backend_override.tf.json"

// completeConfiguration adds the files that let the module run on its own.
func (m *Module) completeConfiguration(dir string, c *config.Configuration) error {
	if m.PrivateState && c.Backend != nil {
		local := json.RawMessage(`{"terraform": {"backend": {"local": {"path": "terraform.tfstate", "workspace_dir": "terraform.tfstate.d"}}}}`)
		if err := writeJSON(filepath.Join(dir, backendFile), local); err != nil {
			return err
		}
	}
	if m.Tests {
		return nil
	}
	return m.writeAliases(dir, c.Aliases)
}

// linkProviders links packages, and locks them for the module in a directory.
func (m *Module) linkProviders(dir string, packages []*Choice) error {
	for _, pkg := range packages {
		plugins, err := pkg.PluginDir()
		if err != nil {
			return err
		}
		if err := fsutil.Link(plugins, filepath.Join(m.Out, Providers)); err != nil {
			return err
		}
		if err := m.linkSchema(pkg.Package); err != nil {
			return err
		}
	}
	return fsutil.Write(filepath.Join(dir, stage.LockFile), LockText(packages, m.Tool), 0o644)
}

// linkSchema links the recorded schema of a package, if it has one.
func (m *Module) linkSchema(pkg stage.Package) error {
	if !m.SchemaCache || pkg.IsBuilt() {
		return nil
	}
	schema := m.Mirror.Schemas[pkg.Stamp]
	if info, err := os.Stat(schema); err != nil || info.Size() == 0 {
		return err
	}
	return fsutil.Link(schema, filepath.Join(m.Out, Schemas, pkg.Source))
}

// aliasesFile declares the provider configurations that callers pass to a module. Without them terraform refuses to
// validate it alone. An override file could not add them.
const aliasesFile = "~bazel_aliases.tf.json"

// writeAliases leaves out the aliases that the module configures itself, which would be duplicates.
func (m *Module) writeAliases(dir string, aliases map[string][]string) error {
	if len(aliases) == 0 {
		return nil
	}
	configured, err := config.ReadConfiguredAliases(dir, config.Options{Tool: m.Tool, Base: m.Out})
	if err != nil {
		return err
	}
	blocks := map[string][]map[string]string{}
	for name, all := range aliases {
		for _, alias := range all {
			if !slices.Contains(configured[name], alias) {
				blocks[name] = append(blocks[name], map[string]string{"alias": alias})
			}
		}
	}
	if len(blocks) == 0 {
		return nil
	}
	return writeJSON(filepath.Join(dir, aliasesFile), map[string]any{"provider": blocks})
}

func writeJSON(path string, value any) error {
	data, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(path, append(data, '\n'), 0o644)
}
