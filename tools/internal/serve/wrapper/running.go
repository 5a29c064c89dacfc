package wrapper

import (
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/support/printable"
)

// The shim lets no plan or apply begin with a stale mirror. But a pull may change the lock while Terragrunt runs, and a `run --all apply`
// that stops halfway leaves a deployment incomplete. So the mirror goes on serving each unit for which it has exactly what is locked now.

// staleForUnit decides whether a stale shell may still run the unit at place. It returns nil if the shell's mirror has everything that the
// unit locks now, or if Terragrunt only reads outputs. Otherwise it returns stale, with what has changed for the unit if that is known.
func staleForUnit(c command, place locate.Place, stale error) error {
	reader := records.In(place.Checkout, c.Mirror, c.Tool)
	if place.Name == "" || reader.IsFormer() || c.Shell.FindConflict(place.Checkout) != "" {
		return stale
	}
	now, errLockfile := c.Shell.ReadLockfile(place.Checkout)
	record, errRecord := reader.Of(place.Name)
	if errLockfile != nil || errRecord != nil {
		return stale
	}
	if !c.Shell.HasSameReleases(place.Checkout) {
		return fmt.Errorf("the locked releases of %s have changed, and %w", c.Tool, stale)
	}
	cfg := readConfig(place.Dir, c.options())
	if place.IsNumbered() && len(cfg.Constraints) == 0 { // Terragrunt only reads the outputs of a dependency
		return nil
	}
	blocks := record.Parts().Where(tfversions.Block.IsCurrent)
	var changed []string
	for _, b := range blocks {
		if !reader.Serves(b, now) {
			changed = append(changed, strings.TrimSpace(module.Shown(pin.Short(b.Source, c.Tool))+" "+b.Version))
		}
	}
	if len(changed) > 0 {
		return fmt.Errorf("the locked versions of %s have changed to %s, and %w", place.Name, printable.Few(changed), stale)
	}
	// Without a block, the version depends on the whole lock, as with a hand-written list.
	if slices.ContainsFunc(requiredSources(c, place, cfg), func(source string) bool { return len(blocks.Of(source)) == 0 }) {
		return stale
	}
	return nil
}

// requiredSources returns the sources of a directory's providers and remote modules, and the remote source of its unit, spelled as in
// locked.tfversions.
func requiredSources(c command, place locate.Place, cfg configuration) (sources []string) {
	for a := range cfg.Constraints {
		sources = append(sources, a.String())
	}
	var written []string
	for _, installed := range cfg.Records {
		if installed.Key != "" && !config.IsLocal(installed.Source) {
			written = append(written, installed.Source)
		}
	}
	for _, call := range cfg.MissingRemote {
		written = append(written, call.Source)
	}
	if place.Unit != "" {
		unit, _ := terragrunt.NewEvaluator(place.Checkout, nil).Unit(place.Unit) // one that cannot be read has no locked source
		if source, _, isRemote := unit.RemoteSource(); isRemote {
			written = append(written, source)
		}
	}
	for _, text := range written {
		source, _ := module.ParseSource(text, c.Tool) // no block has the empty source
		sources = append(sources, source.Package)
	}
	return sources
}
