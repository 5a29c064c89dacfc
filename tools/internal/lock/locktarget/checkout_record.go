package locktarget

import (
	"fmt"
	"maps"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/git"
)

// recordFile is the mirror_json that holds the workspace's decisions: the version that each range selects, and the commit of each Git ref.
// This file calls them "the record". They override the facts of MODULE.bazel.lock; see fact.Decisions. The path is empty if no file has
// them.
type recordFile struct {
	mirrorFile
	inUse       fact.Decisions // the decisions that the manifest needed before the run
	stray       []string       // keys that locking never writes (pin.StrayKeys); the extension may use them, so a check fails
	storedFacts fact.Facts     // the facts of MODULE.bazel.lock, before the decisions override them
}

// readRecord reads the decisions in the mirror_json that tf.download names. They must not have been laid over co.facts yet.
//
// A lock target that writes another mirror_json, or none, does not start a record in that file. But it maintains an existing record, which
// would otherwise undo its upgrades.
func readRecord(co checkout) (recordFile, error) {
	r := recordFile{storedFacts: co.facts}
	switch name := co.Verify.Request.MirrorJSON; name {
	case "":
	case co.mirror.name:
		r.mirrorFile = co.mirror
	default:
		text, err := mirrorjson.Read(co.abs(name))
		if err != nil {
			return r, err
		}
		if git.FindConflict(text) != nil { // the extension reads nothing from such a file
			break
		}
		file, err := mirrorjson.Parse(text)
		if err != nil { // the extension checks only the shape of the elements, and may have used them
			return r, fmt.Errorf("%s: %w", co.abs(name), err)
		}
		if len(file.Record) > 0 {
			r.mirrorFile = mirrorFile{path: co.abs(name), name: name, text: text, file: file}
		}
	}
	r.inUse = pin.RecordInUse(co.obeyed(r.file.Record), co.Verify.Request, co.facts)
	if co.hasFacts {
		r.stray = pin.StrayKeys(r.file.Record, co.Verify.Request.Tool)
	}
	return r, nil
}

// obeyed returns a copy of record with only the decisions that the extension applies: all of them, or only the commits of Git refs if Bazel
// stores no facts.
func (co checkout) obeyed(record fact.Decisions) fact.Decisions {
	record = maps.Clone(record)
	maps.DeleteFunc(record, func(key, _ string) bool { return !co.hasFacts && !fact.IsCommitKey(key) })
	return record
}

// recordAfter returns the decisions that mirror_json must store for a choice, or nil if the run maintains none. verified is nil if nothing
// had to be verified. A decision whose version or commit could not be fetched has no fact, and keeps its stored value.
func recordAfter(g gathered, c choice, verified fact.Facts) fact.Decisions {
	if g.record.path == "" {
		return nil
	}
	facts := factsAfter(g, c, verified)
	record := fact.Decisions{}
	maps.Copy(record, g.record.inUse)
	maps.Copy(record, pin.RecordOf(facts, g.Verify.Request.Tool))
	maps.Copy(record, c.Commits)
	return pin.RecordInUse(g.obeyed(record), c.manifest, facts)
}

// lacks reports whether any wanted decision is missing from the stored record or differs from it, which fails a check.
//
// It is false for a file without decisions and generated packages, as up to format generation 17, where MODULE.bazel.lock decides. A
// surplus decision does not count either, since the merge of two valid changes can leave one.
func (r recordFile) lacks(wanted fact.Decisions) bool {
	for key, decision := range wanted {
		if len(r.file.Record)+len(r.file.Packages) > 0 && r.file.Record[key] != decision {
			return true
		}
	}
	return false
}

// mirrorEdit is the new content of a mirror_json.
type mirrorEdit struct {
	stored mirrorFile
	file   mirrorjson.File
}

// mirrorEdits returns the new content of each mirror_json whose generated lines or decisions must change. Usually one file has both. There
// are two if the lock target writes another file than tf.download names.
func mirrorEdits(g gathered, c choice, verified fact.Facts) (edits []mirrorEdit) {
	record := recordAfter(g, c, verified)
	if g.mirror.isOutdated(c) {
		file := c.file
		if g.record.path == g.mirror.path {
			file.Record = record
			return []mirrorEdit{{g.mirror, file}}
		}
		edits = append(edits, mirrorEdit{g.mirror, file})
	}
	if file := g.record.file; !maps.Equal(file.Record, record) {
		file.Record = record
		edits = append(edits, mirrorEdit{g.record.mirrorFile, file})
	}
	return edits
}
