package xslices

import (
	"maps"
	"slices"
	"strconv"
	"testing"
)

func isOdd(n int) bool { return n%2 == 1 }

func TestResults(t *testing.T) {
	numbers := []int{3, 2, 1, 3}
	if got := Map(numbers, strconv.Itoa); !slices.Equal(got, []string{"3", "2", "1", "3"}) {
		t.Errorf("Map: %v", got)
	}
	if got := Filter(numbers, isOdd); !slices.Equal(got, []int{3, 1, 3}) || numbers[1] != 2 {
		t.Errorf("Filter: %v, of %v", got, numbers)
	}
	if got, all := Prefer(numbers, isOdd), Prefer([]int{4, 2}, isOdd); !slices.Equal(got, []int{3, 1, 3}) || !slices.Equal(all, []int{4, 2}) {
		t.Errorf("Prefer: %v and %v", got, all)
	}
	if got := Distinct(numbers); !slices.Equal(got, []int{1, 2, 3}) || numbers[0] != 3 {
		t.Errorf("Distinct: %v, of %v", got, numbers)
	}
	if got, none := Find(numbers[1:], isOdd), Find([]int{2}, isOdd); got != 1 || none != 0 {
		t.Errorf("Find: %v and %v", got, none)
	}
	if got := Reachable(map[int][]int{1: {2, 3}, 2: {4, 1}, 5: {1}}, 1); !slices.Equal(got, []int{1, 2, 3, 4}) {
		t.Errorf("Reachable: %v", got)
	}
	if !Any(slices.Values([]int{2, 1}), isOdd) || Any(slices.Values([]int{2}), isOdd) {
		t.Error("Any must be true exactly if an element is odd")
	}
	if got := Count(numbers, isOdd); got != 3 {
		t.Errorf("Count: %v", got)
	}
	if got := AppendNew([]int{2}, numbers...); !slices.Equal(got, []int{2, 3, 1}) {
		t.Errorf("AppendNew: %v", got)
	}
	if got := Set(numbers); !maps.Equal(got, map[int]bool{1: true, 2: true, 3: true}) {
		t.Errorf("Set: %v", got)
	}
}

// JSON and digests tell nil from an empty list.
func TestEmptyResults(t *testing.T) {
	if Map([]int{}, strconv.Itoa) != nil || Filter([]int{2}, isOdd) != nil || Set[int](nil) == nil {
		t.Error("an empty list must be nil, and an empty set must not")
	}
}
