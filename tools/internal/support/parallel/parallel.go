// Package parallel calls a function for the items of a list concurrently, and waits for all calls. A failure ends no other call.
package parallel

import (
	"cmp"
	"sync"
)

// All is the limit with which all calls run at once.
const All = -1

// Each starts the calls in the order of the items. At most limit of them run at a time.
func Each[T any](limit int, items []T, do func(T)) {
	Map(limit, items, func(item T) struct{} { do(item); return struct{}{} })
}

// FirstError is Each for a function that can fail. It returns the first error in the order of the items.
func FirstError[T any](limit int, items []T, do func(T) error) error {
	return cmp.Or(Map(limit, items, do)...)
}

// Map is Each for a function with a result. The results have the order of the items.
func Map[T, R any](limit int, items []T, do func(T) R) []R {
	results, _ := Try(limit, items, func(item T) (R, error) { return do(item), nil })
	return results
}

// Try is Map for a function that can fail. It returns a result and an error for each item.
func Try[T, R any](limit int, items []T, do func(T) (R, error)) ([]R, []error) {
	results, errs := make([]R, len(items)), make([]error, len(items))
	if limit <= All {
		limit = len(items)
	}
	slots := make(chan struct{}, limit)
	var group sync.WaitGroup // unlike an errgroup, it never lets the caller go on after a panic
	for i, item := range items {
		slots <- struct{}{}
		group.Go(func() {
			results[i], errs[i] = do(item)
			<-slots
		})
	}
	group.Wait()
	return results, errs
}
