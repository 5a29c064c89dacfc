package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"runtime/debug"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/locktarget"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/mirror/sbom"
	"rules_tf_mirror/tools/internal/mirror/table"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/targets"
)

// treeJSON is the output of `lock --tree --json`.
type treeJSON struct {
	Schema   int               `json:"schema"`
	Roots    []resolution.Tree `json:"roots"`
	Warnings []string          `json:"warnings"`
}

// tableJSON is the output of `lock --table --json`.
type tableJSON struct {
	Schema int `json:"schema"`
	table.Table
	Warnings []string `json:"warnings"`
}

// whyJSON is the output of `lock --why --json`.
type whyJSON struct {
	Schema   int                 `json:"schema"`
	Versions []*resolution.Usage `json:"versions"`
	Warnings []string            `json:"warnings"`
}

// view prints --tree, --table, --why or --sbom. If it omits a selected directory, it shows the others and fails.
func (env *environment) view(ctx context.Context, flags lockFlags, o locktarget.LockOptions) error {
	defer debug.SetGCPercent(debug.SetGCPercent(300)) // as in locktarget.Sync
	view, err := locktarget.ReadView(ctx, targets.Seam{}, o)
	if err != nil {
		return failView(err, flags.target)
	}
	if !flags.json && !flags.quiet {
		env.warn(view.Warnings)
	}
	if view.Omitted == nil {
		return env.printView(flags, view, o.Verify.Request.Tool)
	}
	if !flags.sbom { // that document travels without the exit code
		_ = env.printView(flags, view, o.Verify.Request.Tool) // what --why does not find may be in an omitted directory
	}
	if view.Unavailable != nil {
		return fail(codeOf(fact.KindOf(view.Unavailable)), view.Unavailable)
	}
	return failView(view.Omitted, flags.target)
}

func failView(err error, target string) error {
	if errors.Is(err, locktarget.ErrOutOfDate) {
		return fail(codeDifference, fmt.Errorf("%w\nRun `%s` first", err, hub.LockCommandOf(target)))
	}
	return failRun(err)
}

func (env *environment) printView(flags lockFlags, view *locktarget.View, tool provider.Tool) error {
	switch {
	case flags.sbom && view.Facts == nil:
		return usagef("--sbom needs checksums that this Bazel does not record. Upgrade to Bazel 8.6 or later")
	case flags.sbom && view.IsIncomplete && len(flags.roots) == 0:
		return usagef("--sbom would omit the directories that are absent or unreadable. Use a full checkout, or select some with --root")
	case flags.sbom:
		return sbom.Write(env.stdout, view.Trees, view.Facts)
	case flags.table:
		t := table.New(view.Trees, view.Columns, tool, view.DefaultTool)
		if flags.json {
			return fact.Write(env.stdout, tableJSON{fact.Schema, t, fact.Warnings(view.Warnings)})
		}
		return writeLines(env.stdout, t.Lines(tool))
	case flags.tree && flags.json:
		return fact.Write(env.stdout, treeJSON{fact.Schema, view.Trees, fact.Warnings(view.Warnings)})
	case flags.tree:
		var lines []string
		for _, t := range view.Trees {
			lines = append(append(lines, t.Root), describeNodes(t.Uses, "", tool)...)
		}
		return writeLines(env.stdout, lines)
	}
	usages, err := findUsages(view.Trees, flags.why, tool)
	if err != nil {
		return usagef("--why=%s: %w", module.Shown(flags.why), err)
	}
	if flags.json {
		return fact.Write(env.stdout, whyJSON{fact.Schema, usages, fact.Warnings(view.Warnings)})
	}
	return writeLines(env.stdout, describeUsages(usages, tool))
}

// sourcesNamed matches a source as --upgrade takes it. The type of a provider stands for all namespaces, and a repository without a ref
// for all its refs.
func sourcesNamed(name string, tool provider.Tool) func(source string) bool {
	asModule, _ := module.ParseSource(name, tool)
	return func(source string) bool {
		repository, _, _ := strings.Cut(source, "?")
		names := []string{source, pin.Short(source, tool)}
		if isProvider := strings.Count(source, "/") == 2; isProvider {
			names = append(names, path.Base(source))
		}
		return slices.Contains(names, strings.ToLower(name)) || asModule.Package == source || asModule.Package == repository
	}
}

