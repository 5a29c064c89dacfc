package graph

import (
	"context"
	"maps"
	"slices"
	"strings"
)

// LostFlags names the flags that the invocation had, and that a build would lack.
func (b *Bazel) LostFlags(ctx context.Context, invocation *Invocation) ([]string, error) {
	built, err := b.probe(ctx, invocation)
	if err != nil || len(b.lostFlags(invocation, built, built)) == 0 {
		return nil, err
	}
	// A difference is no loss if the user has asked for it, which shows in a build without --build-flag and --startup-flag.
	bare := *b
	bare.BuildFlags = invocation.Flags
	bare.Startup = invocation.Startup
	byDefault, err := bare.probe(ctx, invocation)
	if err != nil {
		return nil, err
	}
	return b.lostFlags(invocation, built, byDefault), nil
}

// lostFlags trusts a status command that the user has repeated, since two runs of it may print different values.
func (b *Bazel) lostFlags(invocation *Invocation, built, byDefault Configuration) []string {
	isStatus := func(flag string) bool { return strings.HasPrefix(flag, statusFlag) }
	lost := lostFlags(invocation.Configuration, built, byDefault)
	if slices.ContainsFunc(b.BuildFlags, isStatus) {
		return slices.DeleteFunc(lost, isStatus)
	}
	return lost
}

// unnamedOption stands for a difference that only the checksums show.
const unnamedOption = "a build option"

// lostFlags names what is not the default in the configuration run, and is neither repeated nor overridden in built.
func lostFlags(run, built, byDefault Configuration) []string {
	lost := lostValues(run.Settings, built.Settings, byDefault.Settings)
	if run.Options != nil && built.Options != nil && byDefault.Options != nil {
		lost = append(lost, lostValues(run.Options, built.Options, byDefault.Options)...)
	} else if len(lost) == 0 && !slices.Contains([]string{built.ID, byDefault.ID}, run.ID) {
		return []string{unnamedOption}
	}
	slices.Sort(lost)
	return slices.Compact(lost)
}

func lostValues(run, built, byDefault map[string]string) (lost []string) {
	all := maps.Clone(run)
	maps.Copy(all, byDefault)
	for name := range all {
		if run[name] != byDefault[name] && !isCovered(name, run[name], built[name], byDefault[name]) {
			lost = append(lost, name)
		}
	}
	return lost
}

// isCovered reports whether a build has a value of the invocation, or one that the user has put in its place. Repeated flags, such as
// --copt, add to a list and replace nothing. --platforms is a list that the last flag replaces.
func isCovered(name, run, built, byDefault string) bool {
	if built == byDefault {
		return false
	}
	elements, isList := strings.CutPrefix(run, "[")
	return !isList || name == "--platforms" || strings.Contains(built, strings.TrimSuffix(elements, "]"))
}
