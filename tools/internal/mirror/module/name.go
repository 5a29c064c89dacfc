package module

import (
	"path"
	"strings"
)

// HasName reports whether people would call the module by a name: vpc for acme/vpc/aws, and for a Git repository that ends in /vpc.git.
func (s Source) HasName(name string) bool {
	switch {
	case s.IsRegistry():
		return strings.EqualFold(path.Base(path.Dir(s.Package)), name)
	case s.IsGit():
		return strings.EqualFold(strings.TrimSuffix(path.Base(s.Repository()), ".git"), name)
	}
	return false
}

// Repository returns what all refs of a Git source have in common. For any other source, it is the package.
func (s Source) Repository() string {
	if !s.IsGit() {
		return s.Package
	}
	repository, _, _ := strings.Cut(s.Package, "?")
	return repository
}

// Ref returns the branch, tag or commit of a Git source. It is empty for the default branch, and for any other source.
func (s Source) Ref() string {
	if !s.IsGit() {
		return ""
	}
	return s.git.ref
}
