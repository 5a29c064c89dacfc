package changed

import (
	"cmp"
	"context"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/bazelrc"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

const extensionName = "tf_repositories"

// pins is what has changed in the configuration of the whole workspace.
type pins struct {
	all      string            // a reason that holds for every root
	reasons  map[string]string // by subject
	ownNames []string          // of the main repository
	named    []string          // files and directories that MODULE.bazel refers to
	around   []string          // local repositories that enclose the workspace, and ignore it

	libraries     string   // a reason that holds for the roots that other extensions and repository rules can affect
	libraryFiles  []string // what those read
	modules       []string // the names of the repositories of bazel_dep
	needLibraries bool     // our extension reads a file of theirs
}

// statements are the contents of a file by their subject: a provider, one version of it, a remote module, or anything.
type statements map[string][]string

const anything = ""

func (s statements) add(subject string, value any) {
	s[subject] = append(s[subject], string(fact.Encode(value)))
}

// providerSubject takes a source, with or without a constraint.
func (c *Change) providerSubject(entry string) string {
	dir, name := path.Split(entry)
	name, _, _ = strings.Cut(name, ":")
	if a, err := provider.ParseAddress(strings.TrimSpace(dir+name), c.options.Tool); err == nil {
		return "provider " + a.String()
	}
	return anything
}

func (c *Change) moduleSubject(source string) string {
	if parsed, err := module.ParseSource(source, c.options.Tool); err == nil {
		return "module " + module.WithoutCommit(parsed.Package)
	}
	return anything
}

// onlyVersion returns the one version of a provider that a root can use. It is empty if the mirror decides.
func (c *Change) onlyVersion(root *graph.Rule, a provider.Address, constraint provider.Constraint) string {
	if version, ok := constraint.Exact(); ok {
		return version.String()
	}
	var versions []string
	for _, entry := range root.Attribute("providers").List {
		if subject := c.providerSubject(entry); subject == c.providerSubject(a.String()) || subject == anything {
			_, version := config.SplitEntry(entry)
			versions = append(versions, version)
		}
	}
	if len(versions) != 1 {
		return ""
	}
	if version, err := provider.ParseVersion(versions[0]); err != nil || version.String() != versions[0] {
		return "" // a constraint
	}
	return versions[0]
}

func (c *Change) pinReason(root *graph.Rule, dir string, uses *config.Configuration, partial bool) string {
	reason := c.recordReason(root, dir, uses)
	for _, a := range slices.SortedFunc(maps.Keys(uses.Constraints), provider.Address.Compare) {
		subject := c.providerSubject(a.String())
		recorded := c.blocks(c.record(dir), root, dir, a.String()).Find(a.String(), "", pin.OfProvider(a, uses.Constraints[a]).Allows)
		if version := cmp.Or(c.onlyVersion(root, a, uses.Constraints[a]), cmp.Or(recorded.Versions()...)); version != "" {
			subject += " " + version
		}
		reason = cmp.Or(reason, c.pins.reasons[subject])
	}
	for _, m := range uses.Modules {
		reason = cmp.Or(reason, c.pins.reasons[c.moduleSubject(m.Source)])
	}
	if reason == "" && partial && len(c.pins.reasons) > 0 {
		return slices.Min(slices.Collect(maps.Values(c.pins.reasons))) + ", and the root may use it"
	}
	return reason
}

func (c *Change) comparePins(ctx context.Context) {
	c.pins.reasons = map[string]string{}
	c.compareModuleFile(ctx, c.path("MODULE.bazel"))
	c.compare(ctx, c.path(mirrorjson.DefaultName), c.readMirrorJSON) // which MODULE.bazel need not name
	c.compare(ctx, c.path("MODULE.bazel.lock"), c.readLockfile)
	files := xslices.Map(bazelrc.Files(c.workspace), filepath.ToSlash)
	for name := range strings.FieldsSeq(".bazelversion .bazelignore REPO.bazel WORKSPACE WORKSPACE.bazel WORKSPACE.bzlmod") {
		files = append(files, c.path(name))
	}
	c.pins.all = cmp.Or(c.pins.all, c.describe(c.within(append(files, c.pins.named...)...)), c.describe(c.changeAround()))
	c.pins.libraries = cmp.Or(c.pins.libraries, c.describe(c.changedLibraryFile()))
	if c.pins.needLibraries {
		c.pins.all = cmp.Or(c.pins.all, c.pins.libraries)
	}
}

// compare notes the subjects about which a file says something else than it did.
func (c *Change) compare(ctx context.Context, file string, read func(text string) statements) {
	if changed := c.within(file); changed != file { // unchanged, or behind a link
		c.pins.all = cmp.Or(c.pins.all, c.describe(changed))
		return
	}
	old, now := read(c.before(ctx, file)), read(readText(file))
	if c.unread != nil && !isFile(file) { // what it said is unknown
		c.pins.all = cmp.Or(c.pins.all, c.describe(file))
	}
	for _, subject := range slices.AppendSeq(slices.Collect(maps.Keys(old)), maps.Keys(now)) {
		slices.Sort(old[subject])
		slices.Sort(now[subject])
		switch {
		case slices.Equal(old[subject], now[subject]):
		case subject == anything:
			c.pins.all = cmp.Or(c.pins.all, c.describe(file))
		case subject == libraries:
			c.pins.libraries = cmp.Or(c.pins.libraries, c.describe(file))
		default:
			c.pins.reasons[subject] = c.describeSubject(subject, file)
		}
	}
}

func (c *Change) describeSubject(subject, file string) string {
	shown, _, _ := strings.Cut(subject, "?") // a query may hold a token
	return shown + " changed in " + fsutil.Relative(c.workspace, file)
}

// compareModuleFile compares MODULE.bazel or a file that it includes, and the files that it names.
func (c *Change) compareModuleFile(ctx context.Context, file string) {
	c.compare(ctx, file, c.readModuleFile)
	parsed := parseStarlark(file, readText(file))
	for _, call := range parsed.Rules("module") {
		c.pins.ownNames = []string{call.AttrString("name"), call.AttrString("repo_name")}
	}
	for _, call := range parsed.Rules("") {
		if dir := call.AttrString("path"); dir != "" { // of a local repository
			c.addRepository(dir)
		}
		if label := call.AttrString("mirror_json"); label != "" {
			c.pins.needLibraries = c.pins.needLibraries || c.isDeclaredRepository(label)
			c.compare(ctx, c.labelFile(label, c.path("MODULE.bazel")), c.readMirrorJSON)
			c.versions.top = path.Dir(cmp.Or(c.labelFile(label, c.path("MODULE.bazel")), c.path(mirrorjson.DefaultName)))
			call.DelAttr("mirror_json")
		}
		call.DelAttr("provider_locks") // they verify packages, and select none
		call.DelAttr("tflint_config")
	}
	others, rest := splitLibraries(parsed)
	c.noteRepositories(rest)
	for _, named := range c.namedFiles(others) {
		if !isFile(named) { // a target, or a file that was deleted
			named = path.Dir(named)
		}
		c.pins.libraryFiles = append(c.pins.libraryFiles, named)
	}
	for _, named := range c.namedFiles(rest) {
		switch {
		case strings.HasSuffix(named, ".MODULE.bazel"):
			c.compareModuleFile(ctx, named)
		case strings.HasSuffix(named, ".bzl"): // an extension or a repository rule, which may read files
			for _, loaded := range c.withLoads([]string{named}, readText, c.loads) {
				c.pins.named = append(c.pins.named, loaded)
				c.pins.libraryFiles = append(c.pins.libraryFiles, c.namedFiles(parseStarlark(loaded, readText(loaded)))...)
			}
		case isFile(named):
			c.pins.named = append(c.pins.named, named)
		default: // a target, such as a toolchain
			c.pins.named = append(c.pins.named, path.Dir(named))
		}
	}
}

var labelSyntax = lazyregexp.New(`^((@[@\w.-]*)?//|:)\S+$`)

func (c *Change) namedFiles(parsed *build.File) (files []string) {
	build.Walk(parsed, func(expr build.Expr, _ []build.Expr) {
		if text, ok := expr.(*build.StringExpr); ok && labelSyntax.MatchString(text.Value) {
			if file := c.labelFile(text.Value, parsed.Path); file != "" {
				files = append(files, file)
			}
		}
	})
	return files
}
