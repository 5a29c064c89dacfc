package module

import (
	"context"
	"errors"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/once"
)

// Texts has the templates that one command has read from their packages. The zero value is ready to use.
type Texts struct {
	byDigest sync.Map                                    // of *fact.Template
	packages once.Map[string, map[string]*fact.Template] // by content hash, and then by main file
}

func (all *Texts) add(t *fact.Template) {
	if all != nil && t != nil {
		all.byDigest.Store(t.Sum(), t)
	}
}

// Has reports whether a template has been read.
func (all *Texts) Has(digest string) bool {
	_, isRead := all.byDigest.Load(digest)
	return isRead
}

// Shelf is where the locked packages of templates come from.
type Shelf struct {
	Tool   provider.Tool
	Facts  fact.Facts
	Cached func(sha256 string) (files []string) // that may be the archive with a checksum
	Source *source.Set                          // nil: no request is sent
}

// Read returns the text of a locked template, which is the call of its main file. It takes the first of these that has it: what this
// command has read, a fact of generation 17, an archive on this machine, and the template's server.
func (all *Texts) Read(ctx context.Context, shelf Shelf, call fact.Module, digest string) (*fact.Template, error) {
	if t, isRead := all.byDigest.Load(digest); isRead {
		return t.(*fact.Template), nil
	}
	s, err := ParseTemplate(call.Source, shelf.Tool)
	if err != nil {
		return nil, err
	}
	// A plan may give a pinned commit the name of the shared one, so the digest tells which package it is.
	for _, key := range slices.Sorted(maps.Keys(shelf.Facts)) {
		name, file, _ := fact.CutModuleCallsKey(key)
		if file != s.Subdir || WithoutCommit(name) != WithoutCommit(s.Package) {
			continue
		}
		calls, _, _ := shelf.Facts.ModuleCalls(name, file, shelf.Tool) // verifying reports a malformed fact
		p, isLocked, _ := shelf.Facts.ModulePackage(name)
		switch {
		case calls.Template.Sum() != digest:
		case calls.Template.HasText():
			return calls.Template, nil
		case isLocked:
			texts, err := all.packages.Do(ctx, name+" "+p.Content, func(ctx context.Context) (map[string]*fact.Template, error) {
				return shelf.readAll(ctx, name, p, call.Origin)
			})
			if all.add(texts[file]); err == nil && texts[file] == nil {
				err = fact.Errorf(fact.NotFound, "its locked package has no directory %s", path.Dir(file))
			}
			return texts[file], err
		}
	}
	return nil, fact.Errorf(fact.Local, "MODULE.bazel.lock lacks its package")
}

// readAll returns all templates that the facts have of a package, by their main files.
func (shelf Shelf) readAll(
	ctx context.Context, name string, p fact.ModulePackage, origin *fact.StackOrigin,
) (map[string]*fact.Template, error) {
	direct := []fact.Module{{Source: name, Origin: origin}}
	r, err := newRun(Options{Tool: shelf.Tool, Direct: direct, Facts: shelf.Facts, Source: shelf.Source})
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(r.fetcher.work)
	dir := filepath.Join(r.fetcher.work, "cached")
	if !shelf.unpackCached(p, dir) {
		if shelf.Source == nil {
			return nil, errors.New("the repository cache lacks the package")
		}
		s, err := ParseSource(name, shelf.Tool)
		if err == nil {
			dir, err = r.openRecorded(ctx, s, "", p)
		}
		if err != nil {
			return nil, err
		}
	}
	texts := map[string]*fact.Template{}
	for key := range shelf.Facts {
		if of, file, _ := fact.CutModuleCallsKey(key); of == name && isTemplateFile(file) {
			texts[file], _ = ReadTemplate(dir, path.Dir(file)) // Read reports a missing one
		}
	}
	return texts, nil
}

// unpackCached reports whether an archive on this machine has the files of a package.
func (shelf Shelf) unpackCached(p fact.ModulePackage, dir string) bool {
	for _, p := range []fact.ModulePackage{p, Packed(p)} {
		if p.SHA256 != "" && slices.ContainsFunc(shelf.Cached(p.SHA256), func(archive string) bool { return Extract(archive, p, dir) == nil }) {
			return true
		}
	}
	return false
}
