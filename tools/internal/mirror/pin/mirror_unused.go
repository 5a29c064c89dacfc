package pin

import (
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/tfversions"
)

// A version or Git tag that a change replaces keeps its line in mirror_json until its source's versions change again. An open branch may
// have given it to another directory meanwhile, and the merge then passes the check. A rollback with `git restore` runs at once.

// release is a version of a source. The versions of a Git repository are its refs, whichever commits they have.
type release struct {
	source, version string
	subdir          string // the module's subdirectory, if the release comes from a line of mirror_json
}

// newRelease returns the release for the source and version of a block. Outside registries, the release's source is the repository, and its
// version is the whole source with its ref.
func newRelease(source, version string) release {
	if hasVersions(source) {
		return release{source: source, version: version}
	}
	return release{source: withoutQuery(source), version: source}
}

// releaseOf returns the release that a line of mirror_json locks, with a module's subdirectory.
func (f Files) releaseOf(pkg mirrorjson.Package) release {
	locked := f.lockedBy(pkg)
	r := newRelease(locked.Source, locked.Constraint)
	if pkg.Module != "" {
		r.subdir = sourceOf(sourceQuestion{pkg.Module, f.Tool}).Subdir
	}
	return r
}

// isSteadyTag reports whether a source is a Git tag, or another ref that does not look like a branch, whose content this run does not
// replace. Only such a package outside registries can stay unused in mirror_json without failing a command.
//
// A branch's commit cannot stay. After a force push, or once a merged branch is deleted, a bundle could not download it. An upgrade also
// gives the branch's plain name to the tip, so the old commit would need a new lock file entry, which a check has to verify. A tag such as
// v1 cannot stay in a run that upgrades it to its present content, because a check refuses that change.
func (p *Plan) isSteadyTag(source string) bool {
	s := sourceOf(sourceQuestion{source, p.Now.Tool})
	return s.IsGit() && !s.LooksLikeBranch() && !p.Upgrade.replaces(Module, source, p.Now.Tool)
}

// sourceHistory has the versions of each source: in mirror_json, and in the records before and after the run.
type sourceHistory struct {
	stored, before, now versionSets
	isCalled            map[release]bool // the subdirectories that are needed after the run, without a version
}

// historyOfSources collects each source's versions from the stored mirror_json, the stored records and m.Book, for staysUnused.
func (p *Plan) historyOfSources(m Mirror) sourceHistory {
	h := sourceHistory{stored: versionSets{}, before: versionsIn(p.Now.Book), now: versionsIn(m.Book), isCalled: map[release]bool{}}
	for _, pkg := range p.Now.MirrorJSON.Packages {
		r := p.Now.releaseOf(pkg)
		h.stored.add(r.source, r.version)
	}
	for pkg := range m.WantedBy {
		r := p.Now.releaseOf(pkg)
		h.isCalled[release{source: r.source, subdir: r.subdir}] = true
	}
	return h
}

// versionsIn returns the versions of all current blocks in a book, by source. The versions of a Git repository are its refs.
func versionsIn(book tfversions.Book) versionSets {
	versions := versionSets{}
	for _, record := range book {
		for _, b := range record.Parts().Where(tfversions.Block.IsCurrent) {
			r := newRelease(b.Source, b.Version)
			versions.add(r.source, r.version)
		}
	}
	return versions
}

// staysUnused reports whether a line of mirror_json that nothing needs is kept. A version stays in the run that replaces it, and then until
// the versions of its source change again. If nothing uses the source at all, a provider's line stays, and a module's line goes.
func (h sourceHistory) staysUnused(kind Kind, r release) bool {
	before, now := h.before[r.source], h.now[r.source]
	switch {
	case len(now) == 0: // a team often deletes a module's repository after its last call, and the line would then fail a bundle
		return kind == Provider
	case h.now.has(r.source, r.version): // only other subdirectories use this version, so the line costs no package
		return h.isCalled[release{source: r.source, subdir: r.subdir}]
	case h.before.has(r.source, r.version):
		return true
	}
	stored := h.stored[r.source]
	isEdited := len(without(before, stored)) > 0
	if isEdited && hasVersions(r.source) {
		isNewer := func(version string) bool { return compareVersions(version, r.version) > 0 }
		return len(filter(without(stored, now), isNewer)) < maxUnusedAfterEdit
	}
	isSteady := len(before) == len(now) && len(without(now, before)) == 0
	return len(without(now, stored)) == 0 && (isEdited || isSteady)
}

// maxUnusedAfterEdit is how many unused versions of a source stay after an edit of the records, such as a bot's. Nothing says which
// versions the edit has replaced, which may be dev's and prod's. Each further one would add a package to every bundle.
const maxUnusedAfterEdit = 2
