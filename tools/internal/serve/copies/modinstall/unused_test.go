package modinstall_test

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/checkout/selection"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// A Bazel test or action, and an outdated shell, cannot tell which versions are in use. For them, the unused versions fit too.
func TestOnlyVersionsInUseFitADirectoryWithoutABlock(t *testing.T) {
	t.Parallel()
	const widget, old, rolledBack = "registry.terraform.io/acme/widget", "1.0.0", "1.1.0"
	for name, c := range map[string]struct {
		inUse         []string
		present, want string // want is empty for a refusal
	}{
		"one is in use":                {inUse: []string{old}, want: old},
		"the directory has the other":  {inUse: []string{old}, present: rolledBack, want: old},
		"both are in use":              {inUse: []string{old, rolledBack}},
		"the directory has one of two": {inUse: []string{old, rolledBack}, present: rolledBack, want: rolledBack},
	} {
		place := locate.Place{Dir: t.TempDir(), Checkout: t.TempDir(), IsOutside: true}
		l := modinstall.For(place, stage.Mirror{MirrorJSON: "providers.json"}, provider.Terraform, nil)
		l.Records.NextLock = func(string) (f records.Forecast, _ error) {
			for _, version := range c.inUse {
				f.InUse = append(f.InUse, recordstest.Provider(widget, version))
			}
			return f, nil
		}
		f, err := l.ExpectProvider(selection.Factors{
			Required: pin.Requirement{Kind: pin.Provider, Source: widget}, Mirrored: []string{old, rolledBack}, Present: c.present,
		})
		got := selection.Select(f)
		if errors.Is(err, records.ErrUnrecorded) != (c.want == "") || c.want != "" && (got.Version != c.want || f.IsGuess(got)) {
			t.Errorf("%s: got %+v and %v, want %q", name, got, err, c.want)
		}
	}
}

func TestUnusedVersionServesADirectoryWhoseFirstLockWouldKeepIt(t *testing.T) {
	t.Parallel()
	const widget, unused, upgraded = "registry.terraform.io/acme/widget", "1.0.0", "1.1.0"
	top := t.TempDir()
	place := locate.Place{Dir: filepath.Join(top, "new"), Checkout: top, Name: "new"}
	l := modinstall.For(place, stage.Mirror{MirrorJSON: "providers.json"}, provider.Terraform, nil)
	l.Records.NextLock = func(string) (records.Forecast, error) {
		return records.Forecast{
			IsCovered: true,
			Record:    &tfversions.Record{Blocks: tfversions.Blocks{recordstest.Provider(widget, unused)}},
			InUse:     tfversions.Blocks{recordstest.Provider(widget, upgraded)},
		}, nil
	}
	f, err := l.ExpectProvider(selection.Factors{
		Required: pin.Requirement{Kind: pin.Provider, Source: widget}, Mirrored: []string{unused, upgraded}, Present: unused,
	})
	if got := selection.Select(f); err != nil || got.Version != unused || !slices.Contains(f.Mirrored, unused) {
		t.Errorf("got %+v among %v, and %v, want %s", got, f.Mirrored, err, unused)
	}
}
