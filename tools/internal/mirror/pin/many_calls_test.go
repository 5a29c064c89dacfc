package pin_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// This test is not parallel, because it counts the memory that the whole process allocates.
func TestUnchangedLockGrowsWithTheCalls(t *testing.T) {
	const few, many, maxGrowth = 40, 400, 20 // append wastes more for a long slice than for a short one
	for name, prepare := range map[string]func(r *repository, calls string){
		"in a root module": func(r *repository, calls string) {
			r.root("prod", calls)
			r.commitFirstLock()
		},
		"in a library": func(r *repository, calls string) {
			r.root("prod", "../library")
			r.library("library", widget+"; "+calls)
			r.commitFirstLock()
		},
		"with nested calls, in a merge": func(r *repository, calls string) {
			r.publish("acme/subnet/aws 1.0.0", "acme/subnet/aws 1.1.0", "acme/net/aws 1.0.0 requires acme/subnet/aws ~> 1.0")
			r.root("dev", "acme/subnet/aws 1.1.0")
			r.root("qa", "acme/subnet/aws 1.0.0")
			r.root("prod", calls)
			r.commitFirstLock()
			r.merge(func() {}, func() {})
		},
	} {
		allocated := func(count int) uint64 {
			var calls []string
			for i := range count {
				calls = append(calls, fmt.Sprintf("call%d=%s", i, net))
			}
			r := newRepository(t)
			r.publish("acme/widget 1.0.0", "acme/net/aws 1.0.0")
			prepare(r, strings.Join(calls, "; "))

			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := r.run(r.parseFlags(""))
			runtime.ReadMemStats(&after)
			r.must(err)
			return after.TotalAlloc - before.TotalAlloc
		}
		if small, large := allocated(few), allocated(many); large > maxGrowth*small {
			t.Errorf("%s: %d bytes for %d calls, and %d for %d", name, small, few, large, many)
		}
	}
}

// commitFirstLock is lockAndCommit without checkInvariant, which is slow for many calls.
func (r *repository) commitFirstLock() {
	result, err := r.run(r.parseFlags(""))
	r.must(err)
	r.tree = result.written
	r.commit()
}
