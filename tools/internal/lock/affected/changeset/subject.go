package changeset

import (
	"path"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// subject is what a statement in a file is about.
type subject struct {
	kind    subjectKind
	source  string
	version string // empty: all versions
}

type subjectKind int

const (
	ofAnything subjectKind = iota
	ofTerragrunt
	ofLibraries
	ofProvider
	ofModule
	ofModulePackage // its source and version are the parts of that package's name in facts
)

var (
	anything          = subject{kind: ofAnything}
	terragruntRelease = subject{kind: ofTerragrunt}
	// libraries is what other extensions and repository rules are told, such as go.mod. They can only change their own repositories.
	libraries = subject{kind: ofLibraries}
)

// String names a provider, a module or a package for a reason.
func (s subject) String() string {
	noun := map[subjectKind]string{ofProvider: "provider", ofModule: "module", ofModulePackage: "the package of"}[s.kind]
	return strings.TrimSpace(noun + " " + s.source + " " + s.version)
}

func (s subject) at(version string) subject {
	s.version = version
	return s
}

// providerSubject returns one subject for all spellings of a source, with or without a constraint. An invalid source may mean anything.
func (c *Set) providerSubject(entry string) subject {
	dir, name := path.Split(entry)
	name, _, _ = strings.Cut(name, ":")
	if a, err := provider.ParseAddress(strings.TrimSpace(dir+name), c.Tool); err == nil {
		return subject{kind: ofProvider, source: a.String()}
	}
	return anything
}

// MayName reports whether a requirement, such as "hashicorp/aws:~> 6.0", is invalid or names a provider.
func (c *Set) MayName(entry string, a provider.Address) bool {
	about := c.providerSubject(entry)
	return about == anything || about == c.providerSubject(a.String())
}

func (c *Set) moduleSubject(source string) subject {
	if parsed, err := module.ParseSource(source, c.Tool); err == nil {
		return subject{kind: ofModule, source: module.WithoutCommit(parsed.Package)}
	}
	return anything
}

func packageSubject(source, version string) subject { return subject{ofModulePackage, source, version} }

// statements are the contents of a file.
type statements map[subject][]string

func (s statements) add(about subject, value any) {
	s[about] = append(s[about], string(fact.Encode(value)))
}
