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
	subdir          string // that a line calls
}

// newRelease takes the source and version of a block.
func newRelease(source, version string) release {
	if hasVersions(source) {
		return release{source: source, version: version}
	}
	return release{source: withoutQuery(source), version: source}
}

func (f Files) releaseOf(pkg mirrorjson.Package) release {
	locked := f.lockedBy(pkg)
	r := newRelease(locked.Source, locked.Constraint)
	if pkg.Module != "" {
		r.subdir = sourceOf(sourceQuestion{pkg.Module, f.Tool}).Subdir
	}
	return r
}

// isSteadyTag reports whether a package outside registries can stay unused without failing a command.
//
// A branch's commit cannot. After a force push, or once a merged branch is deleted, a bundle could not download it. An upgrade also gives
// its name to the tip, so it would need a new lock file entry, which a check has to verify. Neither can a tag such as v1 in a run that
// takes its present content, because a check refuses that change.
func (p *Plan) isSteadyTag(source string) bool {
	s := sourceOf(sourceQuestion{source, p.Now.Tool})
	return s.IsGit() && !s.LooksLikeBranch() && !p.Upgrade.replaces(Module, source, p.Now.Tool)
}

// sourceHistory has the versions of each source: in mirror_json, and in the records before and after the run.
type sourceHistory struct {
	stored, before, now versionSets
	isCalled            map[release]bool // the subdirectories that are needed after the run, without a version
}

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

// versionsIn returns those of all current blocks.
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

// staysUnused decides on a stored line that nothing needs.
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
	isEdited, isSteady := len(without(before, stored)) > 0, len(before) == len(now) && len(without(now, before)) == 0
	if len(without(now, stored)) == 0 {
		return isEdited || isSteady
	}
	// After an edit of the records, such as a bot's, nothing says which versions it has replaced. The next --upgrade removes the others.
	return isEdited && hasVersions(r.source)
}
