package mirrorjson

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// Package is one line of the generated part of the file: a version that the extension has to declare. It names no directory, and selects
// nothing. Releases up to generation 18 reject its members.
//
//	{"provider": "hashicorp/aws", "version": "6.2.0"}
//	{"package": "acme/net/aws//modules/subnet", "version": "1.1.0"}
//	{"package": "git::https://git.acme.dev/dns.git?ref=main&locked_commit=af9631a4…"}
//
// The commit of a Git ref without locked_commit is in the record.
type Package struct {
	Provider string // without the tool's default host
	Module   string // likewise, and with the subdirectory that is called
	Version  string // empty for a module outside registries
}

func (p Package) isValid() bool {
	if (p.Provider == "") == (p.Module == "") {
		return false
	}
	if !fact.IsRegistryModule(p.Module) {
		return p.Version == ""
	}
	version := p.Version
	if p.Module != "" {
		version = strings.TrimPrefix(version, "v")
	}
	_, err := provider.ParseVersion(version)
	return err == nil && p.Version != ""
}

// String returns the line of the package.
func (p Package) String() string {
	line := fmt.Sprintf(`{"provider": %s`, fact.Encode(p.Provider))
	if p.Module != "" {
		line = fmt.Sprintf(`{"package": %s`, fact.Encode(p.Module))
	}
	if p.Version != "" {
		line += fmt.Sprintf(`, "version": %s`, fact.Encode(p.Version))
	}
	return line + "}"
}

// Distinct returns the packages in the order of the file, each once. Providers come first.
func Distinct(packages []Package) []Package {
	return slices.Compact(slices.SortedFunc(slices.Values(packages), func(a, b Package) int {
		byPrecedence := provider.CompareVersions(a.Version, b.Version)
		return cmp.Or(cmp.Compare(a.Module, b.Module), cmp.Compare(a.Provider, b.Provider), byPrecedence, cmp.Compare(a.Version, b.Version))
	}))
}
