package records

import (
	"context"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
)

// CheckNotDeleted returns the error with which the lock target would refuse dir, because its locked.tfversions was deleted, as by a
// generator. The forecast is slow, so CheckNotDeleted asks for it only if dir has no record and Git shows a deleted file. It returns nil
// without a mirror_json, outside the checkout, and if the forecast fails.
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

// PlaceOf returns where a block can be added to the record of a directory. isKnown is false if the lock target would not read that block,
// or if the versions are still in a providers.json of the former format, which a new file would hide. It is also false without a checkout
// or a mirror_json, for an unknown directory, and after an error. PlaceOf may make the slow forecast.
func (r *Reader) PlaceOf(dir string) (p tfversions.Place, isKnown bool) {
	if r.checkout.Dir == "" || dir == "" || r.mirror.MirrorJSON == "" || r.IsFormer() || !r.IsCovered(dir) {
		return p, false
	}
	p, err := r.checkout.PlaceOf(dir)
	return p, err == nil
}

// LastVersion returns the version of a provider in the latest commit in which the directory had it, or "". It is only for advice, because a
// clone may lack that commit. Call it only if PlaceOf knows the directory's place.
func (r *Reader) LastVersion(ctx context.Context, dir string, a provider.Address) string {
	return r.checkout.LastVersion(ctx, dir, a)
}