// findUsages returns those of a source, or else of the only module with a name, such as terraform-aws-modules/vpc/aws for "vpc".
func findUsages(trees []resolution.Tree, name string, tool provider.Tool) ([]*resolution.Usage, error) {
	if usages := resolution.Why(trees, sourcesNamed(name, tool)); len(usages) > 0 {
		return usages, nil
	}
	flags := map[string]bool{}
	usages := resolution.Why(trees, func(source string) bool {
		s, err := module.ParseSource(source, tool)
		isNamed := err == nil && s.HasName(name)
		if isNamed {
			flags[shell.Word("--why="+pin.Short(s.Repository(), tool))] = true
		}
		return isNamed
	})
	switch len(flags) {
	case 0:
		return nil, errors.New("no selected directory uses such a provider, module or tool. " +
			"Write the source without a version, as --tree lists it")
	case 1:
		return usages, nil
	}
	return nil, errors.New("several modules have that name. Pass one of these:\n    " +
		strings.Join(slices.Sorted(maps.Keys(flags)), "\n    "))
}

// describeNodes draws a level of a tree. A provider that a module requires in several places stands once.
func describeNodes(nodes []*resolution.Node, indent string, tool provider.Tool) (lines []string) {
	nodes = slices.CompactFunc(slices.Clone(nodes), func(a, b *resolution.Node) bool {
		return a.Kind == pin.Provider && a.Source == b.Source && a.Version == b.Version
	})
	for i, n := range nodes {
		branch, below := "├── ", "│   "
		if i == len(nodes)-1 {
			branch, below = "└── ", "    "
		}
		text := nameWithVersion(module.Source{Package: n.Source, Subdir: n.Directory}.String(), n.Version, tool)
		if n.Call != "" {
			text = strings.TrimSuffix(n.Call+": "+text, ": ")
		}
		if n.Kind == resolution.LocalModule && n.Call == "" {
			text = "source: " + text
		}
		if n.SameAs != "" {
			text += " (see " + n.SameAs + ")"
		}
		if n.Rule == resolution.ForState {
			text += " (kept for the state)"
		}
		if n.Rule == resolution.NotLocked {
			text += " (not locked)"
		}
		lines = append(append(lines, indent+branch+text), describeNodes(n.Uses, indent+below, tool)...)
	}
	return lines
}

func describeUsages(usages []*resolution.Usage, tool provider.Tool) (lines []string) {
	for _, u := range usages {
		if lines = append(lines, nameWithVersion(u.Source, u.Version, tool)); u.Version == "" {
			lines[len(lines)-1] += " (not locked)"
		}
		lines = append(lines, describeUsers(u)...)
		for _, root := range u.KeptFor {
			lines = append(lines, "  kept for the state of "+root)
		}
		for _, r := range u.RequiredBy {
			text := "  " + strings.TrimSuffix(fmt.Sprintf("%s:%d", r.File, r.Line.Line), ":0")
			if r.Module != "" {
				text += " leads to " + nameWithVersion(r.Module, r.ModuleVersion, tool) + ", which"
			}
			if !fact.IsRegistryModule(u.Source) {
				lines = append(lines, text+" calls it")
			} else if r.Constraint != "" {
				lines = append(lines, text+" requires "+r.Constraint)
			}
		}
	}
	return lines
}

// describeUsers gives one line to all directories that accept any version, as most local modules do.
func describeUsers(u *resolution.Usage) (lines []string) {
	var unconstrained []string
	for _, root := range u.Roots {
		if fact.IsRegistryModule(u.Source) && !slices.Contains(u.Constraining, root) {
			unconstrained = append(unconstrained, root)
		} else {
			lines = append(lines, "  used by "+root)
		}
	}
	if len(unconstrained) > 0 {
		lines = append(lines, "  used by "+strings.Join(unconstrained, ", ")+" (no constraint)")
	}
	return lines
}

func nameWithVersion(source, version string, tool provider.Tool) string {
	return strings.TrimSpace(module.Shown(pin.Short(source, tool)) + " " + shortVersion(source, version))
}
