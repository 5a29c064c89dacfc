package affected

import (
	"cmp"
	"slices"

	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// versionsReason says which provider or remote module of a directory has changed: its version in the record, or its locked package.
func (w *workspace) versionsReason(d *deployed) (reason string) {
	change := w.changes.RecordChangeOf(w.path(d.name))
	old, now := current(change.Old), current(change.Now)
	for _, b := range slices.Concat(now, old) {
		if !old.Of(b.Source).Equal(now.Of(b.Source)) {
			return w.changes.DescribeIn(pin.Short(b.Source, w.Tree.Tool), change.File)
		}
	}
	if w.changes.OfAnyPackage() == "" {
		return ""
	}
	recorded := current(w.Records[d.name])
	for _, b := range recorded {
		reason = cmp.Or(reason, w.changes.OfBlock(b))
	}
	for _, source := range d.providers {
		if len(recorded.Of(source)) == 0 {
			reason = cmp.Or(reason, w.changes.OfProvider(source, ""))
		}
	}
	isRecorded := func(call string) bool {
		source, _ := module.ParseSource(call, w.Tree.Tool) // no record has an invalid one
		return len(recorded.Of(source.Package)) > 0
	}
	if reason == "" && slices.ContainsFunc(d.calls, func(call string) bool { return !isRecorded(call) }) {
		return w.changes.OfAnyPackage() + ", and a module that is not in the directory's " + tfversions.FileName + " may use it"
	}
	return reason
}

// current returns the blocks of a record whose packages a run gets.
func current(r *tfversions.Record) tfversions.Blocks {
	return r.Parts().Where(tfversions.Block.IsCurrent)
}
