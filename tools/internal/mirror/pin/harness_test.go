package pin_test

import (
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// The harness does for package pin what the packages locktarget and history do, through the same exported names. It keeps commits and the
// lock in memory, and starts neither Git nor a server. A row of a table calls the methods in these files:
//
//	harness_test.go            edit directories
//	harness_upstream_test.go   publish releases, and push commits of remote modules
//	harness_history_test.go    commit and merge
//	harness_records_test.go    keep the locked.tfversions files
//	harness_lock_test.go       run //:providers_lock, with the input from harness_input_test.go. It lists what the harness omits
//	harness_expect_test.go     compare the result
//
// Requirements and versions are written as "SOURCE CONSTRAINT" or "SOURCE VERSION", and separated by semicolons. The form of a source
// tells its kind:
//
//	acme/widget           a provider
//	acme/net/aws          a registry module, whose block is named net. "old=acme/net/aws" names the block old
//	acme/net/aws//extra   a subdirectory of that module, which only some releases have
//	shared.git?ref=main   a Git module. Its versions are the names that push has given to commits
//	../library            a local module
//	terraform             a tool

const tool = provider.Terraform

// stories is a table. Each row gets its own repository.
type stories map[string]func(r *repository)

// run performs the steps that all rows begin with, and then each row in a copy of the result. The copies share their commits, so only
// the tables run in parallel.
func (table stories) run(t *testing.T, beginning ...func(*repository)) {
	t.Parallel()
	start := newRepository(t)
	for _, step := range beginning {
		step(start)
	}
	for _, name := range slices.Sorted(maps.Keys(table)) {
		t.Run(name, func(t *testing.T) { table[name](start.copyFor(t)) })
	}
}

// repository is a team's checkout, with its history and the servers that it depends on.
type repository struct {
	*testing.T
	tree // the working tree
	upstream

	head    *commit
	merging *sides // nil unless a merge is in progress

	isHandWritten bool            // there is no mirror_json
	absent        map[string]bool // the directories that a sparse checkout leaves out

	last    *result           // of the last run that has passed
	top     string            // the directory for the configurations, which package config reads from the disk
	written map[string]string // the text of the files in top
}

func newRepository(t *testing.T) *repository {
	empty := tree{directories: map[string]directory{}, facts: fact.Facts{}, book: tfversions.Book{}, lists: map[string]pin.Lists{}}
	return &repository{T: t, tree: empty, upstream: newUpstream(), top: t.TempDir(), written: map[string]string{}}
}

// copyFor returns a repository with the same files, history and servers, in which no run has taken place yet.
func (r *repository) copyFor(t *testing.T) *repository {
	c := *r
	c.T, c.tree, c.upstream = t, r.tree.clone(), r.upstream.copy()
	c.last, c.top, c.written = nil, t.TempDir(), map[string]string{}
	return &c
}

func (r *repository) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// tree is the content of the working tree or of a commit.
type tree struct {
	directories map[string]directory
	entries     []string // the hand-written requirements in MODULE.bazel
	excluded    []string // exclude_versions of tf.download

	facts  fact.Facts           // in MODULE.bazel.lock
	book   tfversions.Book      // in the locked.tfversions files
	mirror mirrorjson.File      // providers.json
	lists  map[string]pin.Lists // in BUILD files, by label
}

func (t tree) clone() tree {
	t.directories, t.facts, t.lists = maps.Clone(t.directories), maps.Clone(t.facts), maps.Clone(t.lists)
	t.book, t.entries, t.excluded = maps.Clone(t.book), slices.Clone(t.entries), slices.Clone(t.excluded)
	return t
}

// directory is a root module, a library or a Terragrunt unit. The zero value stands for a directory that does not exist.
type directory struct {
	hasMainTF  bool
	requires   string // in main.tf
	hasBackend bool
	isBroken   bool // main.tf has a syntax error

	source    string // of a unit
	generates string // the requirements in a file that a unit generates
	stack     string // the directory of the stack file that generates the unit. Its source is the template then

	environments string // the names of its root rules, separated by spaces. Without any, sync does not manage the directory
	isKept       bool   // the lists of those rules have a `# keep` comment

	lockFile    string // the versions in .terraform.lock.hcl
	isUntracked bool   // that file
	isLinked    bool   // other directories have that file too, through symbolic links

	installed string // the modules in .terraform; see install
}

func (r *repository) edit(name string, change func(*directory)) {
	d := r.directories[name]
	change(&d)
	r.directories[name] = d
}

// root writes the main.tf of a root module, which has a backend.
func (r *repository) root(name, requires string) {
	r.edit(name, func(d *directory) { d.hasMainTF, d.requires, d.hasBackend, d.isBroken = true, requires, true, false })
}

// library writes a main.tf without a backend. In the directory of a unit, that is the unit's own file.
func (r *repository) library(name, requires string) {
	r.edit(name, func(d *directory) { d.hasMainTF, d.requires, d.hasBackend, d.isBroken = true, requires, false, false })
}

// unit replaces a directory with a Terragrunt unit. As in Terragrunt, a source in a registry needs an exact version.
func (r *repository) unit(name, source string) { r.directories[name] = directory{source: source} }

// generate gives a unit a generate block with some requirements.
func (r *repository) generate(name, requires string) {
	r.edit(name, func(d *directory) { d.generates = requires })
}

// stack adds units to the stack file in a directory. Their template is a Git module, or a library such as "../template". The unit db of
// the stack dev has the directory dev/.terragrunt-stack/db.
func (r *repository) stack(name, template string, units ...string) {
	for _, unit := range units {
		r.directories[path.Join(name, ".terragrunt-stack", unit)] = directory{source: template, stack: name}
	}
}

// environments lets sync manage a directory, with a root rule for each name. The rule dev in app has the label //app:dev.
func (r *repository) environments(name, environments string) {
	r.edit(name, func(d *directory) { d.environments = environments })
}

// keepLists adds a `# keep` comment to the lists of a directory's rules.
func (r *repository) keepLists(name string) { r.edit(name, func(d *directory) { d.isKept = true }) }

// breakSyntax makes a main.tf unreadable, until root or library writes it again.
func (r *repository) breakSyntax(name string) { r.edit(name, func(d *directory) { d.isBroken = true }) }

// trackedLockFile writes a .terraform.lock.hcl that Git tracks. Without versions, it deletes the file.
func (r *repository) trackedLockFile(name, versions string) {
	r.edit(name, func(d *directory) { d.lockFile, d.isUntracked, d.isLinked = versions, false, false })
}

// untrackedLockFile writes a .terraform.lock.hcl as a plain init does.
func (r *repository) untrackedLockFile(name, versions string) {
	r.edit(name, func(d *directory) { d.lockFile, d.isUntracked, d.isLinked = versions, true, false })
}

// linkedLockFile gives several directories one tracked .terraform.lock.hcl. No run rewrites such a file, so each directory gets a copy.
func (r *repository) linkedLockFile(versions string, names ...string) {
	for _, name := range names {
		r.edit(name, func(d *directory) { d.lockFile, d.isUntracked, d.isLinked = versions, false, true })
	}
}

// misrecord replaces the providers that the lockfile records for a release of a module, as if an earlier helper had misread its files.
func (r *repository) misrecord(release, providers string) {
	exact := parseRequirement(release)
	r.facts.Set(fact.ModuleCallsKey(exact.Source+"/"+exact.Constraint, ""), fact.ModuleCalls{Tool: tool, Providers: parseVersions(providers)})
}

func (r *repository) remove(name string) {
	r.Helper()
	if r.directories[name] == (directory{}) {
		r.Fatalf("there is no directory %s", name)
	}
	delete(r.directories, name)
	r.takeOwnFile(name, tree{}, name)
	maps.DeleteFunc(r.lists, func(label string, _ pin.Lists) bool { return pin.DirectoryOf(label) == name })
}

// copy is `cp -r` for a directory that has no rules.
func (r *repository) copy(from, to string) {
	r.directories[to] = r.directories[from]
	r.takeOwnFile(to, r.tree, from)
}

// rename is `git mv` for such a directory.
func (r *repository) rename(from, to string) {
	r.Helper()
	r.copy(from, to)
	r.remove(from)
}

// leaveOut makes the checkout sparse. Without names, it restores the full checkout.
func (r *repository) leaveOut(names ...string) {
	r.absent = map[string]bool{}
	for _, name := range names {
		r.absent[name] = true
	}
}

// entry adds a hand-written requirement to MODULE.bazel, for which the extension has selected a version.
func (r *repository) entry(requires, selected string) {
	r.entries = append(r.entries, requires)
	required := parseRequirement(requires)
	r.facts.Set(required.Key(), fact.Selection{Version: selected})
	if required.Kind == pin.Provider {
		r.addProviderFacts(r.facts, required.Source, selected)
	}
}

// exclude sets exclude_versions to some releases, such as "acme/widget:1.1.0".
func (r *repository) exclude(releases ...string) { r.excluded = releases }

// checkedOut returns the names of the directories on the disk, in order.
func (r *repository) checkedOut() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.directories)), func(name string) bool { return r.absent[name] })
}

