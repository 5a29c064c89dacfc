// Package ondemand has Bazel fetch providers and modules when an init needs them, under //tf:on_demand. with_mirror then depends on
// none of them, and its index names their repositories. The short commands have Bazel fetch only archives; see Stored.
package ondemand

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/support/bazel"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Flag is the flag as users write it.
const Flag = "--@rules_tf_mirror//tf:on_demand"

// stampName is the file that the repository of a provider or a module gets when it is complete.
const stampName = "package.json"

// ErrBusy says that an impatient fetcher would have to wait for another Bazel command.
var ErrBusy = errors.New("another command has Bazel's server")

// Fetcher runs the Bazel that has built with_mirror, or that would.
type Fetcher struct {
	Client     string   `json:"client"` // empty if a short command has found none
	Workspace  string   `json:"workspace"`
	Startup    []string `json:"startup"`
	BuildFlags []string `json:"build_flags"`
	External   string   `json:"external"` // the directory of the repositories; empty unless Bazel has built with_mirror
	Platform   string   `json:"platform"` // likewise

	Tool stage.Program `json:"tool,omitzero"` // the default version, if Bazel has not unpacked it

	isImpatient bool
	stale       error  // why Bazel must not start
	advice      string // for a failed fetch
	batch       *batch // nil before Expect
}

// From returns a copy of the fetcher for a command that runs in checkout. If stale is not nil, the copy returns that error instead of
// starting Bazel, because the shell's mirror is outdated there. If checkout is not the fetcher's workspace, the error of a failed fetch
// ends with howToRenew. A nil fetcher stays nil.
func (f *Fetcher) From(checkout string, stale error, howToRenew string) *Fetcher {
	if f == nil {
		return nil
	}
	other := *f
	other.stale = stale
	if checkout != fsutil.RealPath(f.Workspace) {
		other.advice = fmt.Sprintf(".\nThis shell fetches through %s, where that package may no longer be locked.\n%s",
			f.Workspace, howToRenew)
	}
	return &other
}

// Impatient returns a fetcher that fails with ErrBusy instead of waiting for a build. A nil fetcher stays nil.
func (f *Fetcher) Impatient() *Fetcher {
	if f == nil {
		return nil
	}
	other := *f
	other.isImpatient = true
	return &other
}

// deferred is the member of an index that tf_served_mirror adds on demand.
type deferred struct {
	Platform string
	Packages []stage.Package
	Modules  []stage.RemoteModule
}

// Origin is the `bazel run` that has built with_mirror.
type Origin struct {
	Workspace  string // empty in a test or an action, which cannot fetch on demand
	Client     string // empty unless a short command has named its Bazel
	BuildFlags []string
}

// runner returns the Bazel that has built the file output: the client that a short command has named, or else the one that bazel.Find
// finds.
func (o Origin) runner(output string) (*bazel.Runner, error) {
	if o.Client == "" {
		return bazel.Find(output, o.Workspace)
	}
	return bazel.WithClient(o.Client, output, o.Workspace) // Find would prefer tools/bazel, which would lack the variables that Bazelisk sets
}

// Open returns the fetcher for the index of a mirror, whose content is text. It returns nil if the index defers no package. Otherwise it
// clears mirror.Omitted, and appends the deferred providers and modules to mirror. Their stamps and archives need not exist yet. For such
// an index, it fails unless `bazel run` has started with_mirror, and Bazel's client is found. It also fails for invalid JSON.
func Open(indexFile string, text []byte, mirror *stage.Mirror, origin Origin) (*Fetcher, error) {
	var index struct{ Deferred *deferred }
	if err := json.Unmarshal(text, &index); err != nil || index.Deferred == nil {
		return nil, err
	}
	indexFile = fsutil.RealPath(indexFile)
	if origin.Workspace == "" || !bazel.IsOutput(indexFile) {
		return nil, errors.New(Flag + " works only if you start with_mirror with `bazel run`")
	}
	runner, err := origin.runner(indexFile)
	if err != nil {
		return nil, err
	}
	outputBase := indexFile[:strings.LastIndex(filepath.ToSlash(indexFile), "/execroot/")]
	f := &Fetcher{
		Client: runner.Client, Workspace: origin.Workspace, Startup: runner.Startup, BuildFlags: origin.BuildFlags,
		External: filepath.Join(outputBase, "external"), Platform: index.Deferred.Platform,
	}
	mirror.Omitted = nil
	for _, p := range index.Deferred.Packages {
		p.Stamp = f.stampOf(p.Repository)
		mirror.Packages = append(mirror.Packages, p)
	}
	mirror.Modules = append(mirror.Modules, index.Deferred.Modules...)
	return f, nil
}

