package tgcache

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/serve/locate"
	"rules_tf_mirror/tools/internal/serve/refill"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Fill gives the units of a command and their dependencies their locked sources. It is silent about a unit that it cannot serve,
// which a filter may leave out. Check reports that unit if it runs.
func (c Cache) Fill(ctx context.Context, command Command) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(runtime.NumCPU())
	for dir, unit := range c.unitsOf(command) {
		s, err := c.sourceOf(unit)
		isPlaceUnknown := command.DownloadDir == "" && unit.DownloadDir.Unknown != ""
		if err != nil || isPlaceUnknown || mayHaveDownloadHook(unit) { // a filled copy would suppress that hook
			continue
		}
		downloads := cmp.Or(command.DownloadDir, unit.DownloadDir.Text, filepath.Join(dir, locate.CacheDir))
		group.Go(func() error {
			wanted := c.copyOf(dir, unit, s, filepath.Join(downloads, locate.Hash(dir), s.urlHash))
			if err := wanted.unlessCurrent(ctx, wanted.fill); err != nil {
				return fmt.Errorf("%s: cannot serve %s: %w", wanted.unit, s, err)
			}
			return nil
		})
	}
	return group.Wait()
}

// fill asks for no init in a copy that has only lost its times, as the artifact of a CI job does.
func (c unitCopy) fill(old stamp, fresh string) error {
	if c.fits(old) {
		if files := refill.Fingerprint(fresh); len(c.rules(fresh, nil).Compare(files).Names()) == 0 {
			return c.vouchFor(files, old.Own)
		}
	}
	return c.refill(old, fresh)
}

// unitsOf returns the units that a command may run or read outputs from, by directory.
func (c Cache) unitsOf(command Command) map[string]terragrunt.Unit {
	evaluator := terragrunt.NewEvaluator(c.Checkout, nil)
	pending := []string{command.WorkingDir}
	if _, err := evaluator.Unit(command.WorkingDir); command.IsForAll || errors.Is(err, fs.ErrNotExist) {
		pending = unitsBelow(command.WorkingDir)
	}
	units := map[string]terragrunt.Unit{}
	for ; len(pending) > 0; pending = pending[1:] {
		dir := pending[0]
		if _, isSeen := units[dir]; isSeen {
			continue
		}
		units[dir], _ = evaluator.Unit(dir) // Terragrunt reports an invalid or missing one
		for _, dependency := range units[dir].Dependencies {
			if config.IsUnitFile(dependency.Text) {
				pending = append(pending, filepath.Dir(dependency.Text))
			} else if dependency.Text != "" {
				pending = append(pending, dependency.Text)
			}
		}
	}
	return units
}

// unitsBelow follows no links, such as those to Bazel's outputs, and leaves out Terragrunt's copies.
func unitsBelow(dir string) (units []string) {
	if fsutil.Exists(filepath.Join(dir, versionFile)) {
		return nil
	}
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if config.IsUnitFile(entry.Name()) {
			units = append(units, dir)
		} else if entry.IsDir() && !slices.Contains([]string{".git", stage.DataFolder, locate.CacheDir}, entry.Name()) {
			units = append(units, unitsBelow(filepath.Join(dir, entry.Name()))...)
		}
	}
	return units
}
