package cli

import (
	"context"
	"fmt"
	"path"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/lock/affected"
	"rules_tf_mirror/tools/internal/lock/locktarget"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets"
)

// changedJSON is the output of `lock --changed --json`.
type changedJSON struct {
	Schema      int                  `json:"schema"`
	Deleted     []string             `json:"deleted"`
	Directories []affected.Directory `json:"directories"`
	Warnings    []string             `json:"warnings"`
}

// changed prints --changed. Standard output has only the directories, so that a script can loop over them.
func (env *environment) changed(ctx context.Context, flags lockFlags, o locktarget.LockOptions) error {
	defer debug.SetGCPercent(debug.SetGCPercent(300)) // as in locktarget.Sync
	ignore := xslices.Map(flags.ignore, func(pattern string) string { return path.Clean(strings.TrimLeft(pattern, "/")) })
	if i := slices.IndexFunc(ignore, func(pattern string) bool { return pattern == "." || !doublestar.ValidatePattern(pattern) }); i >= 0 {
		return usagef("--ignore=%s: expected a pattern that starts at the top of the workspace, such as services/**", flags.ignore[i])
	}
	result, err := locktarget.ReadChanged(ctx, targets.Seam{}, o, ignore, flags.survey)
	if err != nil {
		return failRun(err)
	}
	if !flags.survey { // tfdeploy has its own words for this
		for _, dir := range result.Deleted {
			result.Warnings = append(result.Warnings, dir+" is no longer deployed, so no plan destroys its resources. "+
				"Unless it has moved, restore it, and destroy them first")
		}
	}
	if !flags.quiet {
		env.warn(result.Warnings) // also with --json, whose reader is a script that would drop them
	}
	if len(result.Unread) > 0 && !flags.quiet {
		examples, more := printable.Examples(result.Unread)
		if more > 0 {
			examples = append(examples, fmt.Sprintf("and %d more", more))
		}
		env.say("no directory is known to read these changed files: %s", strings.Join(examples, ", "))
	}
	if flags.survey {
		return fact.Write(env.stdout, result.Survey())
	}
	if flags.json {
		deleted := append([]string{}, result.Deleted...)
		return fact.Write(env.stdout, changedJSON{fact.Schema, deleted, result.Directories, fact.Warnings(result.Warnings)})
	}
	var names []string
	for _, d := range result.Directories {
		if names = append(names, d.Directory); !flags.quiet {
			env.say("%s: %s", d.Directory, d.Reason)
		}
	}
	if !flags.quiet {
		env.say("%d of %d deployed directories to plan", len(names), result.Deployed)
	}
	return writeLines(env.stdout, names)
}
