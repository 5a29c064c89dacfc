// Package lock verifies the providers of a manifest again and records the result in MODULE.bazel.lock. On demand it
// brings dependency locks, .terraform.lock.hcl, up to date. A check does the same and compares instead of writing.
//
// The registries are asked about everything but the selected versions, so an edit of the lockfile is noticed, whatever
// line it changed.
//
// In a check with a base revision, the facts of that revision are trusted, and not those of the lockfile, which
// somebody else may have edited. Only facts that the lockfile has otherwise are asked for. So the signers are those of
// the base, and a run in which nothing changed asks nobody.
package lock

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/mirror/tool"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Check says whether to compare instead of writing.
type Check int

// The values of Check.
const (
	Write      Check = iota // record
	Compare                 // compare with what is recorded
	CompareAll              // compare, and compute every h1: hash of the dependency locks anew
)

// Options say what to lock and with what.
type Options struct {
	Request         *fact.Request // the manifest
	Lockfile        string        // path of MODULE.bazel.lock
	Extension       lockfile.ID
	Check           Check
	Base            string             // git revision whose facts are trusted; only with a check
	UpgradeAll      bool               // select all versions anew
	Upgrade         []provider.Address // select the versions of these sources anew
	UpgradeTools    []string           // the same for tools, which may also have changed
	UpgradeModules  []string           // the same for remote modules, by their sources without a folder
	DependencyLocks []string           // paths of dependency locks, each in the folder of its root module
	DataDir         string             // TF_DATA_DIR, where modules of these are installed; empty: .terraform
	// Versions are those that dependency locks are to have, by path and source. Others follow the entries.
	Versions map[string]map[string]string
	// Selections replace the recorded ones, by key, and win over an upgrade. An empty version is selected anew.
	Selections map[string]string
	// Evidence are facts of another branch. They answer nothing, and verification must not contradict them.
	Evidence fact.Facts
	// KeepAll prunes no fact, because the manifest may be incomplete.
	KeepAll bool
	// ModuleFacts are about remote modules that the lockfile lacks. Somebody was asked for them just now.
	ModuleFacts fact.Facts
	// DirectModules are the calls of remote modules that do not come from facts. nil: all of the request.
	DirectModules []fact.Module
	// KeepModules takes the recorded packages of remote modules as they are, instead of downloading them again.
	KeepModules bool
	// Remote is what is known about remote modules, as package config asks for it.
	Remote config.RemoteFunc
	// Built are not resolved. Dependency locks have them without checksums.
	Built config.BuiltProviders

	// Offline checks the recorded provider facts against each other and the policy, without any request. Only with Compare.
	Offline bool
	// MirrorLock is the path of a dependency lock for all providers of the manifest, or empty. MirrorLockVersions chooses
	// for it among several versions of a provider.
	MirrorLock         string
	MirrorLockVersions map[provider.Address]provider.Version
	// BeforeEdit is called if the lockfile is about to change. Its error becomes a warning. It may be nil.
	BeforeEdit func() error

	ToolKey  string // armored key that signs the tools, in place of the built-in one; or empty
	Source   *source.Set
	Step     func(text string)                        // is told what begins
	Waiting  func(path string)                        // is told that another run has the file's lock
	Progress func(what string, received, total int64) // is told how downloads for h1: hashes go on
}

// Upgrades reports whether a provider is to get a newer version.
func (o Options) Upgrades(a provider.Address) bool {
	return o.UpgradeAll || slices.Contains(o.Upgrade, a)
}

// run is the state of one Run.
type run struct {
	Options
	hasFacts  bool       // the Bazel that wrote the lockfile knows facts
	recorded  fact.Facts // of the lockfile
	committed fact.Facts // of the base revision, else of git's HEAD
	own       fact.Facts // trusted, without Selections and Evidence
	trusted   fact.Facts // what the pipeline is given
	result    *resolve.Result
	tools     []*tool.Answer
	modules   []*module.Answer
	report    *Report

	dependencyLocks []*dependencyLock
	hasRepositories bool // the lockfile has generated repositories of the extension
}

