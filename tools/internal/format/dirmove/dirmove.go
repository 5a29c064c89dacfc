// Package dirmove finds the directories of a workspace that were moved; a copy is only added. Versions and state addresses follow a move, so it
// takes evidence: similar content. Paths are relative to the workspace, with slashes, and the top directory is ".".
package dirmove

import (
	"maps"
	"path"
	"slices"
)

// Moves has the present path of each moved directory, by its former path.
type Moves map[string]string

// Former returns the path that a directory had. That is dir itself unless it has moved.
func (m Moves) Former(dir string) string {
	for old, now := range m {
		if now == dir {
			return old
		}
	}
	return dir
}

// Present returns the path that a former directory has now. That is dir itself unless it has moved.
func (m Moves) Present(dir string) string {
	if now, isMoved := m[dir]; isMoved {
		return now
	}
	return dir
}

// Find pairs directories that are gone with new ones of similar content. Each must be the other's best match, so a directory with two
// equally good matches has not moved.
func Find(gone, added map[string]Content) Moves {
	gone = maps.Clone(gone)
	added = maps.Clone(added)
	moves := Moves{}
	for {
		found := mutualMatches(gone, added)
		if len(found) == 0 {
			return moves
		}
		for old, now := range found { // the others may be unambiguous without these
			moves[old] = now
			delete(gone, old)
			delete(added, now)
		}
	}
}

func mutualMatches(gone, added map[string]Content) Moves {
	moves := Moves{}
	for old, content := range gone {
		matches := bestMatches(old, content, added)
		if len(matches) != 1 {
			continue
		}
		now := matches[0]
		if slices.Equal(bestMatches(now, added[now], gone), []string{old}) {
			moves[old] = now
		}
	}
	return moves
}

// bestMatches returns the similar directories that rank highest, sorted. The environments of one service often have nearly identical
// files, so an equal name counts before the content, and the rest of the path after it.
func bestMatches(dir string, content Content, others map[string]Content) (matches []string) {
	var best []float64
	for name, other := range others {
		if !content.resembles(other) {
			continue
		}
		rank := []float64{0, overlap(content.all, other.all), float64(SharedEnds(dir, name))}
		if path.Base(dir) == path.Base(name) {
			rank[0] = 1
		}
		switch slices.Compare(rank, best) {
		case 1:
			best = rank
			matches = []string{name}
		case 0:
			matches = append(matches, name)
		}
	}
	slices.Sort(matches)
	return matches
}

// SharedEnds returns how many bytes two names have in common at their beginning and at their end.
func SharedEnds(a, b string) int {
	shorter := min(len(a), len(b))
	var prefix, suffix int
	for prefix < shorter && a[prefix] == b[prefix] {
		prefix++
	}
	for prefix+suffix < shorter && a[len(a)-1-suffix] == b[len(b)-1-suffix] {
		suffix++
	}
	return prefix + suffix
}