// repository is a Bazel repository that a command needs. Its name may stay the same when another package is locked, so only its stamp tells
// whether it is current.
type repository struct {
	title     string // for messages
	name      string // canonical
	target    string // the target to build; empty means "package"
	stamp     string // empty if the store copies its archive
	isCurrent func() bool

	// These fields are set only if the store copies the archive.
	archive  func() (file, sha256 string) // both are empty until the repository has it
	isStored func() bool                  // the store can do without the repository
	share    func(context.Context)        // makes the repository's archive the same file as the cache's; nil for a module
}

func isCurrent(r repository) bool { return r.isCurrent() }

// isSettled reports whether a repository is current, and its stamp is more than a minute old. Another command may still be fetching a
// younger one, because Bazel 9 moves a repository after the stamp is written.
func isSettled(r repository) bool {
	info, err := os.Stat(r.stamp)
	return err == nil && time.Since(info.ModTime()) > time.Minute && r.isCurrent()
}

func (r repository) isIn(all []repository) bool {
	return slices.ContainsFunc(all, func(other repository) bool { return other.name == r.name })
}

func namesOf(all []repository) (names []string) {
	return xslices.Map(all, func(r repository) string { return printable.Line(r.title) })
}

// hasChecksum returns a function that reads stampFile, and reports whether it records that SHA-256.
func hasChecksum(stampFile, sha256 string) func() bool {
	return func() bool {
		var stamp struct{ SHA256 string }
		return fsutil.LoadJSON(stampFile, &stamp) && stamp.SHA256 == sha256
	}
}

// stampOf returns the path of the stamp that the named repository has once it is fetched, or "" while the output base is unknown.
func (f *Fetcher) stampOf(name string) string {
	external := f.external()
	if external == "" {
		return ""
	}
	return filepath.Join(external, name, stampName)
}

// StampOf returns the path of the stamp that a program's repository has once it is fetched, or "" while the output base is unknown.
func (f *Fetcher) StampOf(p stage.Program) string { return f.stampOf(p.Repository) }

// FurtherProgram has Bazel fetch a locked program, such as another version of Terraform. If the program's stamp already has its checksum,
// FurtherProgram returns at once, without waiting for other fetches.
func (f *Fetcher) FurtherProgram(ctx context.Context, p stage.Program, out *printer.Printer) error {
	r := repository{title: p.Name + " " + p.Version, name: p.Repository, target: "program", stamp: f.StampOf(p)}
	if r.isCurrent = hasChecksum(r.stamp, p.SHA256); r.isCurrent() { // every command asks, and must not wait for another directory's fetch
		return nil
	}
	return f.fetch(ctx, []repository{r}, f.repositoriesOf, out)
}

// Packages has Bazel fetch those of the providers whose stamps lack their locked checksums. If there is none, it does not start Bazel.
func (f *Fetcher) Packages(ctx context.Context, packages []stage.Package, out *printer.Printer) error {
	return f.fetch(ctx, f.repositoriesOf(nil, packages), f.repositoriesOf, out)
}

// repositoriesOf is the repositoriesFunc for packages that Bazel unpacks itself. A provider's repository is current if its stamp has the
// package's SHA-256.
func (f *Fetcher) repositoriesOf(modules []stage.RemoteModule, packages []stage.Package) (all []repository) {
	for _, p := range packages {
		r := repository{title: p.Source + " " + p.Version, name: p.Repository, stamp: p.Stamp, isCurrent: hasChecksum(p.Stamp, p.SHA256)}
		all = append(all, r)
	}
	for _, m := range modules {
		all = append(all, f.ofModule(m))
	}
	return all
}

// Module has Bazel fetch a module if necessary, and returns m with the path and the facts of its archive. That archive may differ from the
// one that the lock file names, but has the same files. It may wait for other fetches, and fails if another Bazel command removes the
// repository meanwhile.
func (f *Fetcher) Module(ctx context.Context, m stage.RemoteModule, out *printer.Printer) (stage.RemoteModule, error) {
	if err := f.fetch(ctx, []repository{f.ofModule(m)}, f.repositoriesOf, out); err != nil {
		return m, err
	}
	fetched, isFetched := f.fetchedModule(m)
	if !isFetched {
		return m, fmt.Errorf("another Bazel command has just removed %s. Run this command again", printable.Line(m.Source))
	}
	return fetched, nil
}

