package changed

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// findShrunkPackages notes the changes that leave no trace in today's graph.
func (c *Change) findShrunkPackages() {
	for _, file := range c.Changed {
		if c.Status(file) == git.Added && fsutil.IsBuildFile(file) {
			c.shrunk[c.PackageOf(path.Dir(file))] = file
		} else if !changeset.IsFile(file) { // deleted, or a submodule or a link that may have lost files
			c.shrunk[c.PackageOf(file)] = file
		}
	}
	for _, link := range c.Links {
		if !changeset.IsFile(link) {
			if file := c.Within(link); file != "" {
				c.shrunk[c.PackageOf(link)] = file
			}
		}
	}
}

// definition returns a changed file among a package's BUILD file and what that loads.
func (c *Change) definition(dir string) string {
	file, known := c.definitions[dir]
	if !known {
		file = c.Within(c.Loaded(changeset.BuildFiles(dir)...)...)
		c.definitions[dir] = file
	}
	return file
}

// Deleted returns the roots that the revision had and the workspace lacks. With an error the list may be incomplete.
func (c *Change) Deleted(ctx context.Context, bazel *graph.Bazel, g *graph.Graph) ([]string, error) {
	former, computed := c.formerRoots(ctx)
	base, errBase := c.baseGraph(ctx, *bazel, computed)
	former = slices.DeleteFunc(append(former, base.Roots...), func(label string) bool { return slices.Contains(g.Roots, label) })
	remaining := map[string]bool{} // packages, which the graph's patterns may not cover
	for _, label := range former {
		if changeset.IsPackage(c.Path(graph.Package(label))) {
			remaining[allTargets(label)] = true
		}
	}
	if len(remaining) > 0 {
		current, err := bazel.Roots(ctx, slices.Sorted(maps.Keys(remaining)))
		if err != nil {
			return nil, err
		}
		former = slices.DeleteFunc(former, func(label string) bool { return slices.Contains(current, label) })
	}
	slices.Sort(former)
	return slices.Compact(former), errors.Join(c.Unread(), errBase)
}

// formerRoots reads the affected BUILD files as the revision had them. It returns the roots with literal names, and
// patterns for the packages whose roots only Bazel can tell.
func (c *Change) formerRoots(ctx context.Context) (roots, computed []string) {
	texts, loads := map[string]string{}, map[string][]string{}
	read := func(file string) string {
		if _, known := texts[file]; !known {
			texts[file] = c.OldText(ctx, file)
		}
		return texts[file]
	}
	mentionsRoots := func(file string) bool { return strings.Contains(read(file), graph.RootKind) }
	files := slices.DeleteFunc(slices.Concat(c.Tracked, c.Changed), func(file string) bool { return !fsutil.IsBuildFile(file) })
	slices.Sort(files)
	for _, file := range changeset.Below(slices.Compact(files), c.Workspace) {
		dir := path.Dir(file)
		if c.definition(dir) == "" && c.shrunk[dir] == "" {
			continue
		}
		pkg := fsutil.Relative(c.Workspace, dir)
		literal := 0
		for _, rule := range changeset.ParseStarlark(file, read(file)).Rules(graph.RootKind) {
			if name := rule.ExplicitName(); name != "" {
				roots, literal = append(roots, bazellabel.Of(pkg, name)), literal+1
			}
		}
		const inLoad = 1
		mentions := strings.Count(read(file), graph.RootKind)
		if mentions > 0 && (literal == 0 || mentions > literal+inLoad) ||
			slices.ContainsFunc(c.WithLoads([]string{file}, read, loads)[1:], mentionsRoots) {
			computed = append(computed, bazellabel.Of(pkg, "*"))
		}
	}
	return roots, computed
}

// queryBase returns the rules that patterns match in a temporary copy of the revision.
func (c *Change) queryBase(ctx context.Context, bazel graph.Bazel, patterns []string) (g *graph.Graph, err error) {
	dir, err := os.MkdirTemp("", "tf-base-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, removeReadOnly(dir)) }()
	if err := c.Diff.Base.Export(ctx, dir); err != nil {
		return nil, err
	}
	bazel.Workspace = filepath.Join(dir, "tree", fsutil.Relative(c.Top, c.Workspace))
	// With --batch, `ps` would show every variable of the environment. After a signal there is no time for a shutdown, but a server stops
	// when its output base is deleted. The idle time is for a kill, which deletes nothing.
	bazel.Startup = []string{"--output_base=" + filepath.Join(dir, "output"), "--max_idle_secs=5"}
	defer shutDown(ctx, bazel)
	return bazel.Rules(ctx, patterns)
}

// shutDown stops a temporary server. In a container without an init process, the stopped server stays a zombie, for which Bazel's client
// would wait more than a minute.
func shutDown(ctx context.Context, bazel graph.Bazel) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	_ = bazel.Command(ctx, "shutdown").Run()
}

func removeReadOnly(dir string) error {
	err := filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			err = os.Chmod(name, 0o700)
		}
		return err
	})
	return errors.Join(err, os.RemoveAll(dir))
}
