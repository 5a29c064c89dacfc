package target

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/params"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

// Invocation is a target that has been started.
type Invocation struct {
	Params
	process.Terminal
	Launcher *params.Target
	Tool     provider.Tool
	Program  string
	Shell    process.Env // the caller's environment
	Scratch  string      // a private directory that is removed afterwards
	Shared   string      // one that all roots of a run of //tf:roots have; empty otherwise
	IsStep   bool        // //tf:roots or a dependent root has started it

	Left []inventory.Left // that //tf:roots has found by the base of --changed, or by CI's record
	// QueryRoots asks Bazel for all roots of a checkout. It is nil unless Bazel can be asked.
	QueryRoots func(ctx context.Context, checkout string) ([]deployment.Deployment, error)

	Overrides     []string // the plan checks whose failure does not block this run
	AllowsRebuilt bool     // an apply may use other artifacts than its plan
}

// RunDir returns a private directory that lasts as long as the user's command.
func (in *Invocation) RunDir() string { return cmp.Or(in.Shared, in.Scratch) }

// Say prints a line on standard error.
func (in *Invocation) Say(format string, args ...any) { fmt.Fprintf(in.Stderr, format+"\n", args...) }

// Confirm prints a question, and reports whether the user enters yes before the context ends.
func (in *Invocation) Confirm(ctx context.Context, question string) bool {
	fmt.Fprintf(in.Stderr, "%s Enter yes to continue: ", question)
	confirmed := make(chan bool, 1)
	go func() {
		var answer string
		_, err := fmt.Fscanln(in.Stdin, &answer)
		confirmed <- err == nil && answer == "yes"
	}()
	select {
	case yes := <-confirmed:
		return yes
	case <-ctx.Done():
		return false
	}
}

// Root is an invocation with its files located on this machine. Paths are absolute.
type Root struct {
	Invocation
	Store   Store
	Environ process.Env // Shell with the env attribute

	Caller   string // the caller's working directory
	Checkout string // the root of the workspace
	Package  string // the directory of the target's BUILD file
	Source   string // the module's directory in the checkout, or Package if it is in another repository

	Contents     staging.Module // with tfvars_deps among its files
	VarPaths     []string       // variable files; the last one wins
	DepPaths     []string       // the runfiles of Executables
	Replacement  *tfcli.Backend // the backend attribute; nil if there is none
	BackendPaths []string       // of BackendFiles

	Ephemeral savedplan.Ephemeral // the module's variables of that kind

	Sums digest.Cache

	// IsUpstream says that the run only reads the state for another root, whose shell variables it has.
	IsUpstream bool
}

// Open locates the files of a target, and creates its Store.
func Open(in Invocation, environ process.Env) (t *Root, err error) {
	t = &Root{Invocation: in, Environ: environ}
	if t.Caller, err = os.Getwd(); err != nil {
		return nil, err
	}
	if t.Checkout, err = in.Launcher.Workspace("."); err != nil {
		return nil, err
	}
	t.Package = filepath.Join(t.Checkout, t.packageName())
	t.Source = cmp.Or(t.SourcePath(t.Module), t.Package)
	t.Store = NewStore(t.Checkout, t.Label)
	if t.Contents, err = t.locateContents(); err != nil {
		return nil, err
	}
	t.Ephemeral = config.ReadEphemeral(t.moduleFiles(), t.Tool)
	if t.VarPaths, err = t.locate(append(slices.Clip(t.VarFiles), t.Values)); err != nil {
		return nil, err
	}
	if len(t.Texts) > 0 {
		file, err := t.writeTexts()
		if err != nil {
			return nil, err
		}
		t.VarPaths = append(t.VarPaths, file)
	}
	if slices.ContainsFunc(t.Upstream, func(u Upstream) bool { return len(u.Variables) > 0 }) {
		// Every command gets the file, even if it stays empty: whether a root is staged depends on its variable files.
		t.VarPaths = append(t.VarPaths, t.UpstreamFile())
		if err := fsutil.Save(t.UpstreamFile(), "{}"); err != nil {
			return nil, err
		}
	}
	for _, e := range t.Executables {
		files, err := t.locate(slices.Collect(maps.Values(e.Runfiles)))
		if err != nil {
			return nil, err
		}
		t.DepPaths = append(t.DepPaths, files...)
	}
	if t.Replacement, err = t.parseBackend(); err != nil {
		return nil, err
	}
	if t.BackendPaths, err = t.locate(t.BackendFiles); err != nil {
		return nil, err
	}
	if err := t.Store.Create(); err != nil {
		return nil, fmt.Errorf("%s needs a writable checkout, for %s and for what `%s init` writes in the module: %w",
			t.Label, StoreName, t.Tool, err)
	}
	return t, t.addBuiltProviders()
}

