package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/lock"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/workspace/syncer"
)

// people returns where text for people goes. Standard output has nothing but the object with --json.
func (env *environment) people(flags lockFlags) io.Writer {
	if flags.json {
		return env.stderr
	}
	return env.stdout
}

// printLock writes what was found, and returns the command's error: every message, and the exit code of the worst.
func (env *environment) printLock(flags lockFlags, report *lock.Report, tool provider.Tool) error {
	var messages []string
	code := 0
	for _, change := range report.Changes {
		if flags.forbidDowngrade && change.Cause == pin.ByDowngrade {
			messages = append(messages, downgradeMessage(change, report.Changes, flags, tool))
			code = codeDifference
		}
	}
	for _, row := range report.Rows {
		if row.Error != nil {
			messages, code = append(messages, row.Error.Message), worse(code, codeOf(row.Error.Kind))
		}
	}
	if len(report.Problems) > 0 {
		messages, code = append(messages, report.Problems...), worse(code, codeInput)
	}
	if len(messages) > 0 && len(report.Exclusions) > 0 {
		messages = append(messages, exclusionAdvice(report.Exclusions))
	}
	if len(report.Differences) > 0 {
		code = worse(code, codeDifference)
	}
	var err error
	if flags.json {
		if env.legacyJSON {
			useLegacyStatuses(report.Rows)
		}
		err = report.WriteJSON(env.stdout)
	} else if !flags.quiet {
		env.warn(report.Warnings)
	}
	if err == nil {
		err = report.WriteDifferences(env.people(flags), "bazel run "+flags.target)
	}
	if err == nil && !flags.quiet && !flags.json {
		err = env.summarize(flags, report, tool, code)
	}
	switch {
	case err != nil:
		return usagef("cannot write to standard output: %w", err)
	case code == 0:
		return nil
	case len(messages) == 0:
		return fail(code, nil)
	}
	return fail(code, errors.New(strings.Join(messages, "\n")))
}

// exclusionAdvice offers the directives that leave out the directories with errors.
func exclusionAdvice(lines []string) string {
	return "Run this again when the cause is repaired. To leave the affected directories out instead, add to the top-level BUILD file:\n    " +
		strings.Join(lines, "\n    ")
}

// summarize says in a few lines what a run has done.
func (env *environment) summarize(flags lockFlags, report *lock.Report, tool provider.Tool, code int) error {
	var lines []string
	for _, u := range report.Upgrades {
		isSame := func(c pin.Change) bool { return c.Source == u.Source && c.Old == u.Old && c.New == u.New }
		if !slices.ContainsFunc(report.Changes, isSame) {
			lines = append(lines, fmt.Sprintf("%s: %s → %s", u.Entry, u.Old, u.New))
		}
	}
	for _, change := range report.Changes {
		lines = append(lines, change.Line(tool))
	}
	for _, path := range report.Written {
		lines = append(lines, "wrote "+path)
	}
	unchanged := len(report.Rows) - report.Asked
	switch {
	case code != 0 || len(report.Written) > 0:
	case flags.deprecated.offline:
		lines = append(lines, "The recorded provider facts are consistent. No signature was verified.")
	case flags.base != "":
		lines = append(lines, fmt.Sprintf("MODULE.bazel.lock is up to date. Versions verified: %d. Unchanged since %s: %d.",
			report.Asked, flags.base, unchanged))
	case flags.check != "":
		lines = append(lines, fmt.Sprintf("MODULE.bazel.lock is up to date. Versions verified: %d.", report.Asked))
	default:
		lines = append(lines, fmt.Sprintf("Versions verified: %d.", report.Asked))
	}
	if flags.check == "" {
		lines = slices.Concat(lines, describeKept(report.Kept, tool), report.Notes)
		if err := report.WriteTable(env.stdout); err != nil {
			return err
		}
	}
	for _, line := range lines {
		if _, err := fmt.Fprintln(env.stdout, printable.Line(line)); err != nil {
			return err
		}
	}
	return nil
}

// describeKept returns a line for each version that is kept for a state.
func describeKept(kept []pin.Kept, tool provider.Tool) (lines []string) {
	dirs := map[string][]string{}
	for _, k := range kept {
		dirs[k.Entry(tool)] = append(dirs[k.Entry(tool)], k.Dir)
	}
	for _, entry := range slices.Sorted(maps.Keys(dirs)) {
		lines = append(lines, describeRetained(entry, dirs[entry]))
	}
	return lines
}

// upgradeCommand returns a command of the lock target for a shell.
func upgradeCommand(target string, upgrades, roots []string) string {
	words := []string{"bazel", "run", target, "--"}
	for _, upgrade := range upgrades {
		if upgrade == "all" {
			words = append(words, "--upgrade")
		} else {
			words = append(words, "--upgrade="+upgrade)
		}
	}
	for _, root := range roots {
		words = append(words, "--root="+root)
	}
	for i, word := range words {
		if strings.ContainsAny(word, " !\"#$&'()*;<>?[\\]^`{|}~") {
			words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(words, " ")
}

// sharedAdvice repeats a command with the roots that its patterns have left out.
func sharedAdvice(shared *pin.SharedError, flags lockFlags, patterns []string) string {
	remedy := "declare each directly in a BUILD file, and run sync"
	for _, group := range shared.Groups {
		patterns = slices.Concat(patterns, group.Unselected)
		if group.LockFile != "" {
			remedy = "stop committing .terraform.lock.hcl, and do not set lock_files"
		}
	}
	return fmt.Sprintf("To upgrade them together, run:\n    %s\n"+
		"To upgrade roots separately, %s. See docs/guides/upgrades.md of rules_tf_mirror",
		upgradeCommand(flags.target, flags.upgrade, patterns), remedy)
}

// downgradeMessage names all roots with the same downgrade in its command, since they may share a lock file.
func downgradeMessage(c pin.Change, all []pin.Change, flags lockFlags, tool provider.Tool) string {
	source := pin.Short(c.Source, tool)
	var roots []string
	if c.Root != pin.EntryRoot && flags.gather != "" {
		for _, other := range all {
			isSame := other.Source == c.Source && other.Old == c.Old && other.Cause == c.Cause
			if isSame && other.Root != pin.EntryRoot {
				roots = append(roots, other.Root)
			}
		}
	}
	command := upgradeCommand(flags.target, []string{source + ":" + c.Old}, roots)
	return fmt.Sprintf("%s: %s is downgraded from %s to %s, and no constraint forces that. "+
		"If it is intended, exclude %[3]s in the constraint. Otherwise run:\n    %[5]s", c.Root, source, c.Old, c.New, command)
}

// outdated prints every version that could be listed, and fails for the others.
func (env *environment) outdated(ctx context.Context, flags lockFlags, o syncer.LockOptions, shown *progress) error {
	report, err := syncer.Outdated(ctx, o)
	shown.end()
	if err != nil {
		return failRun(err)
	}
	if flags.json {
		err = fact.Write(env.stdout, report)
	} else {
		env.warn(report.Warnings)
		err = report.WriteTable(env.stdout, o.Lock.Request.Tool)
	}
	if err != nil {
		return usagef("cannot write to standard output: %w", err)
	}
	var messages []string
	code := 0
	for _, row := range report.Versions {
		if row.Error != nil {
			messages = append(messages, row.Error.Message)
			code = worse(code, codeOf(row.Error.Kind))
		}
	}
	if code == 0 {
		return nil
	}
	return fail(code, errors.New(strings.Join(slices.Compact(messages), "\n")))
}
