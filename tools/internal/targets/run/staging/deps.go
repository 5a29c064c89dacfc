package staging

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
)

// ErrMissingDeps is the kind of error for calls of local modules that no target provides.
var ErrMissingDeps = errors.New("missing dependencies")

// IsModule reports whether a directory has configuration files.
func (m *Module) IsModule(dir string) bool {
	entries, _ := os.ReadDir(dir)
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return !e.IsDir() && filekind.IsConfiguration(e.Name(), m.Tool) })
}

// MissingDeps returns an error that lists the labels to add for some calls, each once. It is nil without calls.
func (m *Module) MissingDeps(calls []config.Call) error {
	lines, seen := map[string]string{}, map[string]bool{}
	for _, call := range calls {
		if !seen[call.Dir] {
			lines[m.attributeFor(call)] += fmt.Sprintf("\n    %q,  # %s:%d: %s", labelOf(call.Dir), call.File, call.Line, call.Address)
		}
		seen[call.Dir] = true
	}
	if len(lines) == 0 {
		return nil
	}
	var text strings.Builder
	for _, attribute := range slices.Sorted(maps.Keys(lines)) {
		fmt.Fprintf(&text, "Add to %s:%s\n", attribute, lines[attribute])
	}
	return fmt.Errorf("%w: the configuration calls local modules that no target provides.\n%s"+
		"To write the BUILD files: %s", ErrMissingDeps, &text, syncCommand)
}

// labelOf returns the customary label of the module in a directory.
func labelOf(dir string) string {
	if dir == "." {
		return "//:module"
	}
	return "//" + dir
}

// attributeFor names the attribute that lacks a call's module. The target of another module is known by its directory only.
func (m *Module) attributeFor(call config.Call) string {
	_, own, _ := strings.Cut(m.Dir, "/")
	dir := path.Dir(call.File)
	switch {
	case dir != path.Clean(own) && !strings.HasPrefix(dir+"/", path.Join(own, "tests")+"/"):
		return "deps of " + labelOf(dir)
	case strings.HasPrefix(call.Address, "test."):
		return "test_deps of " + m.Label
	}
	return "deps of " + m.Label
}
