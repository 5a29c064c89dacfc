package rootset

import "slices"

// withdraw leaves the rules of some roots as they are, and writes none for those that lack one. It returns the roots that remain.
func withdraw(all []*Root, isWithdrawn func(*Root) bool) []*Root {
	for _, r := range all {
		if isWithdrawn(r) {
			r.isWithdrawn = true
			r.Environment = nil
			r.evaluated = nil
		}
	}
	isDropped := func(r *Root) bool { return r.isWithdrawn && r.Rule == nil }
	for _, r := range all {
		if isDropped(r) {
			r.pkg.roots = slices.DeleteFunc(r.pkg.roots, isDropped)
		}
	}
	return slices.DeleteFunc(all, isDropped)
}
