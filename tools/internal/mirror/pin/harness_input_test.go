package pin_test

import (
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/moved"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// options are the flags of a run.
type options struct {
	upgrade pin.Upgrade
	moved   []moved.Move
	deleted []string
	prune   bool
	refresh bool
	isFresh bool // --installed=ignore
}

// parseFlags reads flags of //:providers_lock, which are separated by spaces. Sources and commits have their short names.
func (r *repository) parseFlags(flags string) (o options) {
	r.Helper()
	o.upgrade.Sources = map[string]string{}
	for flag := range strings.FieldsSeq(flags) {
		switch name, value, _ := strings.Cut(flag, "="); {
		case flag == "--upgrade":
			o.upgrade.All = true
		case name == "--upgrade":
			source, version, _ := strings.Cut(value, ":")
			if source = parseRequirement(source).Source; strings.HasPrefix(source, gitHost) && version != "" {
				version = commitID(version)
			}
			o.upgrade.Sources[source] = version
		case name == "--root":
			o.upgrade.Roots = append(o.upgrade.Roots, value)
		case name == "--like":
			o.upgrade.Like = append(o.upgrade.Like, value)
		case name == "--moved":
			from, to, _ := strings.Cut(value, "=")
			o.moved = append(o.moved, moved.Move{From: from, To: to})
		case name == "--deleted":
			o.deleted = append(o.deleted, value)
		case flag == "--installed=ignore":
			o.isFresh = true
		case flag == "--prune":
			o.prune = true
		case flag == "--refresh":
			o.refresh = true
		default:
			r.Fatalf("unknown flag %s", flag)
		}
	}
	return o
}

// gather returns the input of a run whose lock target has the requirements ["..."].
func (r *repository) gather(o options) pin.Input {
	r.writeFiles()
	consumers := r.readConsumers()
	moves := movesOf(o.moved, consumers)
	files := r.files(moves)
	files.Locks = r.files(nil).Locks // the working tree has the present names
	files.Book, files.IsHandWritten = moves.Apply(r.readBook()), r.isHandWritten
	files.HeadFacts = func() fact.Facts {
		if r.head == nil {
			return nil
		}
		return r.head.facts
	}
	if r.head != nil {
		files.ReadCommitted = r.head.readMainTF
	}
	manifest := r.manifest()
	files.Facts = files.PlainCommits(manifest).Over(r.facts)
	in := pin.Input{
		Dir: r.top, Consumers: consumers, Now: pin.NewState(files, pin.EntriesOf(manifest, files.Facts)),
		Upgrade: o.upgrade, Manifest: manifest, HasFacts: true, HandWritten: r.isHandWritten, Absent: r.absent, Deleted: o.deleted,
		Merge: r.currentMerge(moves, files.Book), Gone: r.gone(files.Book), Units: map[string]bool{},
	}
	if in.Installed = r.installedModules(in.Now); o.isFresh {
		in = in.WithoutInstalled()
	}
	for _, c := range consumers {
		if c.IsUnit() {
			in.Units[c.LockDir()] = true
		}
	}
	return in
}

// manifest returns what the extension passes to the lock target.
func (t tree) manifest() *fact.Request {
	m := &fact.Request{Tool: tool, Platforms: platforms, ExcludeVersions: t.excluded}
	for _, text := range t.entries {
		switch r := parseRequirement(text); r.Kind {
		case pin.Provider:
			m.Providers = append(m.Providers, fact.NewEntry(r.Source, r.Constraint))
		case pin.Module:
			m.Modules = append(m.Modules, fact.Module{Source: r.Source, Version: r.Constraint})
		case pin.Tool:
			m.Tools = append(m.Tools, fact.Tool{Name: r.Source, Version: r.Constraint})
		}
	}
	t.mirror.AddTo(m, nil)
	return m
}

func movesOf(named []moved.Move, consumers []*pin.Consumer) pin.Moves {
	present := map[string]bool{}
	for _, c := range consumers {
		present[c.Dir], present[c.LockDir()] = true, true
	}
	moves := pin.MovesBelow(named, present)
	for _, move := range named {
		moves[move.From] = move.To
	}
	moves.AddOtherNames(present)
	return moves
}

// readConsumers returns the directories, each with its roots, and then the units.
func (r *repository) readConsumers() (consumers []*pin.Consumer) {
	recordOf := func(dir string, _ config.RemoteCall) *tfversions.Record { return r.book[dir] }
	reading := config.Options{Tool: tool, Base: r.top, Remote: pin.Recorded(r.files(nil), r.top, recordOf), Install: config.InstallNothing}
	var units []*pin.Consumer
	for _, name := range r.checkedOut() {
		d := r.directories[name]
		if d.hasMainTF {
			consumers = append(consumers, r.readDirectory(name, d, reading)...)
		}
		if d.source != "" {
			units = append(units, r.readUnit(name, d, reading))
		}
	}
	return append(consumers, units...)
}

// readDirectory returns the consumer of a directory, followed by those of its roots.
func (r *repository) readDirectory(name string, d directory, reading config.Options) []*pin.Consumer {
	if isLocal(d.source) {
		reading.Copy.Source = r.abs(path.Join(name, d.source))
	}
	if d.generates != "" {
		reading.Copy.Overwritten = []string{"main.tf"}
	}
	read := config.ReadAll([]config.Job{{Dir: r.abs(name), Options: reading}})[0]
	if d.environments == "" {
		scope := pin.Scope{Gathered: true, IsMatched: true, IsRootless: !d.hasBackend && d.source == "" && !r.isTemplate(name)}
		return []*pin.Consumer{pin.NewDirectory(name, read, pin.Rule{}, scope, d.lock())}
	}
	rule := func(target string) pin.Rule {
		return pin.Rule{Label: "//" + name + ":" + target, IsGenerated: true, Listed: true, HasKeepComment: d.isKept}
	}
	consumers := []*pin.Consumer{pin.NewDirectory(name, read, rule("module"), pin.Scope{Gathered: true}, d.lock())}
	for environment := range strings.FieldsSeq(d.environments) {
		consumers = append(consumers, pin.NewRoot(consumers[0], rule(environment)))
	}
	return consumers
}

func (d directory) lock() pin.DependencyLock {
	return pin.DependencyLock{IsUntracked: d.isUntracked, IsLinked: d.isLinked}
}

func unitFile(dir string) string { return path.Join(dir, "terragrunt.hcl") }

// localTemplate returns the directory from which a stack copies a unit, or "".
func (d directory) localTemplate() string {
	if d.stack == "" || !isLocal(d.source) {
		return ""
	}
	return path.Join(d.stack, d.source)
}

func (t tree) isTemplate(name string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(t.directories)), func(d directory) bool { return d.localTemplate() == name })
}

