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
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Run locks, or checks. The error says that the run as a whole cannot be done as asked, or is the cause of ctx's end.
// What goes wrong with one provider is in the report.
func Run(ctx context.Context, o Options) (*Report, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	report := &Report{}
	files := readConfigurations(o, report)
	release, err := reserve(ctx, o, files)
	if err != nil {
		return nil, err
	}
	defer release()
	files = readDependencyLocks(files, o.Request.Tool, report)
	known, err := readMemory(ctx, o, report)
	if err != nil {
		return nil, err
	}
	if o.Offline && !checkRecorded(o, known.recorded, report) {
		return report, nil
	}
	found, err := verify(ctx, o, known, report)
	if err != nil {
		return nil, err
	}
	if files, err = updateFiles(ctx, o, known, found, files, report); err != nil {
		return nil, err
	}
	wanted := wantedFacts(o, known, found)
	report.describe(known, found, o.ModuleFacts)
	warnOfPrivateURLs(o, known.recorded, report)
	if o.Check == Write {
		return report, write(o, known, wanted, files, report)
	}
	warnOfUnconfirmedURLs(o, known, found, report)
	compareFacts(o, known, found, wanted, report)
	for _, d := range files {
		d.compare(report)
	}
	return report, nil
}

// reserve keeps other runs from writing the same files, and finds out before any request whether they can be written.
func reserve(ctx context.Context, o Options, files []*dependencyLock) (release func(), err error) {
	var held []func()
	release = func() {
		for _, free := range held {
			free()
		}
	}
	if o.Check != Write {
		return release, nil
	}
	paths := append([]string{o.Lockfile}, o.mirrorLocks()...)
	for _, d := range files {
		paths = append(paths, d.path)
	}
	for _, path := range paths {
		free, err := fsutil.Lock(ctx, path, func() { o.Waiting(path) })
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

// updateFiles works out what the dependency locks should hold, and returns them with the MirrorLock. Their h1: hashes become facts of
// found, and a release whose hashes are refused gets its error there.
func updateFiles(
	ctx context.Context, o Options, known memory, found answers, files []*dependencyLock, report *Report,
) ([]*dependencyLock, error) {
	dir, err := os.MkdirTemp("", "tfmirror-lock-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	h := hasher{o: o, known: known, downloader: downloader{o.Source, o.Progress, dir}, learned: found.Facts, report: report}
	if err := updateDependencyLocks(ctx, o, found, h, files, report); err != nil || o.MirrorLock == "" {
		return files, err
	}
	mirrorLock, err := updateMirrorLock(ctx, o, found, h, report)
	return append(files, mirrorLock), err
}

// write records what was found out, and notes which files that has changed.
func write(o Options, known memory, wanted fact.Facts, files []*dependencyLock, report *Report) error {
	if known.hasFacts {
		report.Facts = wanted
		if err := writeFacts(o, known, wanted, report); err != nil {
			return err
		}
	}
	for _, d := range files {
		changed, err := d.file.Save(d.entries, o.Request.Tool)
		if err != nil {
			return err
		}
		if changed {
			report.Written = append(report.Written, d.path)
		}
		report.Upgrades = append(report.Upgrades, d.upgrades(filepath.Dir(o.Lockfile), o.Request.Tool)...)
		d.warnOfRemovals(o.Request.Tool, report)
	}
	return nil
}

// writeFacts edits the lockfile. Facts that have changed since they were judged are an error: they would have been judged otherwise.
func writeFacts(o Options, known memory, wanted fact.Facts, report *Report) error {
	willChange := known.hasRepositories || !maps.EqualFunc(known.recorded, wanted, fact.Same)
	if willChange && o.BeforeEdit != nil {
		if err := o.BeforeEdit(); err != nil {
			report.warn("%v", err)
		}
	}
	changed, err := lockfile.EditBazel(o.Lockfile, o.Extension, func(now fact.Facts) (fact.Facts, error) {
		if !maps.EqualFunc(now, known.recorded, fact.Same) {
			return nil, fmt.Errorf("%s was changed while its providers were verified; run this again", o.Lockfile)
		}
		return wanted, nil
	})
	if changed {
		report.Written = append(report.Written, o.Lockfile)
	}
	return err
}
