package lockfile

import (
	"encoding/json"
	"maps"
	"slices"
)

// sides has the text of one JSON value in each file of a conflict, or "" where it is missing. now is that of the working tree, where the
// user has kept one side or edited the file, and Bazel has run since.
type sides struct{ base, ours, theirs, now string }

// isNew reports whether the working tree has the value of neither side.
func (s sides) isNew() bool { return s.now != s.ours && s.now != s.theirs }

// merge returns the value of the only side that has changed it, and otherwise that of the working tree. It reports false if that
// discards the change of one side. A value that the working tree lacks discards nothing, because Bazel writes it again if it is needed.
func (s sides) merge() (text string, isMerged bool) {
	switch {
	case s.ours == s.theirs:
		return s.now, true
	case s.ours == s.base:
		return s.theirs, true
	case s.theirs == s.base:
		return s.ours, true
	}
	return s.now, s.isNew() || s.now == ""
}

// mergeMembers merges the object of one extension, member by member. It returns "" if none remains.
func (s sides) mergeMembers(merge func(sides) (string, bool)) (text string, isMerged bool) {
	members, isMerged := map[string]string{}, true
	for name, member := range s.members() {
		text, ok := merge(member)
		members[name], isMerged = text, isMerged && ok
	}
	return formatObject(slices.Sorted(maps.Keys(members)), members, 2), isMerged
}

// members returns the sides of each member that one of the objects has.
func (s sides) members() map[string]sides {
	base, ours, theirs, now := membersOf(s.base), membersOf(s.ours), membersOf(s.theirs), membersOf(s.now)
	members := map[string]sides{}
	for _, object := range []map[string]string{ours, theirs, now} {
		for name := range object {
			members[name] = sides{base[name], ours[name], theirs[name], now[name]}
		}
	}
	return members
}

// where keeps the value only in those files whose version is the wanted one.
func (s sides) where(versions sides, wanted string) sides {
	keep := func(text, version string) string {
		if version != wanted {
			return ""
		}
		return text
	}
	return sides{keep(s.base, versions.base), keep(s.ours, versions.ours), keep(s.theirs, versions.theirs), keep(s.now, versions.now)}
}

// membersOf returns the text of each value in an object. Any other text has no members.
func membersOf(object string) map[string]string {
	var values map[string]json.RawMessage
	_ = json.Unmarshal([]byte(object), &values)
	members := map[string]string{}
	for name, value := range values {
		members[name] = string(value)
	}
	return members
}