// Run locks, or checks. The error says that the run as a whole cannot be done as asked, or is the cause of ctx's end.
// What goes wrong with one provider is in the report.
func Run(ctx context.Context, o Options) (*Report, error) {
	r := &run{Options: o, report: &Report{}}
	if err := r.validate(); err != nil {
		return nil, err
	}
	r.readConfigurations()
	release, err := r.lockFiles(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	r.readDependencyLocks()
	if err := r.readFacts(ctx); err != nil {
		return nil, err
	}
	if o.Offline && !r.checkRecorded() {
		return r.report, nil
	}
	request := *o.Request
	r.own = r.trustedFacts()
	r.trusted = r.withDecisions(r.own)
	request.Facts = r.trusted
	r.result, err = resolve.Run(ctx, resolve.Options{
		Request: &request, Source: o.Source, Reuse: r.reuse, Recheck: o.Offline, Signers: r.committed, Step: o.Step,
	})
	if err != nil {
		return nil, err
	}
	r.resolveTools(ctx)
	if err := r.resolveModules(ctx); err != nil {
		return nil, err
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if err := r.updateDependencyLocks(ctx); err != nil {
		return nil, err
	}
	if err := r.updateMirrorLock(ctx); err != nil {
		return nil, err
	}
	r.fillReport()
	r.warnOfPrivateURLs()
	if o.Check == Write {
		return r.report, r.write()
	}
	r.warnOfUnconfirmedURLs()
	r.compareFacts()
	for _, d := range r.dependencyLocks {
		r.compareDependencyLock(d)
	}
	return r.report, nil
}

// write records what was found out, and notes which files that has changed.
func (r *run) write() error {
	wrote := func(changed bool, path string) {
		if changed {
			r.report.Written = append(r.report.Written, path)
		}
	}
	if r.hasFacts {
		if r.BeforeEdit != nil && (r.hasRepositories || !maps.EqualFunc(r.recorded, r.wanted(), fact.Same)) {
			if err := r.BeforeEdit(); err != nil {
				r.report.warn("%v", err)
			}
		}
		changed, err := lockfile.EditBazel(r.Lockfile, r.Extension, r.merge)
		if err != nil {
			return err
		}
		wrote(changed, r.Lockfile)
	}
	for _, d := range r.dependencyLocks {
		changed, err := d.file.Save(d.entries, r.Request.Tool)
		if err != nil {
			return err
		}
		wrote(changed, d.path)
		r.noteMoves(d)
		r.noteRemovals(d)
	}
	return nil
}

// validate refuses combinations that have no meaning.
func (r *run) validate() error {
	switch {
	case (r.UpgradeAll || len(r.Upgrade)+len(r.UpgradeTools)+len(r.UpgradeModules) > 0) && r.Check != Write:
		return errors.New("--upgrade and --check are mutually exclusive")
	case r.Base != "" && r.Check == Write:
		return errors.New("--base requires --check")
	case r.Base != "" && isLink(r.Lockfile):
		return fmt.Errorf("%s is a symbolic link, which --base cannot follow in git; commit the file itself", r.Lockfile)
	case len(r.Request.Facts) > 0:
		return errors.New(`the manifest has "facts"; lock takes those of the lockfile, so remove the field`)
	}
	var wanted []provider.Address
	for _, entry := range r.Request.Providers {
		if a, err := provider.ParseAddress(entry.Source, r.Request.Tool); err == nil {
			wanted = append(wanted, a)
		}
	}
	for _, a := range r.Upgrade {
		if !slices.Contains(wanted, a) {
			return fmt.Errorf("the manifest has no provider %s%s", a, similar(a, wanted))
		}
	}
	named := []string{r.Lockfile}
	for _, path := range append(r.mirrorLocks(), r.DependencyLocks...) {
		if slices.ContainsFunc(named, func(other string) bool { return sameFile(other, path) }) {
			return fmt.Errorf("--lockfile and --dependency-lock name one file twice, %s.\n"+
				"A dependency lock is a file like .terraform.lock.hcl", path)
		}
		named = append(named, path)
	}
	return nil
}

// similar proposes the providers that have the type of a wrong address.
func similar(wrong provider.Address, all []provider.Address) string {
	text := ""
	for _, a := range all {
		if option := "--upgrade=" + a.String(); a.Type == wrong.Type && !strings.Contains(text+"\n", option+"\n") {
			text += "\nDid you mean " + option
		}
	}
	return text
}

func isLink(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode()&fs.ModeSymlink != 0
}

// sameFile reports whether two paths lead to one file, which need not exist.
func sameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	if errA == nil && errB == nil {
		return os.SameFile(infoA, infoB)
	}
	a, errA = filepath.Abs(a)
	b, errB = filepath.Abs(b)
	return errA == nil && errB == nil && a == b
}

// lockFiles keeps other runs from writing the same files, and finds out before anybody is asked whether they can be
// written.
func (r *run) lockFiles(ctx context.Context) (release func(), err error) {
	var held []func()
	release = func() {
		for _, free := range held {
			free()
		}
	}
	if r.Check != Write {
		return release, nil
	}
	paths := append([]string{r.Lockfile}, r.mirrorLocks()...)
	for _, d := range r.dependencyLocks {
		paths = append(paths, d.path)
	}
	for _, path := range paths {
		free, err := fsutil.Lock(ctx, path, func() { r.Waiting(path) })
		if err == nil {
			held = append(held, free)
			err = fsutil.CheckWritable(path)
		}
		if err != nil {
			release()
			return nil, err
		}
	}
	return release, nil
}

// readFacts reads the lockfile, and the one of the base revision. Without a base, git's HEAD is a second memory for
// signers.
func (r *run) readFacts(ctx context.Context) error {
	now, err := lockfile.ReadBazel(r.Lockfile)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s does not exist; run bazel mod deps to create it", r.Lockfile)
	}
	if err != nil {
		return err
	}
	if r.recorded, err = now.Facts(r.Extension); err != nil {
		return err
	}
	r.hasFacts, r.hasRepositories = now.HasFacts(), now.HasRepositories(r.Extension)
	switch {
	case !r.hasFacts && r.Request.HasFacts:
		return fmt.Errorf("%s has no \"facts\", which this Bazel always writes.\n"+
			"Restore the file from version control, or delete it and run bazel mod deps", r.Lockfile)
	case !r.hasFacts && (r.Offline || len(r.DependencyLocks) == 0 && r.MirrorLock == ""):
		return fmt.Errorf("%s has no facts: Bazel records them from 8.5 on.\n"+
			"Upgrade Bazel, or write dependency lock files instead (lock_files = True on the lock target)", r.Lockfile)
	case r.hasFacts && r.hasRepositories && r.Check != Write:
		r.report.differ(r.Lockfile, "moduleExtensions", "contains repositories of rules_tf_mirror, which Bazel would "+
			"use unverified; only Bazel before 8.5 writes such entries, and the lock target removes them")
	}
	r.committed, err = lockfile.FactsAt(ctx, r.Lockfile, cmp.Or(r.Base, "HEAD"), r.Extension)
	if err != nil && r.Base == "" {
		r.report.warn("the committed lockfile cannot be read, so its signers are ignored: %v", err)
		return nil
	}
	return err
}

