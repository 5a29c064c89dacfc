package migration

import (
	"context"
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/neighbors"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// CheckOwner refuses to copy a state that another root has. Both would then manage the same resources.
func CheckOwner(t *target.Root, source Source) error {
	if !source.Address.IsKnown() {
		return ownedBy(t, neighbors.URLOwner(t, source.backend), source)
	}
	owner := neighbors.WrittenOwner(t, source.Address)
	if owner == "" && source.Origin != Named { // the user knows better than a record that may be outdated
		owner = neighbors.LastOwner(t, source.Address)
	}
	return ownedBy(t, owner, source)
}

// CheckAllOwners is CheckOwner before a copy, which is worth asking Bazel too.
func CheckAllOwners(ctx context.Context, t *target.Root, source Source) error {
	if err := CheckOwner(t, source); err != nil || !source.Address.IsKnown() {
		return err
	}
	owner, err := neighbors.QueriedOwner(ctx, t, source.Address)
	if err != nil {
		t.Say("Warning: cannot tell whether a root that a macro declares has %s: %v", source.Address, err)
	}
	return ownedBy(t, owner, source)
}

func ownedBy(t *target.Root, owner string, source Source) error {
	if owner == "" {
		return nil
	}
	return fmt.Errorf("%w: %s has %s.\nTo leave it there, and use the present backend of %s as it is: bazel run %[4]s -- init -reconfigure\n"+
		"If it is the state of %[4]s, first delete %[2]s or give it another address", backend.ErrOtherOwner, owner, source.Address, t.Label)
}

// ExplainChange returns the ways on for a root whose automatic init has stopped for a changed backend.
func ExplainChange(b *backend.Binding) (advice string, err error) {
	source, _ := recordedSource(b, b.Effective().In(b.Dir))
	if err := CheckOwner(b.Target, source); err != nil {
		return "", err
	}
	from := ""
	if source.Address.IsKnown() {
		from = " from " + source.Address.String()
	}
	return fmt.Sprintf("To copy the state%s: bazel run %s -- init -migrate-state\n"+
		"If it is already copied, or belongs to another root module: bazel run %[2]s -- init -reconfigure", from, b.Target.Label), nil
}

// Ambiguous returns the error for several guessed sources.
func Ambiguous(b *backend.Binding, sources []Source) error {
	var commands []string
	for _, source := range sources {
		commands = append(commands, deployment.MigrationAdvice(b.Target.Label, source.Address, b.Address()))
	}
	return fmt.Errorf("%w: several states could be that of %s. Choose one:\n%s", backend.ErrBypassedState, b.Target.Label, strings.Join(commands, "\n"))
}
