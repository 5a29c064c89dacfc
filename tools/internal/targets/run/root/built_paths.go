package root

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/bazel"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
)

// warnOfStoredPaths names the variables through which a plan file points into the build of this checkout. Another checkout
// compares its own build, and terraform then reads this one. Variables that init needs have no other way to get a file.
func warnOfStoredPaths(s *session.Session, plan string) {
	t := s.Target
	for _, key := range slices.Sorted(maps.Keys(t.Env)) {
		name, isVariable := strings.CutPrefix(key, "TF_VAR_")
		isPath := t.Environ.Get(key) != t.Env[key] // a path function is expanded
		if _, isStatic := s.Config.Static[name]; !isVariable || !isPath || isStatic {
			continue
		}
		if _, isStored := tfcli.ReadPlan(plan).Variables[name]; isStored { // an ephemeral one is not
			t.Say("Warning: the plan stores the absolute path in %s. An apply in another checkout reads that path, and cannot check "+
				"its bytes.\nMove the file from env to tfvars_deps of %s.", key, t.Label)
		}
	}
}

// warnOfBazelOutputs names the expressions that read what an earlier build has left behind a convenience symlink.
func warnOfBazelOutputs(s *session.Session) {
	var lines []string
	for _, p := range s.Config.Paths {
		if passesBazelLink(s.Target.Checkout, p.Name) {
			lines = append(lines, fmt.Sprintf("  %s:%d: %s", p.File, p.Line, p.Name))
		}
	}
	if len(lines) == 0 {
		return
	}
	slices.Sort(lines)
	s.Target.Say("Warning: the configuration reads outputs of Bazel that this run does not build, so they may be out of date:\n%s\n"+
		"Use a variable for each path, and name its target in tfvars_deps of %s.", strings.Join(slices.Compact(lines), "\n"), s.Target.Label)
}

// passesBazelLink reports whether a path below the workspace leads through a convenience symlink, whatever --symlink_prefix is.
// The usual ones count before they exist.
func passesBazelLink(checkout, name string) bool {
	elements := strings.Split(name, "/")
	if elements[0] == "bazel-bin" || elements[0] == "bazel-out" {
		return true
	}
	dir := checkout
	for _, element := range elements {
		dir = filepath.Join(dir, element)
		if bazel.IsConvenienceLink(dir) {
			return true
		}
	}
	return false
}
