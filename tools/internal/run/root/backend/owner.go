package backend

import (
	"context"
	"io/fs"
	"path"
	"path/filepath"
	"strings"

	"github.com/bazelbuild/buildtools/build"
	"github.com/bazelbuild/buildtools/labels"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/rollout/graph"
	"rules_tf_mirror/tools/internal/run/rollout/selection"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// owner returns the label of another root that has the state of a source, if one is known. BUILD files tell the addresses of most
// roots. For those of macros, and those that the shell completes, only their last run in this checkout does.
func (b *Binding) owner(source Source) string {
	if !source.Address.IsKnown() {
		return ""
	}
	isWritten := map[string]bool{}
	for _, e := range deployment.NewEvaluator(b.Checkout, b.t.Tool).EvaluateAll(writtenRoots(b.Checkout)) {
		if e.Label == b.t.Label || !e.State.Address.IsKnown() {
			continue
		}
		isWritten[e.Label] = true
		if b.addressOf(e).Same(source.Address) {
			return e.Label
		}
	}
	if source.Origin == Named { // the user knows better than a record that may be outdated
		return ""
	}
	for _, n := range b.neighbors() {
		isOutdated := !n.exists || n.isDeclared && isWritten[n.label]
		if !isOutdated && b.addressIn(n.dir, n.backend, n.workspace).Same(source.Address) {
			return n.label
		}
	}
	return ""
}

// queriedOwner is owner for the roots that only Bazel can tell, such as those of macros.
func (b *Binding) queriedOwner(ctx context.Context, source Source) (string, error) {
	if b.t.Launcher == nil || !source.Address.IsKnown() {
		return "", nil
	}
	executable := b.t.Launcher.Path()
	if !graph.IsOutput(executable) { // it was started through bazel-bin
		executable = filepath.Join(fsutil.RealPath(filepath.Dir(executable)), filepath.Base(executable))
	}
	if !graph.IsOutput(executable) {
		return "", nil
	}
	bazel, err := graph.FindBazel(executable, b.Checkout)
	if err != nil {
		return "", err
	}
	g, err := selection.All(ctx, bazel)
	if err != nil {
		return "", err
	}
	for _, e := range deployment.NewEvaluator(b.Checkout, b.t.Tool).EvaluateAll(g.Deployments(b.t.Tool)) {
		if e.Label != b.t.Label && e.State.Address.IsKnown() && b.addressOf(e).Same(source.Address) {
			return e.Label, nil
		}
	}
	return "", nil
}

func (b *Binding) addressOf(e *deployment.Evaluated) stateaddr.Address {
	backend := tfcli.Backend{Type: e.State.Type, Config: tfcli.SettingsOf(e.State.Settings)}
	return b.addressIn(filepath.Join(b.Checkout, deployment.Package(e.Label)), backend, e.State.Address.Workspace)
}

// addressIn returns the address that another root would have in this shell.
func (b *Binding) addressIn(dir string, backend tfcli.Backend, workspace string) stateaddr.Address {
	return stateaddr.Of(backend, stateaddr.Context{Workspace: workspace, Environ: b.t.Shell, Dir: dir, Checkout: b.Checkout})
}

// writtenRoots returns the roots with literal names in the BUILD files of a checkout. It passes over hidden and unreadable directories,
// and other checkouts.
func writtenRoots(checkout string) (roots []deployment.Deployment) {
	top := checkout + string(filepath.Separator) // it may be a link
	_ = filepath.WalkDir(top, func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return nil
		}
		pkg := fsutil.Relative(checkout, dir)
		isCheckout := fsutil.Exists(filepath.Join(dir, "MODULE.bazel"))
		if pkg != "." && (isCheckout || strings.HasPrefix(entry.Name(), ".")) {
			return fs.SkipDir
		}
		roots = append(roots, rootsOfPackage(checkout, pkg)...)
		return nil
	})
	return roots
}

func rootsOfPackage(checkout, pkg string) (roots []deployment.Deployment) {
	const kind = "tf_root_module"
	text := fsutil.Load(target.BuildFile(filepath.Join(checkout, pkg)))
	if !strings.Contains(text, kind) {
		return nil
	}
	file, err := build.ParseBuild(pkg, []byte(strings.TrimPrefix(text, "\ufeff")))
	if err != nil {
		return nil
	}
	split := func(label string) (dir, name string) {
		parsed := labels.ParseRelative(label, pkg)
		if parsed.Repository != "" {
			return "", ""
		}
		return path.Clean(parsed.Package), parsed.Target
	}
	isFile := func(name string) bool { return fsutil.IsRegular(filepath.Join(checkout, name)) }
	for _, rule := range file.Rules(kind) {
		if name := rule.ExplicitName(); name != "" {
			written := deployment.Written{Label: deployment.Label(pkg, name), Attribute: rule.Attr, Split: split, IsFile: isFile}
			roots = append(roots, written.Describe())
		}
	}
	return roots
}
