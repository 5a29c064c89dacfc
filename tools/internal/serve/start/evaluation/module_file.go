package evaluation

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"

	"rules_tf_mirror/tools/internal/support/xslices"
)

// The limits for MODULE.bazel. A built-in function takes one step, however long the range that it iterates over.
const (
	maxModuleSteps = 1_000_000
	maxRange       = 10_000
)

// moduleFile is what MODULE.bazel says about rules_tf_mirror.
type moduleFile struct {
	paths        []string // of MODULE.bazel and its includes
	name         string
	rulesName    string   // the repo_name in the bazel_dep of rules_tf_mirror
	ownImports   []string // the names that use_repo gives to the repositories of our extensions
	hasOtherDeps bool     // there is a bazel_dep on another module
	hasLocalDeps bool     // there is a local_path_override, whose files may change without a trace in MODULE.bazel.lock
	integrity    string   // in the archive_override of rules_tf_mirror
	urls         []string
	tags         map[string][]tag // by the name of the extension; an extension that is used has a key
}

// tag is one call such as tf.download(...), whose class is "download".
type tag struct {
	class string
	attrs starlark.StringDict
}

// usage is the result of use_extension. It records any tag.
type usage struct {
	file, extension string
	tags            *[]usedTag
}

type usedTag struct {
	usage usage
	tag   tag
}

func (usage) String() string        { return "<extension>" }
func (usage) Type() string          { return "module_extension_proxy" }
func (usage) Freeze()               {}
func (usage) Truth() starlark.Bool  { return true }
func (usage) Hash() (uint32, error) { return 0, unsupported("an extension is used as a key") }
func (usage) AttrNames() []string   { return nil }

// Attr returns the function for a tag class, such as tf.download, which appends each call to u.tags. It accepts any class, but no
// positional argument.
func (u usage) Attr(class string) (starlark.Value, error) {
	return function(func(args starlark.Tuple, attrs starlark.StringDict) (starlark.Value, error) {
		if len(args) > 0 {
			return nil, unsupported("a tag has a positional argument")
		}
		attrs.Freeze() // Bazel's releases may differ about a list that changes later
		*u.tags = append(*u.tags, usedTag{u, tag{class, attrs}})
		return starlark.None, nil
	}), nil
}

// moduleRun is a MODULE.bazel while it runs.
type moduleRun struct {
	moduleFile
	files    *files
	thread   *starlark.Thread
	usages   []usage
	altered  []usage // by inject_repo, override_repo, or a parameter such as isolate
	usedTags []usedTag
}

// runModuleFile runs MODULE.bazel and its includes, and returns what they say about rules_tf_mirror. It fails unless that module comes from
// an archive_override. Even after an error, the result has the paths read so far.
func runModuleFile(f *files) (moduleFile, error) {
	r := &moduleRun{files: f, thread: &starlark.Thread{Print: func(*starlark.Thread, string) {}}}
	r.thread.SetMaxExecutionSteps(maxModuleSteps)
	if err := r.run(filepath.Join(f.workspace, "MODULE.bazel")); err != nil {
		return r.moduleFile, fmt.Errorf("cannot evaluate MODULE.bazel: %w", err)
	}
	if r.rulesName == "" || r.integrity == "" {
		return r.moduleFile, unsupported("%s does not come from an archive_override", moduleName)
	}
	err := r.collectTags()
	return r.moduleFile, err
}

// run executes MODULE.bazel or one of its includes, and adds file to r.paths. It fails if the file has run before, or defines a function.
func (r *moduleRun) run(file string) error {
	if slices.Contains(r.paths, file) {
		return unsupported("%s is included twice", file)
	}
	r.paths = append(r.paths, file)
	text, err := r.files.read(file)
	if err != nil {
		return err
	}
	globals := r.globals()
	parsed, program, err := starlark.SourceProgramOptions(&syntax.FileOptions{}, file, text, globals.Has)
	if err != nil {
		return err
	}
	syntax.Walk(parsed, func(node syntax.Node) bool {
		switch node.(type) {
		case *syntax.DefStmt, *syntax.LambdaExpr:
			err = unsupported("%s defines a function", file)
		}
		return err == nil
	})
	if err == nil {
		_, err = program.Init(r.thread, globals)
	}
	return err
}

