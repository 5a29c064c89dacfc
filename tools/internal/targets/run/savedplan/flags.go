package savedplan

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Flags are the planning flags of a command, including those of TF_CLI_ARGS*.
type Flags []Flag

// Flag is a flag without its value.
type Flag struct{ Name, Digest string }

var valueFlags = []string{"var", "var-file"}

// FlagsOf returns the planning flags of a command line. Paths in the checkout are the same on every machine.
func FlagsOf(line tfcli.CommandLine, checkout string) (flags Flags) {
	for _, f := range line.Only(tfcli.PlanningFlags...) {
		flags = append(flags, Flag{Name: f.Name, Digest: digest.Of(strings.TrimPrefix(f.Value, checkout))})
	}
	return flags
}

// Except returns the flags that others lack.
func (f Flags) Except(others Flags) Flags {
	return slices.DeleteFunc(slices.Clone(f), func(flag Flag) bool { return slices.Contains(others, flag) })
}

func (f Flags) has(names ...string) bool {
	return slices.ContainsFunc(f, func(flag Flag) bool { return slices.Contains(names, flag.Name) })
}

// IsPartial reports whether the flags keep some changes of the configuration out of a plan.
func (f Flags) IsPartial() bool {
	turnedOff := Flags{{Name: "refresh-only", Digest: digest.Of("false")}}
	return f.has(tfcli.TargetingFlags...) || f.Except(turnedOff).has("refresh-only")
}

// Narrows reports whether an apply with the flags is to leave out what a plan has. Beside a plan file, terraform ignores them.
func (f Flags) Narrows(planned Flags) bool {
	hasFewerTargets := f.has("target", "target-file") && planned.Except(f).has("target", "target-file")
	return hasFewerTargets || f.Except(planned).IsPartial()
}

// Restrain reports whether planning without the flags could change what planning with them leaves alone. Such flags are
// recorded even if there is no plan to apply.
func (f Flags) Restrain() bool {
	return f.has(valueFlags...) || f.has("destroy", "refresh-only") || f.IsPartial()
}

// Names returns the distinct names with their hyphen, sorted.
func (f Flags) Names() (names []string) {
	names = xslices.Map(f, func(flag Flag) string { return "-" + flag.Name })
	slices.Sort(names)
	return slices.Compact(names)
}

func (f Flags) String() string { return strings.Join(f.Names(), ", ") }
