package neighbors

import (
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/digest"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// traits are what a root's code says about its state, and what a copy of the root therefore has too.
type traits struct {
	Outline      stateaddr.Address
	URL          string // a digest of an http address that no outline shows, since it may hold a secret
	WorkspaceDir string // of a local backend whose workspace the user selects
}

func traitsOf(t *target.Root, root *deployment.Evaluated) traits {
	found := traits{Outline: root.State.Outline()}
	settings := root.State.Backend().Config
	if !found.Outline.IsKnown() {
		found.URL = digestOfURL(root.State.Backend())
	}
	if dir := settings.Text("workspace_dir"); root.State.Type == tfcli.Local && dir != "" && !root.FixesWorkspace() {
		found.WorkspaceDir = fsutil.Absolute(filepath.Join(t.Checkout, deployment.Package(root.Label)), dir)
	}
	return found
}

// digestOfURL returns "" unless a backend is of the type http and has an address.
func digestOfURL(b tfcli.Backend) string {
	if url := b.Config.Text("address"); b.Type == "http" && url != "" {
		return digest.Of(url)
	}
	return ""
}

// match reports whether two roots would have one state if the user gave them the same settings and selected the same workspace.
func (a traits) match(b traits, workspace string) bool {
	sharesWorkspaces := a.WorkspaceDir != "" && a.WorkspaceDir == b.WorkspaceDir && workspace != tfcli.DefaultWorkspace
	return a.Outline.Same(b.Outline) || a.sharesURL(b) || sharesWorkspaces
}

func (a traits) sharesURL(b traits) bool { return a.URL != "" && a.URL == b.URL }
