package wrapper

import (
	"context"
	"fmt"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/locate"
)

// WithDetails returns settings that say which directory wants which version. Selecting any version needs them; see package outline.
func (s Settings) WithDetails() (_ Settings, err error) {
	if s.Mirror, s.Shell, err = s.Details.AddTo(s.Mirror, s.Shell); err != nil {
		return s, fmt.Errorf("cannot read the locked versions of the directories: %w.\n%s", err, s.HowToRenew())
	}
	s.Details = ""
	return s, nil
}

// settingsFor omits the details for a command such as output, which selects no version unless one is gone; see prepareForBackend.
// A copy of Terragrunt's is checked against its unit's locked source.
func settingsFor(c command, place locate.Place) (Settings, error) {
	if c.line.Use() == tfcli.UsesBackend && place.Copy == "" {
		return c.Settings, nil
	}
	return c.WithDetails()
}

// withDetails makes up for what settingsFor has omitted.
func withDetails(ctx context.Context, c command, dir directory) (_ command, _ directory, err error) {
	if c.Settings, err = c.WithDetails(); err != nil {
		return c, dir, err
	}
	return c, readDirectory(ctx, c, dir.Place, dir.locked.With(c.Mirror)), nil
}
