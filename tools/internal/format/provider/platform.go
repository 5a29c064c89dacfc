package provider

import (
	"fmt"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// Platform is a system and a processor, in Go's words, as registries name them. It is comparable.
type Platform struct {
	OS   string // as GOOS: linux, darwin, windows, …
	Arch string // as GOARCH: amd64, arm64, …
}

// platformPattern leaves the lists of systems and processors open: each Go release may add some.
var platformPattern = lazyregexp.New(`^([a-z0-9]+)_([a-z0-9]+)$`)

// ParsePlatform reads <os>_<arch>, in lower case.
func ParsePlatform(text string) (Platform, error) {
	match := platformPattern.FindStringSubmatch(text)
	if match == nil {
		return Platform{}, fmt.Errorf("platform %q is not <os>_<arch> in lower case, such as linux_amd64", text)
	}
	return Platform{OS: match[1], Arch: match[2]}, nil
}

// String returns <os>_<arch>.
func (p Platform) String() string { return p.OS + "_" + p.Arch }

// MarshalText makes platforms names of JSON objects.
func (p Platform) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText is ParsePlatform.
func (p *Platform) UnmarshalText(text []byte) (err error) {
	*p, err = ParsePlatform(string(text))
	return err
}
