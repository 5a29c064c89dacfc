package provider

import (
	"slices"
	"strings"
	"unicode"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

var packageName = lazyregexp.New(`^(.+)_v?([^_]+)_([a-z0-9]+)_([a-z0-9]+)\.zip$`)

// SplitFilename parses <stem>_[v]<version>_<os>_<arch>.zip. The stem is normally terraform-provider-<type>.
func SplitFilename(name string) (stem, version string, platform Platform, ok bool) {
	match := packageName.FindStringSubmatch(name)
	if match == nil || !isName(match[1], "_.-", 200) {
		return "", "", Platform{}, false
	}
	return match[1], match[2], Platform{OS: match[3], Arch: match[4]}, true
}

// isName reports whether text has at most limit characters: a letter or number, then letters, numbers, marks and punctuation.
// A regular expression for this takes megabytes to compile, because it repeats the Unicode tables for each character.
func isName(text, punctuation string, limit int) bool {
	characters := []rune(text)
	if len(characters) == 0 || len(characters) > limit {
		return false
	}
	isInvalid := func(c rune) bool {
		return !unicode.In(c, unicode.L, unicode.N, unicode.M) && !strings.ContainsRune(punctuation, c)
	}
	return unicode.In(characters[0], unicode.L, unicode.N) && !slices.ContainsFunc(characters[1:], isInvalid)
}

// platformWords matches a platform in a free-form name. Only a list of systems tells 1.2.3-rc1-linux from 1.2.3-linux-amd64.
const platformWords = `(aix|android|darwin|dragonfly|freebsd|illumos|linux|netbsd|openbsd|plan9|solaris|windows)[-_.]([a-z0-9]+)`

var (
	wordBoundary   = lazyregexp.New(`(^|[-_]|\D\.)v?$`)
	anotherVersion = lazyregexp.New(`\d\.\d+\.\d`)
	platformAfter  = lazyregexp.New(`^[-_.]` + platformWords + `([-_.]|$)`)
	platformBefore = lazyregexp.New(`(?:^|[-_.])` + platformWords + `[-_.]v?$`)
)

// PlatformInFilename returns the platform of a file whose name has the version, a system and an architecture as adjacent
// whole words, such as terraform-provider-teleport-v14.3.1-linux-amd64-bin.zip. Separators, a leading "v" and case are free.
func PlatformInFilename(name string, v Version) (Platform, bool) {
	if _, version, platform, ok := SplitFilename(name); ok && strings.EqualFold(version, v.String()) {
		return platform, true
	}
	before, after, found := strings.Cut(strings.ToLower(name), strings.ToLower(v.String()))
	if !found || !isName(name, "_.+-", 255) {
		return Platform{}, false
	}
	if !wordBoundary.MatchString(before) || anotherVersion.MatchString(before) {
		return Platform{}, false
	}
	match := platformAfter.FindStringSubmatch(after)
	if after == ".zip" { // any other ending could be a prerelease
		match = platformBefore.FindStringSubmatch(before)
	}
	if match == nil {
		return Platform{}, false
	}
	return Platform{OS: match[1], Arch: match[2]}, true
}
