package savedplan

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/process"
)

func TestDecideWithToken(t *testing.T) {
	for _, c := range []struct {
		outcome     Outcome
		change      Change
		plan, apply string // the other flags; those of apply are in TF_CLI_ARGS
		token       string // how apply gets it
		want        Decision
	}{
		{Changes, None, "", "", "flag", ApplySaved},
		{Changes, None, "", "", "variable", ApplySaved},
		{Changes, None, "", "", "", StopMissing},
		{Changes, None, "-destroy", "", "flag", PlanAnew},
		{Changes, None, "-var=n=3", "", "flag", Stop},
		{Changes, None, "-var=n=3", "", "variable", ApplySaved},
		{Changes, None, "-var=n=3", "-var=n=3", "flag", ApplySaved},
		{Changes, ModuleFile, "", "", "flag", PlanAnew},
		{Changes, ModuleFile, "", "", "", Stop},
		{Empty, None, "", "", "", ApplyNothing},
		{Speculative, None, "-target=a.b", "", "", StopMissing},
	} {
		planned := Description{Outcome: c.outcome, Flags: flags(t, c.plan), Ephemeral: Ephemeral{"token"}, Variables: []string{Given("token")}}
		s := Situation{Planned: planned, Change: c.change, Flags: flags(t, c.apply)}
		if c.token != "" {
			s.Variables = []string{Given("token")}
		}
		if c.token == "flag" {
			s.Renewing = flags(t, "-var=token=new")
		}
		if got := Decide(s); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestEnvironmentWithoutToken(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token.tfvars")
	if err := os.WriteFile(file, []byte(`token = "a"`), 0o600); err != nil {
		t.Fatal(err)
	}
	unresolved := func(line tfcli.CommandLine) tfcli.CommandLine { return line }
	base := process.Env{"TF_CLI_ARGS=-lock=false", "TF_VAR_size=1"}
	varFile := "-var-file='" + filepath.ToSlash(file) + "'"
	for variable, isInput := range map[string]bool{
		"TF_VAR_token=a":                            false,
		"TF_CLI_ARGS_apply=-var 'token=a b'":        false,
		"TF_CLI_ARGS_plan=" + varFile:               false,
		"TF_VAR_tokens=a":                           true,
		"TF_CLI_ARGS_plan=-var=token=a -var=size=2": true,
	} {
		with := append(slices.Clone(base), variable)
		e := Ephemeral{"token"}
		if got := !slices.Equal(e.Environment(with, unresolved), e.Environment(base, unresolved)); got != isInput {
			t.Errorf("%s is an input: %t", variable, got)
		}
		if got := Ephemeral(nil).Environment(with, unresolved); !slices.Equal(got, with.Only("TF_")) { // as existing records have it
			t.Errorf("without ephemeral variables: %q", got)
		}
	}
}