// writeFiles brings the disk up to date with the working tree.
func (r *repository) writeFiles() {
	files := map[string]string{}
	for _, name := range r.checkedOut() {
		d := r.directories[name]
		if d.hasMainTF {
			files[name+"/main.tf"] = d.mainTF()
		}
		if d.lockFile != "" {
			files[name+"/.terraform.lock.hcl"] = lockFileText(d.lockFile)
		}
	}
	for name := range r.written {
		if files[name] == "" {
			r.must(os.Remove(r.abs(name)))
		}
	}
	for name, text := range files {
		if r.written[name] != text {
			r.must(os.MkdirAll(filepath.Dir(r.abs(name)), 0o755))
			r.must(os.WriteFile(r.abs(name), []byte(text), 0o644))
		}
	}
	r.written = files
}

func (r *repository) abs(name string) string { return filepath.Join(r.top, filepath.FromSlash(name)) }

func (d directory) mainTF() string {
	switch {
	case d.isBroken:
		return "module {"
	case d.hasBackend:
		return configuration(d.requires) + "terraform {\n  backend \"local\" {}\n}\n"
	}
	return configuration(d.requires)
}

// elements splits a list at its semicolons.
func elements(list string) (all []string) {
	for element := range strings.SplitSeq(list, ";") {
		if element = strings.TrimSpace(element); element != "" {
			all = append(all, element)
		}
	}
	return all
}

