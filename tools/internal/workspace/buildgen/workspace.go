// Package buildgen generates the BUILD files of a Terraform repository. It is a Gazelle language with its own driver,
// because rules list provider versions, which are known only once the whole workspace is read and locked:
//
//	Load → Read → Targets → (the caller pins and locks them) → Adopt → Generate → Write
//
// Paths are relative to the workspace, with slashes. The top directory is ".".
package buildgen

import (
	"context"
	"path"
	"strings"
	"sync"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/model/deployment"
	"rules_tf_mirror/tools/internal/model/inventory"
)

// Options describe a workspace.
type Options struct {
	Dir         string // absolute, without symbolic links
	Tool        provider.Tool
	MirrorJSON  string        // the file that tf.download names; empty if all entries are hand-written
	Prune       bool          // drop providers that root modules no longer require
	ToolVersion func() string // of the default toolchain; nil or empty if it is unknown
	IsToolLocal bool          // tf.local supplies that toolchain
	Unabridged  bool          // messages have whole lists

	Moves    []inventory.Move
	IsCheck  bool // nothing is written
	OnlyPins bool // Repin follows, instead of Generate
}

// Workspace is the directories, BUILD files and configurations of a repository. It runs the steps, and keeps their results.
type Workspace struct {
	Options
	Findings
	Replaced []string            // labels of default roots that stand beside generated environments
	Removed  []string            // labels of those that had nothing to lose, and are deleted
	Broken   []string            // labels of roots that refer to what an environment has left behind
	Orphans  []deployment.Orphan // states that have lost their root since the last commit
	Resolved []Change            // BUILD files whose merge conflicts are all in generated lists

	HasUnreadLocks bool // of Terragrunt units, whose versions must stay in the mirror

	// Set by Load.
	tree         *tree
	modules      []*directory
	environments []*environments
	lock         lockTarget
	packages     packageLister
	states       evaluator
	hasCommit    func() bool

	inventory     inventoryFile
	head          lastCommit // call it after the modules are read
	notCheckedOut func() (func(pkg string) bool, error)

	// Set by Read.
	old             inventory.Inventory // that the roots are compared with
	comparison      *inventory.Comparison
	shared          []deployment.Shared
	roots           []*root
	units           []unit
	describedValues map[string]bool // the variable and backend files of environments, also of those that are not written
}

// Load walks the workspace, and decides which directories are modules.
func Load(ctx context.Context, o Options) (*Workspace, error) {
	w := &Workspace{Options: o}
	findings := &w.Findings
	directives := &directivesConfigurer{findings: findings}
	t, err := readTree(ctx, o, directives, findings)
	if err != nil {
		return nil, err
	}
	findings.isUnabridged = o.Unabridged
	w.tree = t
	w.modules = findModules(t, findings)
	checkRootPatterns(t, w.modules, directives.rootPatterns, findings)
	w.environments = directives.environments
	w.lock = findLockTarget(t, o.MirrorJSON)
	w.lock.untracked = sync.OnceValue(func() map[string]bool { return findUntrackedLocks(ctx, t, w.modules) })
	w.packages = packageLister{tree: t, tool: o.Tool, prune: o.Prune, built: findBuiltProviders(t, o.Tool, findings)}
	w.states = evaluator{tree: t, deployments: deployment.NewEvaluator(t.top, o.Tool), findings: findings}
	w.hasCommit = sync.OnceValue(func() bool { return mayHaveCommit(ctx, t) })
	if w.inventory, err = readInventory(ctx, t); err != nil {
		return nil, err
	}
	w.packages.dropsCopied = w.inventory.text != nil && !o.OnlyPins
	w.head = readLastCommit(ctx, t, o.Tool, w.states)
	w.notCheckedOut = sync.OnceValues(func() (func(string) bool, error) { return notCheckedOut(ctx, t) })
	w.Resolved = findConflicts(t, findings)
	return w, nil
}

// Read reads the modules, and finds the root modules. Modules that the tool has installed are ignored. It fails for a value of Moves
// that names nothing.
func (w *Workspace) Read(remote config.RemoteFunc) error {
	o := config.Options{
		Tool: w.Tool, Tests: true, Paths: true, Remote: remote, Install: config.InstallNothing, Built: w.Built(),
		Base: w.tree.abs(path.Dir(w.MirrorJSON)), // the file's wanted_by is relative to it
	}
	var jobs []config.Job
	for _, d := range w.modules {
		jobs = append(jobs, config.Job{Dir: w.tree.abs(d.path), Options: o})
	}
	for i, read := range config.ReadAll(jobs) {
		w.setRead(w.modules[i], read)
	}
	w.findRoots()
	w.units, w.HasUnreadLocks = findUnits(w.tree, w.Tool, &w.Findings)
	return w.matchRoots()
}

// setRead gives a module its configuration, with paths relative to the workspace.
func (w *Workspace) setRead(d *directory, read *config.Directory) {
	base := path.Dir(w.MirrorJSON)
	for i, call := range read.Local {
		read.Local[i].File, read.Local[i].Dir = path.Join(base, call.File), path.Join(base, call.Dir)
	}
	for i, text := range read.Errors {
		name, rest, _ := strings.Cut(text, ":")
		read.Errors[i] = path.Join(base, name) + ":" + rest
	}
	for i, p := range read.Paths {
		read.Paths[i].File, read.Paths[i].Name = path.Join(base, p.File), path.Join(base, p.Name)
	}
	d.read = read
	w.tree.ignoreOutputs(d)
	w.states.deployments.SetModule(d.path, read.Deployment, d.files)
}

// Counts returns the numbers of modules and of root modules.
func (w *Workspace) Counts() (modules, roots int) { return len(w.modules), len(w.roots) }