// globals returns the functions that MODULE.bazel may call. They record in r what concerns rules_tf_mirror, and fail for what only Bazel
// can judge, such as a git_override of that module.
func (r *moduleRun) globals() starlark.StringDict {
	ignored := function(func(starlark.Tuple, starlark.StringDict) (starlark.Value, error) { return starlark.None, nil })
	globals := starlark.StringDict{
		"archive_override": procedure(r.archiveOverride),
		"bazel_dep":        procedure(r.bazelDep),
		"flag_alias":       procedure(refuseOurFlags),
		"hash":             starlark.None, // Bazel's has other results
		"include":          procedure(r.include),
		"inject_repo":      procedure(r.alter),
		"module":           procedure(r.module),
		"override_repo":    procedure(r.alter),
		"range":            starlark.NewBuiltin("range", limitedRange),
		"use_extension":    function(r.useExtension),
		"use_repo_rule":    function(func(starlark.Tuple, starlark.StringDict) (starlark.Value, error) { return ignored, nil }),

		"register_execution_platforms": ignored, "register_toolchains": ignored, "use_repo": procedure(r.useRepo),
	}
	for _, name := range []string{"git_override", "local_path_override", "multiple_version_override", "single_version_override"} {
		globals[name] = procedure(func(_ starlark.Tuple, attrs starlark.StringDict) error {
			r.hasLocalDeps = r.hasLocalDeps || name == "local_path_override"
			if overridden := textOf(attrs["module_name"]); overridden == "" || overridden == moduleName {
				return unsupported("it has a %s that may concern %s", name, moduleName)
			}
			return nil
		})
	}
	return globals
}

// limitedRange is Starlark's range, except that it fails for more than maxRange elements.
func limitedRange(thread *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	numbers, err := starlark.Call(thread, starlark.Universe["range"], args, kwargs)
	if err == nil && starlark.Len(numbers) > maxRange {
		return nil, unsupported("a range is too long")
	}
	return numbers, err
}

// refuseOurFlags implements flag_alias. It fails if the call mentions a flag in //tf, and ignores any other alias.
func refuseOurFlags(args starlark.Tuple, attrs starlark.StringDict) error {
	if strings.Contains(args.String()+attrs.String(), "//tf:") {
		return unsupported("it has a flag_alias for a flag of %s", moduleName)
	}
	return nil
}

// module implements the function module of MODULE.bazel, and records only the module's name.
func (r *moduleRun) module(_ starlark.Tuple, attrs starlark.StringDict) error {
	r.name = textOf(attrs["name"])
	return nil
}

// useRepo implements use_repo. For an extension of rules_tf_mirror, it adds the imported names to r.ownImports.
func (r *moduleRun) useRepo(args starlark.Tuple, renamed starlark.StringDict) error {
	for _, arg := range args {
		if u, ok := arg.(usage); ok && strings.HasSuffix(u.file, extensionsFile) {
			r.ownImports = slices.Concat(r.ownImports, xslices.Map(args[1:], textOf), renamed.Keys())
		}
	}
	return nil
}

// hasOnly reports whether every name in attrs is among known. In a call about rules_tf_mirror, a parameter of a later Bazel might change
// what runs. The calls about other modules cannot, so their mistakes are left to Bazel.
func hasOnly(attrs starlark.StringDict, known ...string) bool {
	return !slices.ContainsFunc(attrs.Keys(), func(name string) bool { return !slices.Contains(known, name) })
}

// include implements include: it runs the named file. It accepts only a label that starts with // and ends in .MODULE.bazel.
func (r *moduleRun) include(args starlark.Tuple, _ starlark.StringDict) error {
	if len(args) != 1 || !strings.HasPrefix(textOf(args[0]), "//") || !strings.HasSuffix(textOf(args[0]), ".MODULE.bazel") {
		return unsupported("an include has an unusual label")
	}
	l, err := parseLabel(textOf(args[0]))
	if err != nil {
		return err
	}
	file, err := r.files.pathOf(l)
	if err != nil {
		return err
	}
	return r.run(file)
}

