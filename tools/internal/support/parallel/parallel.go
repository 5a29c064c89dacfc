// Package parallel calls a function for the items of a list concurrently, and waits for all calls. A failure ends no other call.
package parallel

import "golang.org/x/sync/errgroup"

// All is the limit with which all calls run at once.
const All = -1

// Each starts the calls in the order of the items. At most limit of them run at a time.
func Each[T any](limit int, items []T, do func(T)) {
	Map(limit, items, func(item T) struct{} { do(item); return struct{}{} })
}

// Map is Each for a function with a result. The results have the order of the items.
func Map[T, R any](limit int, items []T, do func(T) R) []R {
	results, _ := Try(limit, items, func(item T) (R, error) { return do(item), nil })
	return results
}

// Try is Map for a function that can fail. It returns a result and an error for each item.
func Try[T, R any](limit int, items []T, do func(T) (R, error)) ([]R, []error) {
	results, errs := make([]R, len(items)), make([]error, len(items))
	var group errgroup.Group
	group.SetLimit(limit)
	for i, item := range items {
		group.Go(func() error {
			results[i], errs[i] = do(item)
			return nil
		})
	}
	_ = group.Wait() // the errors are in errs
	return results, errs
}
