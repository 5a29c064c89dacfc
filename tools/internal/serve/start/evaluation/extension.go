package evaluation

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"strings"

	starlarkjson "go.starlark.net/lib/json"
	"go.starlark.net/starlark"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/rulesarchive"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/wrapper"
)

const (
	extensionsFile = "//tf:extensions.bzl"
	extensionName  = "tf_repositories"
	hubName        = "tf_toolchains"
)

// served is the result of served_settings in tf/private/repositories/hub_settings.bzl.
type served struct {
	Settings          wrapper.Settings `json:"settings"`
	Tool              stage.Program    `json:"tool"` // zero under tf.local
	Manifest          json.RawMessage  `json:"manifest"`
	DefaultMirrorJSON string           `json:"default_mirror_json"`

	facts   fact.Facts // of MODULE.bazel.lock
	request struct {   // of Manifest
		LocalTool       string   `json:"local_tool"`
		OtherMirrorJSON []string `json:"other_mirror_json"`
	}
}

// runExtension runs the module extension from rules, returns the settings that it yields, and passes what it has printed to c.Warn. It
// fails if Bazel would change the facts in MODULE.bazel.lock, or if another Bazel module may require one of the locked packages.
func (c checkout) runExtension(rules rulesarchive.Files) (s served, err error) {
	stored, err := c.readFacts()
	if err != nil {
		return s, err
	}
	i := newInterpreter(rules)
	returned, err := c.callExtension(i)
	if err != nil {
		return s, fmt.Errorf("cannot evaluate the extension: %w", err)
	}
	isSame := func(a, b json.RawMessage) bool { return bytes.Equal(a, b) || fact.Same(a, b) }
	if !maps.EqualFunc(stored, returned.Unescaped(), isSame) {
		return s, unsupported("Bazel would change %s", lockfileName)
	}
	if s, err = c.callSettings(i); err != nil {
		return s, err
	}
	s.facts = stored
	if (c.module.hasOtherDeps || c.options.hasLocalDeps) && hasOtherPackages(stored, s.Settings.Mirror) {
		return s, unsupported("another Bazel module may require a locked package")
	}
	for _, text := range i.printed {
		c.Warn(text)
	}
	return s, nil
}

// readFacts returns the extension's facts in MODULE.bazel.lock. It fails if that file is missing, empty or cut off, even if nothing has to
// be locked.
func (c checkout) readFacts() (fact.Facts, error) {
	file, id := Lockfile(c.Workspace)
	text, err := c.files.read(file)
	if err != nil || strings.TrimSpace(text) == "" {
		return nil, unsupported("%s is missing or empty", lockfileName)
	}
	return lockfile.ParseFacts(file, []byte(text), id)
}

// Lockfile returns the path of a workspace's MODULE.bazel.lock, and the ID of our extension in it.
func Lockfile(workspace string) (string, lockfile.ID) {
	id, _ := lockfile.ParseID(extensionID) // it is valid
	return filepath.Join(workspace, lockfileName), id
}

// callExtension calls the extension's implementation with the root module's tags, and returns the facts that Bazel would write. The
// repositories that it declares are left in i.
func (c checkout) callExtension(i *interpreter) (facts fact.Facts, _ error) {
	extension, err := i.global(extensionsFile, extensionName)
	if err != nil {
		return nil, err
	}
	written, isUsed := c.module.tags[extensionName]
	if !isUsed {
		return nil, unsupported("MODULE.bazel does not use %s", extensionName)
	}
	definition := membersOf(extension)
	tags, err := tagsByClass(definition["tag_classes"], written)
	if err != nil {
		return nil, err
	}
	root := newStruct(starlark.StringDict{"is_root": starlark.True, "name": starlark.String(c.module.name), "tags": tags})
	context := &moduleContext{files: c.files, parse: c.Parse, written: map[string]string{}}
	returned, err := starlark.Call(i.thread, definition["implementation"], starlark.Tuple{context.value(root)}, nil)
	if err == nil {
		err = decode(returned, &facts)
	}
	return facts, err
}

// callSettings calls served_settings in hub_settings.bzl with the description of the hub repository, and decodes the result. callExtension
// must have declared that repository in i.
func (c checkout) callSettings(i *interpreter) (s served, _ error) {
	describe, err := i.global("//tf/private/repositories:hub_settings.bzl", "served_settings")
	if err != nil {
		return s, err
	}
	hub := starlark.String(textOf(i.repositories[hubName]["description"]))
	description, err := starlark.Call(i.thread, starlarkjson.Module.Members["decode"], starlark.Tuple{hub}, nil)
	if err != nil {
		return s, err
	}
	const prefix = canonicalName + "+" + extensionName + "+"
	args := starlark.Tuple{description, starlark.String(c.options.platform), starlark.String(c.options.version), starlark.String(prefix)}
	value, err := starlark.Call(i.thread, describe, args, nil)
	if err != nil {
		return s, err
	}
	if err := decode(value, &s); err != nil {
		return s, err
	}
	return s, json.Unmarshal(s.Manifest, &s.request)
}

// hasOtherPackages reports whether the facts lock a provider or a module that the mirror lacks. The tags of other Bazel modules can only
// add packages, and this is their one trace in the checkout.
func hasOtherPackages(facts fact.Facts, mirror stage.Mirror) bool {
	isOwn := map[string]bool{}
	for _, s := range mirror.Selected {
		isOwn[fact.VerifiedKeyOf(s.Source, s.Version)] = true
	}
	for _, m := range mirror.Modules {
		isOwn[fact.ModulePackageKey(m.Source+"/"+m.Version)] = true
		isOwn[fact.ModulePackageKey(m.Source)] = true // outside a registry
	}
	for key := range facts {
		about := fact.ParseKey(key)
		isRelease := about.Topic == fact.VerifiedTopic || about.Subject == fact.OfModule && about.Topic == fact.PackageTopic
		if isRelease && !isOwn[key] {
			return true
		}
	}
	return false
}
