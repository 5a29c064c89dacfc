package locktarget

import (
	"fmt"
	"maps"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/git"
)

// recordFile is the mirror_json whose record the extension lays over the facts; see fact.Decisions. Its path is empty if there is none.
type recordFile struct {
	mirrorFile
	inUse       fact.Decisions // the elements that the manifest needed before the run
	stray       []string       // see pin.StrayKeys; the extension may use them, so a check fails
	storedFacts fact.Facts     // of the lockfile, without the record
}

// readRecord finds the record of a checkout, whose facts are still those of the lockfile. A lock target that gathers into another file, or
// into none, starts no record. But it maintains one that exists, which would otherwise undo its upgrades.
func readRecord(co checkout) (recordFile, error) {
	r := recordFile{storedFacts: co.facts}
	switch name := co.Lock.Request.MirrorJSON; name {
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
	r.inUse = pin.RecordInUse(co.obeyed(r.file.Record), co.Lock.Request, co.facts)
	if co.hasFacts {
		r.stray = pin.StrayKeys(r.file.Record, co.Lock.Request.Tool)
	}
	return r, nil
}

// obeyed returns the elements of a record that the extension obeys. Without facts, those are only the commits.
func (co checkout) obeyed(record fact.Decisions) fact.Decisions {
	record = maps.Clone(record)
	maps.DeleteFunc(record, func(key, _ string) bool { return !co.hasFacts && !fact.IsCommitKey(key) })
	return record
}

// recordAfter returns the record of a choice. verified is nil if nothing had to be verified. A decision whose version or commit could not
// be fetched has no fact, and stays as it is.
func recordAfter(g gathered, c choice, verified fact.Facts) fact.Decisions {
	if g.record.path == "" {
		return nil
	}
	facts := factsAfter(g, c, verified)
	record := fact.Decisions{}
	maps.Copy(record, g.record.inUse)
	maps.Copy(record, pin.RecordOf(facts, g.Lock.Request.Tool))
	maps.Copy(record, c.Commits)
	return pin.RecordInUse(g.obeyed(record), c.manifest, facts)
}

// lacks reports whether a check has to fail because the stored record lacks a decision. Up to generation 17 no file has a record, and the
// lockfile decides. An element that nothing uses passes too, since the merge of two sound changes can leave one.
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

// mirrorEdits returns the files whose entries or record have to change. Usually one file has both.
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
