package wrapper

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/format/toolversion"
	"rules_tf_mirror/tools/internal/serve/locate"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// FetchProgram makes sure that one of Programs is at its Path. Call it on the result of In, so that a stale shell starts no Bazel.
func (s Settings) FetchProgram(ctx context.Context, p stage.Program, log io.Writer) error {
	switch {
	case p.Missing != "":
		return errors.New(p.Missing)
	case s.Fetcher() == nil:
		return nil
	}
	return s.Fetcher().FurtherProgram(ctx, p, log)
}

// otherVersions is empty under //tf:version and tf.local.
func (s Settings) otherVersions() []stage.Program {
	return slices.DeleteFunc(slices.Clone(s.Programs), func(p stage.Program) bool { return p.Name != string(s.Tool) })
}

// withVersionForAnyCommand is withVersion for a command that the wrapper does not otherwise locate, such as fmt and -version.
func withVersionForAnyCommand(ctx context.Context, c command) (command, error) {
	if len(c.otherVersions()) == 0 || !c.findDir() {
		return c, nil
	}
	place := c.Locate(c.dir, callerDir(c.environ))
	c.Settings, _ = c.In(place.Checkout, func(string) bool { return false }) // only a fetch stops in a stale shell
	return withVersion(ctx, c, place, nil)
}

// writesState reports whether a command can write a state, which a newer version may upgrade for good.
func writesState(line tfcli.CommandLine) bool {
	switch line.Command {
	case "apply", "destroy", "import", "init", "refresh", "taint", "untaint",
		"state mv", "state push", "state replace-provider", "state rm", "workspace new":
		return true
	}
	return line.Command == "workspace select" && line.Enabled("or-create")
}

// withVersion gives a command the version of the tool that its directory selects. Without other versions, it reads no file, unless a
// stale shell is about to write a state: the present lock may have the version that this shell lacks.
func withVersion(ctx context.Context, c command, place locate.Place, stale error) (command, error) {
	others, isStaleWrite := c.otherVersions(), stale != nil && writesState(c.line)
	if len(others) == 0 && !isStaleWrite || c.Version == "" || place.Name == "" {
		return c, nil
	}
	versions := []string{c.Version}
	for _, p := range others {
		if p.Version != "" {
			versions = append(versions, p.Version)
		}
	}
	needs := readNeeds(c, place)
	selected := needs.Select(versions)
	isAnnounced := slices.Contains([]string{"init", "plan", "apply", "destroy"}, c.line.Command)
	if !selected.Fits {
		cause, advice := needs.Misfit(selected.Version)
		if isStaleWrite {
			return c, fmt.Errorf("%s excludes %s %s, and %w", cause, c.Tool, selected.Version, stale)
		}
		if i := slices.IndexFunc(others, func(p stage.Program) bool { return p.Version == "" && needs.MayAllow(p.Constraint) }); i >= 0 {
			return c, fmt.Errorf("%s excludes %s %s, and one of other_versions is unavailable: %s",
				cause, c.Tool, selected.Version, others[i].Missing)
		}
		if isAnnounced || writesState(c.line) {
			c.warn("%s excludes %s %s, which runs because no locked version fits.\n%s", cause, c.Tool, selected.Version, advice)
		}
	}
	if selected.Version == c.Version {
		return c, nil
	}
	p := others[slices.IndexFunc(others, func(p stage.Program) bool { return p.Version == selected.Version })]
	if err := c.FetchProgram(ctx, p, c.terminal.Stderr); err != nil {
		return c, fmt.Errorf("%s selects %s %s: %w", selected.File, c.Tool, p.Version, err)
	}
	if isAnnounced && !c.Quiet {
		c.say("%s selects %s %s", selected.File, c.Tool, p.Version)
	}
	c.Program = p.Path
	c.Store = c.Store.WithoutTool()
	return c, nil
}

// readNeeds ignores the command's variables and the installed modules, so that the result is that of locking.
func readNeeds(c command, place locate.Place) toolversion.Needs {
	dirs := []string{place.Dir}
	if place.Copy == "" { // a copy has the files of the unit and of its source
		dirs = withUnitSource(place)
	}
	var jobs []config.Job
	for _, dir := range dirs {
		o := config.Options{Tool: c.Tool, Base: place.Checkout, Tests: true, Install: config.InstallNothing}
		jobs = append(jobs, config.Job{Dir: dir, Options: o})
	}
	var all config.Directory
	for _, d := range config.ReadAll(jobs) { // the tool reports an invalid file
		all.ToolRequirements = append(all.ToolRequirements, d.ToolRequirements...)
	}
	return toolversion.NewReader(place.Checkout, c.Tool).Needs(place.Name, &all, ".")
}

// withUnitSource returns a directory, and its local source if it is a unit. Where Terragrunt reads a unit's outputs stands for that unit.
func withUnitSource(place locate.Place) []string {
	dir := place.Dir
	if downloads := filepath.Dir(dir); place.IsNumbered() && filepath.Base(downloads) == locate.CacheDir {
		dir = filepath.Dir(downloads)
	}
	if unit, err := terragrunt.NewEvaluator(place.Checkout, nil).Unit(dir); err == nil {
		if source, isLocal := unit.LocalSource(); isLocal {
			return []string{dir, fsutil.RealPath(source)}
		}
	}
	return []string{dir}
}
