package fact

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
)

// A catalog of templates may be private, so the lock file has none of their text. It has a digest of each template, whose files are read
// from its package.

// Template is the top level of a directory that a Terragrunt stack copies. A fact has only the first two members. The others are read
// from the package, and were stored in generation 17.
type Template struct {
	Digest     string      `json:"digest,omitempty"` // see Sum
	GitObjects *GitObjects `json:"git_objects,omitempty"`

	Files    map[string]string `json:"files,omitempty"`    // the text of the files that are evaluated, without comments, by name
	Others   []string          `json:"others,omitempty"`   // the names of the other files and directories
	Versions []ToolChoice      `json:"versions,omitempty"` // what its version files ask for

	Commit []byte `json:"commit_object,omitempty"`
	Tag    []byte `json:"tag_object,omitempty"` // if the ref is an annotated tag
}

// HasText reports whether a template has its files in place of their digest.
func (t *Template) HasText() bool { return t.Digest == "" }

// Sum returns the digest of Files, Others and Versions. It is "" for nil.
func (t *Template) Sum() string {
	switch {
	case t == nil:
		return ""
	case t.HasText():
		return fmt.Sprintf("%x", sha256.Sum256(Encode(Template{Files: t.Files, Others: t.Others, Versions: t.Versions})))
	}
	return t.Digest
}

// ToolChoice is a toolfile.Choice.
type ToolChoice struct {
	File    string        `json:"file"`
	Tool    provider.Tool `json:"tool"`
	Version string        `json:"version"`
}

// GitObjects are the commit and the annotated tag of a template's ref. With update_source_with_cas, a unit runs in a directory that is
// named after one of them, so with_mirror recreates them. They hold messages and addresses, so they are fetched like a module.
type GitObjects struct {
	Head    string        `json:"head"` // the ID of the tag, or else of the commit
	Package ModulePackage `json:"package"`
}

const objectsMark = "#git-objects="

// NameFor returns the name of the objects' package, given that of the template. find_packages in remote_modules.bzl must agree.
func (o GitObjects) NameFor(template string) string { return template + objectsMark + o.Head }

// CutObjectsName is the inverse of NameFor. ok is false for any other package.
func CutObjectsName(name string) (template, head string, ok bool) {
	return strings.Cut(name, objectsMark)
}

// ServedPackage is ModulePackage for any package of the mirror, which may be that of GitObjects.
func (f Facts) ServedPackage(name string) (ModulePackage, error) {
	template, head, isObjects := CutObjectsName(name)
	if !isObjects {
		p, _, err := f.ModulePackage(name)
		return p, err
	}
	for key := range f {
		var calls ModuleCalls
		if of, _, _ := CutModuleCallsKey(key); of != template {
			continue
		}
		if _, err := f.read(key, &calls); err != nil {
			return ModulePackage{}, err
		}
		if t := calls.Template; t != nil && t.GitObjects != nil && t.GitObjects.Head == head {
			return t.GitObjects.Package, nil
		}
	}
	return ModulePackage{}, nil
}

// StackOrigin says what has to be confirmed before a call counts as the configuration's own.
type StackOrigin struct {
	// Templates are those of the stack. Each comes after those that lead to it.
	Templates []TemplateRecord
}

// TemplateRecord is the digest of a template, with the key of its fact.
type TemplateRecord struct{ Key, Digest string }

// IsStackKey reports whether a key is that of a stack/ fact, in which generation 18 has stored what a stack's remote templates evaluate to.
// Nothing reads such a fact. A check accepts it, and the next run of the lock target removes it.
func IsStackKey(key string) bool { return strings.HasPrefix(key, "stack/") }
