// Package xslices has the functions on lists that package slices lacks. An empty result is nil, like a list that nothing was appended to.
package xslices

import (
	"cmp"
	"iter"
	"slices"
)

// Map returns what a function makes of each element.
func Map[T, R any](all []T, convert func(T) R) (converted []R) {
	for _, element := range all {
		converted = append(converted, convert(element))
	}
	return converted
}

// Filter returns the elements for which a function is true, in a new list.
func Filter[T any](all []T, keep func(T) bool) (kept []T) {
	for _, element := range all {
		if keep(element) {
			kept = append(kept, element)
		}
	}
	return kept
}

// Prefer returns the elements for which a function is true, or all elements if it is true for none.
func Prefer[T any](all []T, isPreferred func(T) bool) []T {
	if preferred := Filter(all, isPreferred); len(preferred) > 0 {
		return preferred
	}
	return all
}

// Distinct returns each value of a list once, sorted, in a new list.
func Distinct[T cmp.Ordered](all []T) []T { return slices.Compact(slices.Sorted(slices.Values(all))) }

// Find returns the first element for which a function is true, or the zero value.
func Find[T any](all []T, is func(T) bool) (found T) {
	if i := slices.IndexFunc(all, is); i >= 0 {
		return all[i]
	}
	return found
}

// Any is slices.ContainsFunc for a sequence, such as the keys of a map.
func Any[T any](all iter.Seq[T], is func(T) bool) bool {
	for element := range all {
		if is(element) {
			return true
		}
	}
	return false
}

// Count returns the number of elements for which a function is true.
func Count[T any](all []T, is func(T) bool) int { return len(Filter(all, is)) }

// AppendNew is append for the elements that the list does not have yet.
func AppendNew[T comparable](list []T, elements ...T) []T {
	for _, element := range elements {
		if !slices.Contains(list, element) {
			list = append(list, element)
		}
	}
	return list
}

// Set returns a map that is true for the elements. It is never nil, so the caller can add more.
func Set[T comparable](all []T) map[T]bool {
	set := make(map[T]bool, len(all))
	for _, element := range all {
		set[element] = true
	}
	return set
}

// Reachable returns some nodes and all that edges lead to from them, each once, the nearest first.
func Reachable[T comparable](edges map[T][]T, start ...T) (reached []T) {
	isReached := map[T]bool{}
	for queue := slices.Clone(start); len(queue) > 0; queue = queue[1:] {
		if node := queue[0]; !isReached[node] {
			isReached[node] = true
			reached = append(reached, node)
			queue = append(queue, edges[node]...)
		}
	}
	return reached
}
