package trust

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/printable"
)

// maxSums is the length in bytes of a SHA256SUMS that is read. The longest real one has some ten KiB.
const maxSums = 256 << 10

// stemPrefix and the provider type form the usual stem of a package's file name.
const stemPrefix = "terraform-provider-"

// sums is a SHA256SUMS as it concerns one version of one provider. Each line is a SHA-256 in hex, white space,
// and the name of a file.
//
// A package's file is named terraform-provider-<type>_[v]<version>_<os>_<arch>.zip. Names are compared byte for
// byte, as terraform and tofu do: a line for *<name> or ./<name>, which sha256sum also writes, is for another file.
// Only the case of a prerelease may differ; see spelling. Of two lines for one package, the first counts. Lines that have no
// hash and name are ignored.
type sums struct {
	number   string                       // the version as the names spell it
	packages map[provider.Platform]string // SHA-256 in lower-case hex
	other    []string                     // hashes of all other files, sorted
	names    map[string]string            // name of the first file with a hash
	lines    []sumsLine                   // the first one of each name, in order
}

type sumsLine struct{ hash, name string }

func readSums(document []byte, stem string, version provider.Version) *sums {
	var lines []sumsLine
	for line := range strings.Lines(string(document)) {
		if fields := strings.Fields(line); len(fields) >= 2 && provider.IsSHA256(strings.ToLower(fields[0])) {
			lines = append(lines, sumsLine{strings.ToLower(fields[0]), fields[1]})
		}
	}
	s := &sums{number: spelling(lines, version), packages: map[provider.Platform]string{}, other: []string{}, names: map[string]string{}}
	seen := map[string]bool{}
	for _, line := range lines {
		hash, name := line.hash, line.name
		s.names[hash] = cmp.Or(s.names[hash], name)
		if !seen[name] {
			seen[name] = true
			s.lines = append(s.lines, line)
		}
		switch platform, ok := platformOf(name, stem, s.number); {
		case ok && s.packages[platform] == "":
			s.packages[platform] = hash
		case !ok || s.packages[platform] != hash:
			s.other = append(s.other, hash)
		}
	}
	slices.Sort(s.other)
	s.other = slices.Compact(s.other)
	return s
}

// spelling returns the version as a list writes it. OpenTofu's registry lists 3.2.7-dev for files named 3.2.7-DEV. In a list with
// several spellings they are different versions.
func spelling(lines []sumsLine, version provider.Version) string {
	exact, found := version.String(), ""
	_, metadata, _ := strings.Cut(exact, "+")
	for _, line := range lines {
		_, number, _, ok := provider.SplitFilename(line.name)
		// Letters outside ASCII that fold to those of a version, such as the Kelvin sign, are longer.
		isSame := ok && len(number) == len(exact) && strings.EqualFold(number, exact) && strings.HasSuffix(number, metadata)
		if !isSame {
			continue
		}
		if found != "" && found != number {
			return exact
		}
		found = number
	}
	return cmp.Or(found, exact)
}

// fileName returns the name of a package's file. platform may be a "*".
func fileName(providerType string, version provider.Version, platform string) string {
	return stemPrefix + providerType + "_" + version.String() + "_" + platform + ".zip"
}

// platformOf returns the platform of a package's file if the name has this stem and version.
func platformOf(name, stem, version string) (provider.Platform, bool) {
	found, number, platform, ok := provider.SplitFilename(name)
	return platform, ok && found == stem && number == version
}

// onlyStem returns the stem that all packages of the version share, or "" if there is none or several.
func (s *sums) onlyStem() (only string) {
	for _, name := range s.names {
		if stem, number, _, ok := provider.SplitFilename(name); ok && number == s.number {
			if only != "" && only != stem {
				return ""
			}
			only = stem
		}
	}
	return only
}

// byPlatform returns the hashes of the files whose names have the version and a platform, in whatever form.
func (s *sums) byPlatform(version provider.Version) map[provider.Platform][]string {
	hashes := map[provider.Platform][]string{}
	for _, line := range s.lines {
		if platform, ok := provider.PlatformInFilename(line.name, version); ok {
			hashes[platform] = append(hashes[platform], line.hash)
		}
	}
	return hashes
}

// files names some files of the list, for messages.
func (s *sums) files() string {
	names := slices.Sorted(maps.Values(s.names))
	if len(names) == 0 {
		return "no file"
	}
	return printable.Short(strings.Join(names[:min(len(names), 3)], ", "), 300)
}
