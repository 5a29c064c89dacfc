package buildtree

import (
	"context"
	"path"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/provider"
)

// Options describe a workspace.
type Options struct {
	Dir        string // absolute, without symbolic links
	Tool       provider.Tool
	MirrorJSON string // the file that tf.download names; empty if all entries are hand-written
	Unabridged bool   // messages have whole lists

	Staged hclfile.Staged // edited configuration files that are not written yet

	// Required returns the requirements of the lock target, whose patterns stop at Git submodules. Sync writes nothing there. It may be nil.
	Required func(*Tree) Requirements

	// OnlyFor lets the tree lack the directories that do not matter for locking these requirements. If it is nil, the tree is whole.
	OnlyFor *Requirements
}

// Load walks a workspace, and decides which directories are modules. It reads BUILD files and those of Terragrunt, and
// keeps no configuration yet.
func Load(ctx context.Context, o Options, findings *Findings) (*Tree, error) {
	directives := &directivesConfigurer{findings: findings}
	t, err := readTree(ctx, o, directives, findings)
	if err != nil {
		return nil, err
	}
	findings.isUnabridged = o.Unabridged
	t.TerragruntFiles = readTerragruntFiles(t)
	if o.Required != nil {
		required := o.Required(t)
		for _, d := range t.All {
			d.IsBehindSubmodule = t.isBehindSubmodule(d.Path, required)
		}
	}
	t.Modules, t.Configured = findModules(t, findings)
	if t.hasRules && t.boundaries.claims != nil { // a module lacks a BUILD file, and any other package may use its files
		o.OnlyFor, *findings = nil, Findings{}
		return Load(ctx, o, findings)
	}
	for _, d := range t.All { // not earlier, when it would look like tf:ignore
		d.IsWritable = d.IsWritable && !d.IsBehindSubmodule
	}
	checkRootPatterns(t, t.Modules, directives.rootPatterns, findings)
	t.Environments = directives.environments
	t.Built = findBuiltProviders(t, o.Tool, findings)
	return t, nil
}

// ReadModules reads the configuration of each module. Modules that the tool has installed are ignored.
func (t *Tree) ReadModules(remote config.RemoteFunc) {
	o := config.Options{
		Tool: t.Tool, Tests: true, Paths: true, Remote: remote, Install: config.InstallNothing, Built: t.Built.Versions,
		SkipsOverride: t.SkipsOverride, Staged: t.Staged,
		Base: t.Abs(path.Dir(t.MirrorJSON)), // the file's wanted_by is relative to it
	}
	var jobs []config.Job
	for _, d := range t.Modules {
		job := config.Job{Dir: t.Abs(d.Path), Options: o}
		if d.HasTerragruntFile() && remote != nil { // Bazel loads the module without the unit's inputs
			job.Options.Remote = func(call config.RemoteCall) *config.Remote {
				call.LacksInputs = true
				return remote(call)
			}
		}
		jobs = append(jobs, job)

	}
	for i, read := range config.ReadAll(jobs) {
		t.SetRead(t.Modules[i], read)
	}
}

// SetRead gives a module its configuration, with paths relative to the workspace.
func (t *Tree) SetRead(d *Directory, read *config.Directory) {
	read.PrefixPaths(path.Dir(t.MirrorJSON))
	d.Read = read
	t.ignoreOutputs(d)
}