// lockFileOfUnit returns the versions in the lock file of a unit. A stack copies the file of a local template.
func (t tree) lockFileOfUnit(name string) string {
	if template := t.directories[name].localTemplate(); template != "" {
		return t.directories[template].lockFile
	}
	return t.directories[name].lockFile
}

// readUnit returns the consumer of a unit that package tgunits could evaluate in full.
func (r *repository) readUnit(name string, d directory, reading config.Options) *pin.Consumer {
	lock, err := lockfile.ParseDependencyLock(name, []byte(lockFileText(r.lockFileOfUnit(name))), tool)
	r.must(err)
	unit := config.Unit{
		File: r.abs(unitFile(name)), Line: 1, IsEvaluated: true, IsIgnored: func(string) bool { return false }, Checkout: r.top,
		Lock: lock, ConvertsLock: true,
	}
	known := pin.Unit{IsEvaluated: true, IsKnown: true, HasOwnFiles: d.hasMainTF, IsComplete: isLocal(d.source) && d.generates == ""}

	switch source, template := parseRequirement(d.source), d.localTemplate(); {
	case template != "":
		unit.Dir, unit.Template = r.abs(template), r.abs(template)
		known.Template, known.HasTemplateLock, known.IsComplete = unitFile(template), r.lockFileOfUnit(name) != "", false
	case d.stack != "":
		inRepository := func(subdir string) string { return strings.Replace(source.Source, "?", "//"+subdir+"?", 1) }
		unit.Source, unit.Templates = inRepository(templateDir), []string{inRepository(templateFile)}
		known.Template, known.TemplateRuns = unitFile(name), true
	case isLocal(d.source):
		unit.Dir = r.abs(path.Join(name, d.source))
	default:
		unit.Source, unit.Version = source.Source, source.Constraint
	}
	if d.stack != "" {
		known.Stack = path.Join(d.stack, "terragrunt.stack.hcl")
	}
	if d.generates != "" {
		generated := config.GeneratedFile{Name: "main.tf"} // so it replaces the file of the source, and the unit's own
		if !generated.Parse(configuration(d.generates), unit.File, 1, tool) {
			r.Fatalf("%s cannot generate %q", name, d.generates)
		}
		unit.Generated = []config.GeneratedFile{generated}
	}
	read := config.ReadAll([]config.Job{{Unit: &unit, Options: reading}})[0]
	return pin.NewUnit(unitFile(name), read, known, pin.Scope{Gathered: true, IsMatched: true}, d.lock())
}

// statefulDirectories returns the units and the directories without rules, except for the libraries that others call.
func statefulDirectories(consumers []*pin.Consumer) map[string]bool {
	isCalled, stateful := map[string]bool{}, map[string]bool{}
	for _, c := range consumers {
		for _, call := range c.Config.Local {
			isCalled[c.CalledDir(call, ".")] = true
		}
	}
	for _, c := range consumers {
		if isLibrary := c.IsRootless && isCalled[c.Dir]; c.IsMatched && !isLibrary {
			stateful[c.LockDir()] = true
		}
	}
	return stateful
}