// AllRoots returns the roots as Bazel knows them, which includes those of macros. There are none unless Bazel has built the target.
func (t *Root) AllRoots(ctx context.Context) ([]deployment.Deployment, error) {
	if t.QueryRoots == nil {
		return nil, nil
	}
	return t.QueryRoots(ctx, t.Checkout)
}

// locate finds runfiles, and skips empty names.
func (in *Invocation) locate(names []string) (files []string, err error) {
	for _, name := range names {
		if name == "" {
			continue
		}
		file, err := in.Launcher.Runfile(name)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return files, nil
}

func (t *Root) locateContents() (m staging.Module, err error) {
	m = staging.Module{
		Tool: t.Tool, Label: t.ModuleLabel, Root: t.Label, Dir: t.Module, Listed: t.ModuleProviders, Files: map[string]string{},
		Checkout: t.Checkout,
	}
	index, err := t.Launcher.Runfile(t.Mirror)
	if err != nil {
		return m, err
	}
	if m.Mirror, err = stage.ReadMirror(index); err != nil {
		return m, err
	}
	for i, pkg := range m.Mirror.Packages {
		if m.Mirror.Packages[i].Stamp, err = t.Launcher.Runfile(t.MirrorFiles[pkg.Stamp]); err != nil {
			return m, err
		}
	}
	for i, pkg := range m.Mirror.Modules {
		if m.Mirror.Modules[i].Archive, err = t.Launcher.Runfile(t.MirrorFiles[pkg.Archive]); err != nil {
			return m, err
		}
	}
	for _, name := range t.Files {
		m.Files[name] = t.SourcePath(name)
	}
	for _, name := range slices.Concat(t.Generated, t.DepFiles()) {
		if t.IsLeftOut(name) {
			m.Files[name] = t.Store.Staged(name) // where an earlier run may have left it
		} else if m.Files[name], err = t.Launcher.Runfile(cmp.Or(t.Relocated[name], name)); err != nil {
			return m, err
		}
	}
	err = m.CheckRecord()
	return m, err
}

// UpstreamFile returns the variable file for the values of tfvars_from that are not sensitive.
func (t *Root) UpstreamFile() string { return filepath.Join(t.Scratch, "tfvars_from.tfvars.json") }

// Show returns a path as messages have it.
func (t *Root) Show(path string) string { return fsutil.Relative(t.Checkout, path) }

// SpellingVariable has the path by which the plain tool reaches the checkout, if that has a symbolic link.
const SpellingVariable = "TFMIRROR_CHECKOUT"

// Spell returns a directory of the checkout as abspath and path.cwd are to have it.
func (t *Root) Spell(dir string) string {
	spelled := t.Environ.Get(SpellingVariable)
	if spelled == "" || t.Store.Contains(dir) {
		return dir
	}
	return filepath.Join(spelled, t.Show(dir))
}

// ToolIdentity changes with the binary.
func (t *Root) ToolIdentity() string {
	real, _ := filepath.EvalSymlinks(t.Program)
	return real + digest.Stat(real)
}

// PlainData returns a file in the plain tool's data directory.
func (t *Root) PlainData(name string) string {
	dir, own := t.UserDataDir(), t.Environ.Get("TF_DATA_DIR")
	if own == "" || filepath.IsAbs(dir) && dir != own { // a provisioner has unset the variable, or it is meant for that provisioner's root
		dir = stage.DataFolder
	}
	return filepath.Join(fsutil.Absolute(t.Source, dir), name)
}

// These variables tell a provisioner's run about the runs that wait for it.
const (
	UserDataVariable = "TFMIRROR_USER_DATA_DIR" // see UserDataDir
	ParentsVariable  = "TFMIRROR_PARENTS"       // a digest of each one's working directory
)

// UserDataDir returns the user's TF_DATA_DIR. A provisioner that inherits that of a target, or unsets it, has the value of its parent.
func (t *Root) UserDataDir() string {
	if dir := t.Environ.Get("TF_DATA_DIR"); dir != "" && !strings.Contains(filepath.ToSlash(dir), "/"+StoreName+"/") {
		return dir
	}
	return cmp.Or(t.Environ.Get(UserDataVariable), stage.DataFolder)
}
