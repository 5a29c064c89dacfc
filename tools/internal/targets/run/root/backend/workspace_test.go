package backend

import (
	"errors"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

func TestWorkspacePrecedence(t *testing.T) {
	for name, c := range map[string]struct {
		selections
		want      string
		conflicts bool
	}{
		"none":                            {selections{}, "default", false},
		"plain terraform's":               {selections{plain: "blue"}, "blue", false},
		"the target's":                    {selections{own: "green"}, "green", false},
		"both agree":                      {selections{own: "blue", plain: "blue"}, "blue", false},
		"both disagree":                   {selections{own: "green", plain: "blue"}, "green", true},
		"TF_WORKSPACE decides":            {selections{variable: "red", own: "green", plain: "blue"}, "red", false},
		"the attribute decides":           {selections{declared: "prod", own: "prod", plain: "blue"}, "prod", false},
		"a cloud block names its own":     {selections{own: "default", hosted: "app"}, "app", false},
		"a selection among a block's own": {selections{own: "green", hosted: "app"}, "green", false},
	} {
		if c.effective() != c.want || c.conflict() != c.conflicts {
			t.Errorf("%s: got %q, conflict %t", name, c.effective(), c.conflict())
		}
	}
}

// The root declares the workspace prod.
func TestCommandsOfDeclaredWorkspace(t *testing.T) {
	for name, c := range map[string]struct {
		variable, last, command string
		isUpstream              bool
		want                    error
	}{
		"same TF_WORKSPACE":          {variable: "prod", command: "plan"},
		"other TF_WORKSPACE":         {variable: "dev", command: "plan", want: ErrContradiction},
		"read by another root":       {variable: "dev", command: "output", isUpstream: true},
		"selects its own":            {command: "workspace select prod"},
		"selects another":            {command: "workspace select dev", want: ErrContradiction},
		"edited attribute":           {last: "live", command: "apply", want: ErrWorkspaceConflict},
		"edit confirmed by init":     {last: "live", command: "init -reconfigure"},
		"edit confirmed by creation": {last: "live", command: "workspace new prod"},
	} {
		line, err := tfcli.Parse(strings.Fields(c.command), func(string) string { return "" })
		if err != nil {
			t.Fatal(err)
		}
		root := &target.Root{}
		root.IsUpstream = c.isUpstream
		if err := (selections{declared: "prod", variable: c.variable, own: c.last}).checkDeclared(root, line); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}