// bazelDep implements bazel_dep. For rules_tf_mirror, it records the repository's name, and fails for a second or unusual call. For any
// other module, it only sets r.hasOtherDeps.
func (r *moduleRun) bazelDep(_ starlark.Tuple, attrs starlark.StringDict) error {
	switch name := textOf(attrs["name"]); {
	case name != moduleName:
		r.hasOtherDeps = true
	case r.rulesName != "" || attrs["repo_name"] == starlark.None,
		!hasOnly(attrs, "dev_dependency", "max_compatibility_level", "name", "repo_name", "version"):
		return unsupported("the bazel_dep of %s is unusual", moduleName)
	case textOf(attrs["repo_name"]) != "":
		r.rulesName = textOf(attrs["repo_name"])
	default:
		r.rulesName = name
	}
	return nil
}

// archiveOverride implements archive_override. It records the integrity and the URLs of rules_tf_mirror, and ignores other modules. It
// fails for other attributes than the installer writes, because patches or a prefix would give Bazel other files.
func (r *moduleRun) archiveOverride(_ starlark.Tuple, attrs starlark.StringDict) (err error) {
	if name := textOf(attrs["module_name"]); name != "" && name != moduleName {
		return nil
	}
	if r.integrity != "" || !slices.Equal(slices.Sorted(maps.Keys(attrs)), []string{"integrity", "module_name", "urls"}) {
		return unsupported("the archive_override of %s differs from the installer's", moduleName)
	}
	r.integrity = textOf(attrs["integrity"])
	r.urls, err = textsOf(attrs["urls"])
	return err
}

// useExtension implements use_extension: it records and returns a usage, which collects the tags. A parameter such as isolate marks the
// usage as altered.
func (r *moduleRun) useExtension(args starlark.Tuple, attrs starlark.StringDict) (starlark.Value, error) {
	for i, name := range []string{"extension_bzl_file", "extension_name"} {
		if i < len(args) {
			attrs[name] = args[i]
		}
	}
	u := usage{textOf(attrs["extension_bzl_file"]), textOf(attrs["extension_name"]), &r.usedTags}
	r.usages = append(r.usages, u)
	if !hasOnly(attrs, "dev_dependency", "extension_bzl_file", "extension_name") {
		r.altered = append(r.altered, u)
	}
	return u, nil
}

// alter implements inject_repo and override_repo: it marks the extension among args as altered, which collectTags refuses for those of
// rules_tf_mirror.
func (r *moduleRun) alter(args starlark.Tuple, _ starlark.StringDict) error {
	for _, arg := range args {
		if u, ok := arg.(usage); ok {
			r.altered = append(r.altered, u)
		}
	}
	return nil
}

// collectTags fills r.tags with the tags of rules_tf_mirror's extensions. It fails if such an extension is altered, or its label is spelled
// unusually. It runs last, because a use_extension may precede the bazel_dep that names its repository.
func (r *moduleRun) collectTags() error {
	ownFile := "@" + r.rulesName + extensionsFile
	r.tags = map[string][]tag{}
	for _, u := range r.usages {
		repository, _, _ := strings.Cut(strings.TrimLeft(u.file, "@"), "//")
		switch {
		case u.file == ownFile && !slices.Contains(r.altered, u):
			r.tags[u.extension] = nil
		case repository == r.rulesName, strings.HasPrefix(repository, moduleName): // another spelling may mean the same extension
			return unsupported("MODULE.bazel alters an extension of %s, or spells its label unusually", u.file)
		}
	}
	for _, each := range r.usedTags {
		if each.usage.file == ownFile {
			r.tags[each.usage.extension] = append(r.tags[each.usage.extension], each.tag)
		}
	}
	return nil
}