// fetchedModule returns m with the archive and the facts of its repository. It returns the zero value and false unless the repository's
// stamp has m's content hash and subdirectory. It does not start Bazel.
func (f *Fetcher) fetchedModule(m stage.RemoteModule) (_ stage.RemoteModule, isFetched bool) {
	var stamp struct {
		Archive string
		Package fact.ModulePackage
	}
	file := f.stampOf(m.Repository)
	if !fsutil.LoadJSON(file, &stamp) || stamp.Package.Content != m.Package.Content || stamp.Package.Subdir != m.Package.Subdir {
		return stage.RemoteModule{}, false
	}
	m.Archive, m.Package = filepath.Join(filepath.Dir(file), stamp.Archive), stamp.Package
	return m, true
}

// ofModule returns the repository of a module, which is current if fetchedModule finds the module there.
func (f *Fetcher) ofModule(m stage.RemoteModule) repository {
	r := repository{title: strings.TrimSpace(m.Source + " " + m.Version), name: m.Repository, stamp: f.stampOf(m.Repository)}
	r.isCurrent = func() bool {
		_, isFetched := f.fetchedModule(m)
		return isFetched
	}
	return r
}

// fetch has Bazel fetch those of the needed repositories that are not current. Unless all are settled, it first waits for a file lock, with
// a note after one second, and checks them again, so that parallel units share one fetch. Instead of starting Bazel, it returns f.stale if
// that is set. An impatient fetcher returns ErrBusy if another command is using Bazel's server. Bazel may fetch the forecast of Expect in
// the same command.
func (f *Fetcher) fetch(ctx context.Context, needed []repository, expected repositoriesFunc, out *printer.Printer) error {
	if needed = slices.DeleteFunc(slices.Clone(needed), isSettled); len(needed) == 0 { // the holder of the file lock may wait for a build
		return nil
	}
	if f.isImpatient && f.stale == nil && slices.ContainsFunc(needed, func(r repository) bool { return !r.isCurrent() }) && f.IsBusy(ctx) {
		return ErrBusy
	}
	// Parallel units hold the lock for a moment each, which is no news. A longer wait is for Bazel.
	notice := time.AfterFunc(time.Second, func() { out.Print(printer.Note, "waiting for another command that has Bazel fetch packages") })
	release, err := fsutil.Lock(ctx, cmp.Or(f.External, filepath.Join(f.Workspace, "external")), func() {})
	notice.Stop()
	if err != nil {
		return err
	}
	defer release()
	if needed = slices.DeleteFunc(needed, isCurrent); len(needed) == 0 {
		return nil
	}
	if f.stale != nil {
		return f.stale
	}
	return f.fetchMissing(ctx, needed, expected, out)
}

// result is the outcome of one fetch by Bazel.
type result struct {
	failed []repository
	report func() error // shows Bazel's output only after a failure, because Terragrunt labels each line as an error
}

// start runs one Bazel command that fetches the missing repositories, and waits for it. It first prints a note with their names. Afterwards
// it calls share, which links the fetched archives to those in the repository cache. It may also run `bazel info` to find them. A
// repository has failed if it is not current afterwards, whatever Bazel's exit code was. The result's report then prints Bazel's output,
// and returns an error with the reason for the first failure. Without a failure, or after an interruption, report prints nothing, and
// returns only the error of ctx.
func (f *Fetcher) start(ctx context.Context, missing []repository, out *printer.Printer) result {
	labels := xslices.Map(missing, func(r repository) string { return "@@" + r.name + "//:" + cmp.Or(r.target, "package") })
	debuglog.Print("Bazel is needed", "because", "no repository cache has the archives of "+strings.Join(namesOf(missing), ", "))
	out.Print(printer.Note, "fetching %s", printable.Few(namesOf(missing)))
	output, err := f.build(ctx, labels, out)
	failed := slices.DeleteFunc(slices.Clone(missing), isCurrent)
	if len(failed) > 0 && f.findExternal(ctx, nil) { // the archives have not arrived in a cache that we know
		failed = slices.DeleteFunc(failed, isCurrent)
	}
	f.share(ctx, missing)
	if len(failed) == 0 || ctx.Err() != nil {
		return result{failed, ctx.Err}
	}
	if err == nil {
		err = errors.New("the fetched package is not the expected one. If MODULE.bazel.lock has changed, start with_mirror again")
	} else if reason := reasonIn(partOf(failed[0], output, len(missing) > 1)); reason != "" {
		err = fmt.Errorf("%s (%w)", printable.Line(reason), err)
	}
	return result{failed, sync.OnceValue(func() error {
		for line := range strings.Lines(output) {
			if !strings.Contains(line, Flag) { // the advice to fetch on demand
				fmt.Fprint(out.Stderr, line)
			}
		}
		return fmt.Errorf("cannot fetch %s with Bazel: %w%s", printable.Few(namesOf(failed)), err, f.advice)
	})}
}