// parseRequirement reads "SOURCE CONSTRAINT". The Source of a local module is its path.
func parseRequirement(text string) pin.Requirement {
	name, constraint, _ := strings.Cut(text, " ")
	switch {
	case isLocal(name):
		return pin.Requirement{Kind: pin.Module, Source: name}
	case strings.Contains(name, ".git?"):
		return pin.Requirement{Kind: pin.Module, Source: gitHost + name}
	case !strings.Contains(name, "/"):
		return pin.Requirement{Kind: pin.Tool, Source: name, Constraint: constraint}
	case strings.Count(name, "/") == 1:
		return pin.ParseProvider(name+":"+constraint, tool)
	}
	return pin.ParseModule(name, constraint, tool)
}

func isLocal(source string) bool { return strings.HasPrefix(source, "../") }

// shortSource returns a source as rows write it.
func shortSource(source string) string { return strings.TrimPrefix(pin.Short(source, tool), gitHost) }

// configuration returns a main.tf for some requirements.
func configuration(requirements string) string {
	var providers, calls string
	for _, text := range elements(requirements) {
		block, text := cutBlockName(text)
		r := parseRequirement(text)
		if strings.Contains(text, "/aws//"+subdirectory) {
			r.Source += "//" + subdirectory
		}
		switch {
		case r.Kind == pin.Provider:
			providers += fmt.Sprintf("    %s = { source = %q, version = %q }\n", path.Base(r.Source), r.Source, r.Constraint)
		case r.Constraint == "":
			calls += fmt.Sprintf("module %q {\n  source = %q\n}\n", block, r.Source)
		default:
			calls += fmt.Sprintf("module %q {\n  source = %q\n  version = %q\n}\n", block, r.Source, r.Constraint)
		}
	}
	return "terraform {\n  required_providers {\n" + providers + "  }\n}\n" + calls
}

// cutBlockName splits "BLOCK=SOURCE CONSTRAINT". Without the first part, the block has the name of the module.
func cutBlockName(text string) (block, requirement string) {
	if block, requirement, isNamed := strings.Cut(text, "="); isNamed && !strings.ContainsAny(block, " ?") {
		return block, requirement
	}
	source, _, _ := strings.Cut(text, " ")
	source, _, _ = strings.Cut(source, ".git?")
	return path.Base(strings.TrimSuffix(source, "/aws")), text
}

// parseVersions returns the versions in a list, by source.
func parseVersions(list string) map[string]string {
	versions := map[string]string{}
	for _, text := range elements(list) {
		exact := parseRequirement(text)
		versions[exact.Source] = exact.Constraint
	}
	return versions
}

// formatVersions reverses parseVersions.
func formatVersions(versions map[string]string) string {
	var list []string
	for _, source := range slices.Sorted(maps.Keys(versions)) {
		list = append(list, shortSource(source)+" "+versions[source])
	}
	return strings.Join(list, "; ")
}

func lockFileText(versions string) (text string) {
	for _, element := range elements(versions) {
		exact := parseRequirement(element)
		text += fmt.Sprintf("provider %q {\n  version = %q\n}\n", exact.Source, exact.Constraint)
	}
	return text
}
