package root

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// missingError refuses a plan whose ephemeral variables have lost their values. The tool would fail only after before_apply, or
// use their defaults.
type missingError struct{ names []string }

func (e *missingError) reason() string {
	return "no value for the ephemeral " + savedplan.Given(strings.Join(e.names, ", "+savedplan.Given("")))
}

func (e *missingError) Error() string {
	return fmt.Sprintf("%s. A plan does not keep such values. Nothing was applied, and the plan stays valid.\nSet TF_VAR_%s, and apply again",
		e.reason(), strings.Join(e.names, " and TF_VAR_"))
}

// checkEphemeral stops an apply that lacks an ephemeral value which its plan had.
func checkEphemeral(s *session.Session, planned savedplan.Description) error {
	present, err := presentVariables(s)
	if names := planned.Missing(present); err == nil && len(names) > 0 {
		return &missingError{names}
	}
	return err
}

// presentVariables returns the TF_VAR_* variables of the caller that the module declares, and the ephemeral variables with a value.
func presentVariables(s *session.Session) (names []string, err error) {
	t := s.Target
	if len(t.Shell.Only("TF_VAR_"))+len(t.Ephemeral) == 0 {
		return nil, nil
	}
	declared, err := s.Variables()
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		if len(t.Shell.Only("TF_VAR_"+name+"=")) > 0 {
			names = append(names, "TF_VAR_"+name)
		}
		if declared[name].Assigned && slices.Contains(t.Ephemeral, name) {
			names = append(names, savedplan.Given(name))
		}
	}
	return names, err
}

// recordedVariables returns savedplan.Description.Variables. An ephemeral value may come from another source at the apply.
func recordedVariables(s *session.Session) ([]string, error) {
	names, err := presentVariables(s)
	return slices.DeleteFunc(names, func(name string) bool {
		return slices.Contains(s.Target.Ephemeral, strings.TrimPrefix(name, "TF_VAR_"))
	}), err
}

// environmentInputs returns the environment variables that a plan depends on. A shell may have the token of another root, too.
func environmentInputs(s *session.Session, planned savedplan.Description) (process.Env, error) {
	resolve := func(line tfcli.CommandLine) tfcli.CommandLine { return line.Resolve(s.Target.Caller, s.Target.Source) }
	environ := s.Runner.Environ
	if planned.NoPluginDirs {
		environ = withoutPluginDirs(environ)
	}
	environ = planned.Ephemeral.Environment(environ, resolve)
	if !planned.OnlyDeclared || len(environ.Only("TF_VAR_")) == 0 {
		return environ, nil
	}
	declared, err := s.Variables()
	prefixes := []string{"TF_CLI_ARGS"}
	for name := range declared {
		prefixes = append(prefixes, "TF_VAR_"+name+"=")
	}
	return environ.Only(prefixes...), err
}

// withoutPluginDirs removes the flags that with_mirror adds. A root's automatic init ignores them, and uses the root's own providers.
func withoutPluginDirs(environ process.Env) process.Env {
	const name = "TF_CLI_ARGS_init"
	line, err := tfcli.ParseFlags("init", environ.Get(name))
	if err != nil {
		return environ
	}
	rest := line.Without("plugin-dir").Args()
	if len(rest) == 0 {
		return environ.Without(name + "=")
	}
	return environ.With(name, strings.Trim(fmt.Sprintf("%q", rest), "[]"))
}
