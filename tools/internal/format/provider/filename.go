package provider

import (
	"regexp"
	"strings"
)

var packageName = regexp.MustCompile(`^([\pL\pN][\pL\pN\pM_.-]{0,199})_v?([^_]+)_([a-z0-9]+)_([a-z0-9]+)\.zip$`)

// SplitFilename parses <stem>_[v]<version>_<os>_<arch>.zip. The stem is normally terraform-provider-<type>.
func SplitFilename(name string) (stem, version string, platform Platform, ok bool) {
	match := packageName.FindStringSubmatch(name)
	if match == nil {
		return "", "", Platform{}, false
	}
	return match[1], match[2], Platform{OS: match[3], Arch: match[4]}, true
}

// platformWords matches a platform in a free-form name. Only a list of systems tells 1.2.3-rc1-linux from 1.2.3-linux-amd64.
const platformWords = `(aix|android|darwin|dragonfly|freebsd|illumos|linux|netbsd|openbsd|plan9|solaris|windows)[-_.]([a-z0-9]+)`

var (
	plainName      = regexp.MustCompile(`^[\pL\pN][\pL\pN\pM_.+-]{0,254}$`)
	wordBoundary   = regexp.MustCompile(`(^|[-_]|\D\.)v?$`)
	anotherVersion = regexp.MustCompile(`\d\.\d+\.\d`)
	platformAfter  = regexp.MustCompile(`^[-_.]` + platformWords + `([-_.]|$)`)
	platformBefore = regexp.MustCompile(`(?:^|[-_.])` + platformWords + `[-_.]v?$`)
)

// PlatformInFilename returns the platform of a file whose name has the version, a system and an architecture as adjacent
// whole words, such as terraform-provider-teleport-v14.3.1-linux-amd64-bin.zip. Separators, a leading "v" and case are free.
func PlatformInFilename(name string, v Version) (Platform, bool) {
	if _, version, platform, ok := SplitFilename(name); ok && strings.EqualFold(version, v.String()) {
		return platform, true
	}
	before, after, found := strings.Cut(strings.ToLower(name), strings.ToLower(v.String()))
	if !found || !plainName.MatchString(name) {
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
