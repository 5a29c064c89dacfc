package wrapper

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/serve/unpacked"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// harmlessFlags has the commands that start no provider, with the flags that leave it so and name no other state or configuration.
var harmlessFlags = map[string][]string{
	"init": {
		"backend", "backend-config", "compact-warnings", "get", "input", "lock", "lock-timeout", "lockfile", "no-color", "plugin-dir",
		"reconfigure", "upgrade", "var", "var-file",
	},
	"output":           {"json", "no-color", "raw", "show-sensitive", "var", "var-file"},
	"providers":        {"no-color", "var", "var-file"},
	"workspace list":   {"no-color", "var", "var-file"},
	"workspace new":    {"lock", "lock-timeout", "no-color", "var", "var-file"},
	"workspace select": {"no-color", "or-create", "var", "var-file"},
}

func (c command) checkFlags() error {
	if unknown := c.line.Without(harmlessFlags[c.line.Command]...).Flags; len(unknown) > 0 {
		return fmt.Errorf("-%s is set", unknown[0].Name)
	}
	return nil
}

// mayHide returns the configuration if a command of harmlessFlags may run with hidden providers.
func (c command) mayHide() (*config.Configuration, error) {
	if err := c.checkFlags(); err != nil {
		return nil, err
	}
	if c.environ.Get(tfcli.ReattachVariable) != "" {
		return nil, fmt.Errorf("%s is set", tfcli.ReattachVariable)
	}
	cfg, err := c.readConfig()
	if err != nil {
		return nil, err
	}
	if cfg.Backend == nil {
		return cfg, fastplan.CheckRoot(c.describe(cfg))
	}
	return cfg, fastplan.CheckRoot(c.describe(cfg), c.accessTo(cfg.Backend))
}

// accessTo returns a backend as it is written, with the settings of -backend-config.
func (c command) accessTo(backend *config.Backend) config.StateAccess {
	access := config.StateAccess{Type: backend.Type, Settings: slices.Collect(maps.Keys(backend.Settings))}
	for _, f := range c.line.Only("backend-config") {
		if name, _, isPair := strings.Cut(f.Value, "="); isPair {
			access.Settings = append(access.Settings, strings.TrimSpace(name))
			continue
		}
		values := config.ReadValues(fsutil.Absolute(c.dir, f.Value))
		access.Settings = slices.AppendSeq(access.Settings, maps.Keys(values))
		access.HasUnknownSettings = access.HasUnknownSettings || values == nil
	}
	return access
}

// hiding returns the command for a tool that neither looks for these packages nor hashes them, and cannot start them.
func (c command) hiding(packages []unpacked.Package) command {
	var hidden []provider.Address
	for _, p := range packages {
		hidden = append(hidden, p.Source)
	}
	if len(hidden) > 0 {
		c.environ = c.environ.With(tfcli.ReattachVariable, tfcli.WithPlaceholders("", hidden))
	}
	return c
}

// runHiding runs a command that starts no provider, such as output. The tool would still hash each one of the lock file.
func (c command) runHiding(ctx context.Context) (int, error) {
	hidden, err := c.checkedLarge(ctx)
	if err != nil {
		return c.stepAside(ctx, err)
	}
	return c.hiding(hidden).stepAside(ctx, nil)
}

// checkedLarge returns the large packages that are installed, if all of them pass the tool's checks.
func (c command) checkedLarge(ctx context.Context) (large []unpacked.Package, err error) {
	dir, err := c.readInstalled()
	if err != nil {
		return nil, err
	}
	cfg, err := c.mayHide()
	if err != nil {
		return nil, err
	}
	for _, p := range dir.linked {
		if !c.isLarge(p) {
			continue
		}
		if err := checkEntry(ctx, dir.lock, cfg, p); err != nil {
			return nil, err
		}
		large = append(large, p)
	}
	return large, nil
}
