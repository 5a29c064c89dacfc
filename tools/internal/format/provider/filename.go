package provider

import "regexp"

var packageName = regexp.MustCompile(`^([\pL\pN][\pL\pN\pM_.-]{0,199})_v?([^_]+)_([a-z0-9]+)_([a-z0-9]+)\.zip$`)

// SplitFilename parses <stem>_[v]<version>_<os>_<arch>.zip. The stem is normally terraform-provider-<type>.
func SplitFilename(name string) (stem, version string, platform Platform, ok bool) {
	match := packageName.FindStringSubmatch(name)
	if match == nil {
		return "", "", Platform{}, false
	}
	return match[1], match[2], Platform{OS: match[3], Arch: match[4]}, true
}
