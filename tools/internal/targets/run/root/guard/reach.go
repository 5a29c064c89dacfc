package guard

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/migration"
)

var (
	errOtherServer = errors.New("it is on another server, which does not get the credentials of this one")
	errHosted      = errors.New("reading a workspace that has been deleted would create it again")
)

// leftPlace is where a left state is for this run.
type leftPlace struct {
	address    stateaddr.Address
	source     migration.Source
	obstacle   error // why it must not be read
	isSelected bool  // see finding
}

// locate takes only locating settings from a left state. Anyone may have edited it, so the server and the credentials are the root's own.
func (g *Plans) locate(l inventory.Left) leftPlace {
	b, t := g.binding, g.binding.Target
	old, workspace, err := reach(l, b.Current())
	if err == nil && !sharesServer(l.State, b.Address()) {
		err = errOtherServer
	}
	place := leftPlace{address: l.State, obstacle: err}
	if selected := backend.Workspace(t); !t.IsDeclared() && l.State.Workspace == tfcli.DefaultWorkspace && selected != workspace {
		workspace = selected
		place.isSelected = true
	}
	if l.State.Backend == tfcli.Local {
		old = tfcli.Backend{Type: tfcli.Local, Config: tfcli.Settings{"path": localFile(l, b, place.isSelected)}}
		workspace, place.obstacle = tfcli.DefaultWorkspace, nil
	}
	if place.obstacle != nil {
		return place
	}
	place.source = migration.NewSource(b, migration.Guessed, old, workspace)
	isElsewhere := old.Type != tfcli.Local && !stateaddr.IsOutline(l.State) && !place.isSelected &&
		place.source.Address.Location != l.State.Location
	if isElsewhere { // as in another database
		place.obstacle = errOtherServer
	} else if place.source.Address.IsKnown() {
		place.address = place.source.Address
	}
	return place
}

// localFile returns the file of a local left state. For a selected workspace, it assumes the default workspace_dir.
func localFile(l inventory.Left, b *backend.Binding, isSelected bool) string {
	if isSelected {
		dir := filepath.Join(bazellabel.Package(l.Label), tfcli.LocalDefaults["workspace_dir"])
		l.State.Location = fsutil.Relative(".", filepath.Join(dir, backend.Workspace(b.Target), tfcli.DefaultState))
	}
	return l.LocalFile(b.Checkout, b.Target.Label)
}

// plainName matches a name that a client may put into that of a host.
var plainName = lazyregexp.New(`^[\w.-]*$`)

// reach returns the root's own backend with the locating settings of a remote left state.
func reach(l inventory.Left, own tfcli.Backend) (old tfcli.Backend, workspace string, err error) {
	workspace = cmp.Or(l.State.Workspace, tfcli.DefaultWorkspace)
	if own.IsHosted() && (tfcli.Backend{Type: l.State.Backend}).IsHosted() {
		return old, workspace, errHosted
	}
	if l.State.Backend != own.Type {
		return old, workspace, errOtherServer
	}
	settings := stateaddr.OutlinedSettings(l.State)
	delete(settings, "workspace")
	if !stateaddr.IsOutline(l.State) {
		whole, reached, err := stateaddr.Reach(l.State.Reference(), "")
		if err != nil {
			return old, workspace, err
		}
		settings = whole.Config.With(tfcli.Settings{"lock_address": nil, "unlock_address": nil})
		workspace = reached
	}
	for name, value := range settings {
		isOwn := value == nil || settings.Text(name) == own.Config.Text(name)
		isLocating := stateaddr.IsLocating(name) || name == "address" // see sharesServer
		if !isOwn && !isLocating || name == "bucket" && !plainName.MatchString(settings.Text(name)) {
			return old, workspace, errOtherServer
		}
	}
	return own.With(settings), workspace, nil
}

// sharesServer reports whether a left state is on the server of the root's own.
func sharesServer(left, own stateaddr.Address) bool {
	if left.Backend == "http" {
		a, errLeft := url.Parse(left.Location)
		b, errOwn := url.Parse(own.Location)
		return errLeft == nil && errOwn == nil && a.Scheme == b.Scheme && a.User == nil && strings.EqualFold(a.Host, b.Host)
	}
	return left.Server == "" || left.Server == own.Server // the shell may have named it
}

// read returns the content of a left state.
func (g *Plans) read(ctx context.Context, place leftPlace) (_ tfcli.State, doubt error) {
	b := g.binding
	if place.obstacle != nil {
		return tfcli.State{}, place.obstacle
	}
	if place.address.Backend == tfcli.Local {
		if state := tfcli.ReadState(fsutil.Absolute(b.Checkout, place.address.Location)); state.Encrypted == "" {
			return state, nil
		}
	}
	_, state, err := migration.Open(ctx, b, place.source, tfcli.Command("init"), g.modules)
	if err != nil && tfcli.Log(err.Error()).LacksBucket() {
		return tfcli.State{}, nil
	}
	return state.State, err
}
