package locktarget

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// MODULE.bazel.lock can disagree with the decisions in mirror_json, "the record", for two reasons. A user has restored an earlier
// MODULE.bazel.lock, and the record is right. Or a branch with a release of format generation 17 or earlier has upgraded, and changed only
// MODULE.bazel.lock. After a squash or a rebase the two cases look the same, so the record stays, and the report offers the upgrade.

// recordDifferences returns a check's findings about the decisions in mirror_json: those that MODULE.bazel.lock contradicts, stray keys,
// and those that are missing or differ from the choice.
func recordDifferences(g gathered, c choice, verified fact.Facts) (differences []verifier.Difference) {
	for _, key := range g.record.inUse.Overruled(g.record.storedFacts) {
		lines := describeOverruled(g, key, g.record.storedFacts.Decision(key))
		overruled := verifier.Difference{File: g.Verify.Lockfile, Name: key, Lines: lines, IsOutdated: true, OffersUpgrade: true}
		differences = append(differences, overruled)
	}
	for _, key := range g.record.stray {
		lines := []string{"- " + g.record.file.Record[key]}
		differences = append(differences, verifier.Difference{File: g.record.path, Name: key, Lines: lines, IsOutdated: true})
	}
	wanted := recordAfter(g, c, verified)
	if c.diff != "" || !g.record.lacks(wanted) { // the diff of the generated lines already explains the changed decisions
		return differences
	}
	for _, key := range slices.Sorted(maps.Keys(wanted)) {
		lines := []string{"+ " + wanted[key]}
		switch stored := g.record.file.Record[key]; stored {
		case wanted[key]:
			continue
		case "":
		default:
			lines = slices.Insert(lines, 0, "- "+stored)
		}
		differences = append(differences, verifier.Difference{File: g.record.path, Name: key, Lines: lines, IsOutdated: true})
	}
	return differences
}

// overruledWarnings returns a warning for each version or commit in MODULE.bazel.lock that is dropped because mirror_json has another. The
// extension has usually dropped it before the run starts, so this looks at the last commit too.
func overruledWarnings(ctx context.Context, g gathered, c choice, verified fact.Facts) (warnings []string) {
	dropped := overruledInHead(ctx, g)
	for _, key := range g.record.inUse.Overruled(g.record.storedFacts) {
		dropped[key] = g.record.storedFacts.Decision(key)
		if g.Verify.Mode != verifier.Write { // recordDifferences has it
			delete(dropped, key)
		}
	}
	if len(dropped) == 0 || g.record.isConflicted { // the sides of a conflict differ by nature, and the merge decides
		return nil
	}
	after := recordAfter(g, c, verified)
	for _, key := range slices.Sorted(maps.Keys(dropped)) {
		if after[key] == g.record.inUse[key] && (len(c.Book) == 0 || !fact.IsCommitKey(key) || g.mirror.file.IsFormer()) { // else blocks decide
			warnings = append(warnings, strings.Join(describeOverruled(g, key, dropped[key]), "\n"))
		}
	}
	return warnings
}

// overruledInHead returns the versions and commits in HEAD's MODULE.bazel.lock that differ from the decisions in HEAD's mirror_json. It
// omits a key whose decision the working tree has changed since.
func overruledInHead(ctx context.Context, g gathered) fact.Decisions {
	overruled := fact.Decisions{}
	if len(g.record.inUse) == 0 {
		return overruled
	}
	facts, _ := g.headFacts() // there may be no commit
	keys := g.record.inUse.Overruled(facts)
	if len(keys) == 0 {
		return overruled
	}
	head, _ := git.At(g.dir, "HEAD") // it has those facts
	head.IsOffline = true
	text, _ := head.Read(ctx, g.record.name) // a missing or invalid file has no record
	file, _ := mirrorjson.Parse(text)
	for _, key := range keys {
		if file.Record[key] == g.record.inUse[key] {
			overruled[key] = facts.Decision(key)
		}
	}
	return overruled
}

// describeOverruled returns the lines which say that MODULE.bazel.lock has the value overruled for key, while mirror_json has another. They
// end with the --upgrade command that selects the overruled value.
func describeOverruled(g gathered, key, overruled string) []string {
	source := pin.Short(fact.ParseKey(key).Source, g.Verify.Request.Tool)
	flag := "--upgrade=" + source
	if parsed, _ := module.ParseSource(source, g.Verify.Request.Tool); !fact.IsCommitKey(key) ||
		parsed.LooksLikeBranch() && !g.input.HandWritten {
		flag += ":" + overruled // a tag has only its present commit
	}
	if len(g.input.Now.Book) > 0 && fact.ParseKey(key).Subject != pin.Tool && (g.mirror.file.IsFormer() || fact.IsCommitKey(key)) {
		return describeOverruling(g, key, overruled, shell.Word(flag), "--root=//DIRECTORY")
	}
	return describeOverruling(g, key, overruled, shell.Word(flag))
}

// describeOverruling formats the lines of describeOverruled, with flags as the arguments of the command.
func describeOverruling(g gathered, key, overruled string, flags ...string) []string {
	source := module.Shown(pin.Short(fact.ParseKey(key).Source, g.Verify.Request.Tool))
	return []string{
		fmt.Sprintf("%s has %s for %s, but %s has %s, which takes precedence.",
			filepath.Base(g.Verify.Lockfile), overruled, source, g.record.name, g.record.inUse[key]),
		"If a branch with an earlier release of rules_tf_mirror has made that change on purpose, keep it with:",
		"    " + hub.LockCommand(flags...),
	}
}