// trustedFacts returns the facts that the pipeline is given: those of the lockfile, or of the base revision. The
// lockfile selects the versions in any case. For a Bazel without facts, the manifest does. Signers that only git's HEAD
// knows count too, and so get back into the lockfile.
func (r *run) trustedFacts() fact.Facts {
	trusted := fact.Facts{}
	for key, raw := range r.committed {
		if r.Base != "" || fact.ParseKey(key).Topic == fact.SignerTopic {
			trusted[key] = raw
		}
	}
	for key, raw := range r.recorded {
		if r.Base == "" || fact.ParseKey(key).Topic == fact.SelectionTopic {
			trusted[key] = raw
		}
	}
	if r.hasFacts {
		return trusted
	}
	for _, entry := range r.Request.Providers {
		a, errAddress := provider.ParseAddress(entry.Source, r.Request.Tool)
		text := ""
		if entry.Version != nil {
			text = *entry.Version
		}
		c, errConstraint := provider.ParseOptionalConstraint(text)
		if errAddress == nil && errConstraint == nil && entry.Selected != "" {
			trusted.Set(fact.ResolveKey(a, c), fact.Selection{Version: entry.Selected})
		}
	}
	return trusted
}

// withDecisions adds Selections to facts. Evidence is added only where everything is verified again.
func (r *run) withDecisions(facts fact.Facts) fact.Facts {
	facts = maps.Clone(facts)
	if r.Check == Write {
		maps.Copy(facts, r.Evidence)
	}
	for key, version := range r.Selections {
		if version != "" {
			facts.Set(key, fact.Selection{Version: version})
		}
	}
	return facts
}

// reuse reports whether a trusted fact is taken without asking. One of the base revision is, unless the lockfile says
// something else.
func (r *run) reuse(key string) bool {
	if version, isDecided := r.Selections[key]; isDecided {
		return version != ""
	}
	if about := fact.ParseKey(key); about.Topic == fact.SelectionTopic {
		if about.Subject == fact.OfModule {
			return !r.UpgradeAll && !slices.Contains(r.UpgradeModules, about.Source)
		}
		a, _ := provider.ParseAddress(about.Source, r.Request.Tool) // a tool has none
		return !r.Upgrades(a) && !slices.Contains(r.UpgradeTools, about.Source)
	}
	return r.Offline || r.Base != "" && (r.recorded[key] == nil || fact.Same(r.recorded[key], r.trusted[key]))
}
