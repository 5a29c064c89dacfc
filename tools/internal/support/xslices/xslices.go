// Package xslices has the functions on lists that package slices lacks. An empty result is nil, like a list that nothing was appended to.
package xslices

import "slices"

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
