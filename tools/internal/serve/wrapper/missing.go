package wrapper

import (
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/served"
	"rules_tf_mirror/tools/internal/serve/stage"
)

// need is a provider that init has not found.
type need struct {
	source     provider.Address
	constraint provider.Constraint // the locked version, if that counts
	isLocked   bool
	mayUpgrade bool // the mirror has another version that the configuration allows
}

// lacking returns those of some providers that the mirror cannot serve. It reads the files as init has left them, so it sees
// generated ones and downloaded modules. A provider that only the state needs has no constraint.
func (c initCommand) lacking(sources []string) (needs []need) {
	var constraints map[provider.Address]provider.Constraint
	if cfg, err := config.Read(c.dir, c.options()); err == nil {
		constraints = cfg.Constraints
	}
	lock, err := c.readLock()
	if err != nil {
		return nil
	}
	for _, source := range slices.Compact(slices.Sorted(slices.Values(sources))) {
		a, err := provider.ParseAddress(source, c.Tool)
		if err != nil {
			continue
		}
		versions := c.Mirror.Versions(a)
		n := need{source: a, constraint: constraints[a], mayUpgrade: slices.ContainsFunc(versions, constraints[a].Allows)}
		if entry, found := lock.Find(a); found && !c.line.Enabled("upgrade") && n.constraint.Allows(entry.Version) {
			n.constraint, _ = provider.ParseConstraint(entry.Version.String())
			n.isLocked = true
		}
		if !slices.ContainsFunc(versions, n.constraint.Allows) {
			needs = append(needs, n)
		}
	}
	return needs
}

// explainMissing follows the errors of the tool, which list the plugin directories and name no remedy.
func (c initCommand) explainMissing(sources []string) {
	if len(sources) == 0 || !c.line.Has("plugin-dir") {
		return
	}
	var lines, entries []string
	for _, n := range c.lacking(sources) {
		lines = append(lines, c.describeNeed(n))
		if reason := c.refusal(n); reason != "" {
			lines = append(lines, reason)
			continue
		}
		entries = append(entries, fmt.Sprintf("    %q,", strings.TrimSuffix(n.source.Short(c.Tool)+":"+n.constraint.Canonical(), ":")))
	}
	if len(entries) > 0 {
		lines = slices.Concat(lines, c.howToAdd(entries), []string{served.AfterLocking})
	}
	if len(lines) > 0 {
		c.say("%s", strings.Join(lines, "\n"))
	}
}

func (c initCommand) describeNeed(n need) string {
	text := "the mirror lacks " + strings.TrimSpace(n.source.Short(c.Tool)+" "+n.constraint.Canonical())
	switch {
	case n.isLocked && n.mayUpgrade:
		return fmt.Sprintf("%s, which %s selects. To take the mirror's version, run: %s init -upgrade", text, stage.LockFile, c.Tool)
	case n.isLocked:
		return fmt.Sprintf("%s, which %s selects.", text, stage.LockFile)
	}
	return text + "."
}

// refusal says why a provider is unavailable although it has an entry, as without a package for this platform.
func (c initCommand) refusal(n need) string {
	for _, r := range c.Mirror.Refused {
		version, err := provider.ParseVersion(r.Version)
		isAllowed := err != nil || n.constraint.Allows(version) // without a version, none could be selected
		if r.Source == "" || r.Source == n.source.String() && isAllowed {
			return r.Reason
		}
	}
	return ""
}

func (c initCommand) howToAdd(entries []string) []string {
	if c.Mirror.MirrorJSON == "" {
		return slices.Concat([]string{"Add to mirror of tf.download in MODULE.bazel:"}, entries)
	}
	entries[len(entries)-1] = strings.TrimSuffix(entries[len(entries)-1], ",")
	return slices.Concat([]string{
		"To update " + c.Mirror.MirrorJSON + ", run `bazel run //:providers_lock`, or sync if you use it.",
		"That cannot see a state, a generated file or the computed source of a unit. For those, first add this to the list in " +
			c.Mirror.MirrorJSON + ":",
	}, entries)
}
