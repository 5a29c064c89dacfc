package records

import (
	"context"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
)

// CheckNotDeleted returns the error with which the lock target refuses a directory whose versions file was deleted, as by a generator.
// Asking the lock target is slow, so Git is asked first.
func (r *Reader) CheckNotDeleted(ctx context.Context, dir string) error {
	if r.mirror.MirrorJSON == "" || !r.canAsk(dir) {
		return nil
	}
	if record, _ := r.read(dir); record != nil || len(r.checkout.Deleted(ctx, dir)) == 0 { // see Check
		return nil
	}
	f, _ := r.forecasts(dir) // after an error, Ask refuses to choose between versions
	return f.Deleted
}

// PlaceOf returns where a block can be added to the record of a directory. isKnown is false if locking would not read that block, or if
// the versions are still in a former providers.json, which a new file would hide.
func (r *Reader) PlaceOf(dir string) (p tfversions.Place, isKnown bool) {
	if r.checkout.Dir == "" || dir == "" || r.mirror.MirrorJSON == "" || r.IsFormer() || !r.IsCovered(dir) {
		return p, false
	}
	p, err := r.checkout.PlaceOf(dir)
	return p, err == nil
}

// LastVersion is tfversions.Checkout.LastVersion for a directory whose place is known.
func (r *Reader) LastVersion(ctx context.Context, dir string, a provider.Address) string {
	return r.checkout.LastVersion(ctx, dir, a)
}
