package savedplan

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func flags(t *testing.T, text string) Flags {
	line, err := tfcli.Parse(strings.Fields("plan "+text), func(string) string { return "" })
	if err != nil {
		t.Fatal(err)
	}
	return FlagsOf(line, "/checkout")
}

func TestCheck(t *testing.T) {
	full := func() Description {
		return Description{
			Outcome: Changes, State: stateaddr.Address{Backend: "s3", Location: "b/dev"}, StateVersion: "l/1", Env: "1",
			Accounts: Accounts{"AWS_PROFILE": "1"},
			Plan:     "1", Configuration: "1", Environment: "1", Tool: "1", Files: "1",
			Outputs: "1", Earlier: map[string]string{"net": "1"}, Kept: map[string]string{"file": "1"},
		}
	}
	for name, c := range map[string]struct {
		edit func(planned, now *Description)
		want Change
	}{
		"nothing":           {func(_, _ *Description) {}, None},
		"another key":       {func(_, now *Description) { now.State.Location = "b/prod" }, OtherState},
		"unknown address":   {func(_, now *Description) { now.State.Location = "" }, None},
		"another account":   {func(_, now *Description) { now.Accounts = nil }, None},
		"newer state":       {func(_, now *Description) { now.StateVersion = "l/2" }, NewerState},
		"own write":         {func(planned, now *Description) { planned.Written, now.StateVersion = "l/2", "l/2" }, OwnWrite},
		"own write undone":  {func(planned, _ *Description) { planned.Written = "l/1" }, OwnWrite},
		"both have written": {func(planned, now *Description) { planned.Written, now.StateVersion = "l/2", "l/3" }, NewerState},
		"env":               {func(_, now *Description) { now.Env = "2" }, EnvAttribute},
		"outputs":           {func(_, now *Description) { now.Outputs = "2" }, EarlierRoot},
		"earlier state":     {func(_, now *Description) { now.Earlier["net"] = "2" }, EarlierRoot},
		"unreadable state":  {func(_, now *Description) { now.Earlier = nil }, EarlierRoot},
		"overwritten file":  {func(_, now *Description) { now.Kept["file"] = "2" }, SharedFile},
		"missing kept file": {func(_, now *Description) { now.Kept = nil }, None},
		"configuration":     {func(_, now *Description) { now.Configuration = "2" }, Configuration},
		"plan file":         {func(_, now *Description) { now.Plan = "" }, Configuration},
		"variable":          {func(_, now *Description) { now.Environment = "2" }, Variable},
		"binary":            {func(_, now *Description) { now.Tool = "2" }, Binary},
		"file":              {func(_, now *Description) { now.Files = "2" }, ModuleFile},
		"damaged record":    {func(planned, _ *Description) { *planned = Description{Upstream: planned.Upstream} }, Configuration},
		"old record": {func(planned, _ *Description) {
			*planned = Description{Local: planned.Local, Upstream: planned.Upstream}
		}, None},
		"old outputs": {func(planned, _ *Description) { planned.Watched = map[string]string{"net": "1"} }, EarlierRoot},
	} {
		planned := full()
		now := full()
		c.edit(&planned, &now)
		if got := Check(planned, now); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// An approval carries over to an equal plan with other upstream outputs, but not to one that would deploy other bytes, or elsewhere.
func TestCheckTarget(t *testing.T) {
	planned := Description{Outcome: Changes, Env: "1", Built: "1", Artifacts: Artifacts{"//fn:zip": "1"}}
	for name, c := range map[string]struct {
		edit func(planned, now *Description)
		want Change
	}{
		"outputs":    {func(_, now *Description) { now.Outputs = "2" }, None},
		"env":        {func(_, now *Description) { now.Env = "2" }, EnvAttribute},
		"provider":   {func(_, now *Description) { now.Built = "2" }, Rebuilt},
		"artifact":   {func(_, now *Description) { now.Artifacts = Artifacts{"//fn:zip": "2"} }, OtherArtifact},
		"old record": {func(planned, _ *Description) { *planned = Description{} }, None},
	} {
		before, now := planned, planned
		c.edit(&before, &now)
		if got := CheckTarget(before, now); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestDecide(t *testing.T) {
	const current, stale = None, ModuleFile
	for _, c := range []struct {
		outcome     Outcome
		change      Change
		plan, apply string // flags; those of apply are in TF_CLI_ARGS unless typed
		typed       bool
		want        Decision
	}{
		{Changes, current, "", "", false, ApplySaved},
		{Changes, current, "-var=n=3", "", false, ApplySaved},
		{Changes, stale, "", "", false, PlanAnew},
		{Changes, stale, "-lock=false", "", false, PlanAnew},
		{Changes, stale, "-var=n=3", "", false, Stop},
		{Changes, stale, "-replace=a.b", "", false, Stop},
		{Changes, stale, "-var=n=3", "-var=n=4", true, PlanAnew},
		{Changes, current, "-var=n=3", "-var=n=4", true, PlanAnew},
		{Changes, current, "-var=n=3", "-refresh=false", true, Stop},
		{Changes, current, "-var=n=3", "-destroy", true, PlanAnew},
		{Changes, stale, "-target=a.b", "-refresh=false", true, PlanAnew},
		{Changes, current, "", "-var=a=1", false, PlanAnew},
		{Changes, current, "-var=a=1", "-var=a=1", false, ApplySaved},
		{Changes, stale, "-var=a=1", "-var=a=1", false, PlanAnew},
		{Empty, current, "-var=a=1", "-var=a=1", false, PlanAnew},
		{Changes, current, "-var=a=1 -var=n=3", "-var=a=1", false, ApplySaved},
		{Changes, stale, "-var=a=1 -var=n=3", "-var=a=1", false, Stop},
		{Changes, current, "-var=n=3", "-target=a.b", false, Stop},
		{Empty, current, "-var=n=3", "", false, ApplyNothing},
		{Empty, NewerState, "-var=n=3", "", false, Stop},
		{Failed, current, "-var-file=typo", "", false, Stop},
		{Failed, current, "-var-file=typo", "-var-file=right", true, PlanAnew},
		{Elsewhere, current, "-var=n=3", "", false, Stop},
		{Speculative, current, "-target=a.b", "", false, PlanAsBefore},
		{Speculative, stale, "-target=a.b", "", false, Stop},
		{"", current, "", "", false, ApplySaved},
		{Changes, stale, "-minimal-refresh", "", false, Stop},
		{Changes, current, "", "-minimal-refresh", true, PlanAnew},
		{Changes, current, "-policies=dir", "-policies other", true, ApplySaved},
		{Failed, current, "-var=a=1", "-var=a=1", false, PlanAnew},
		{Changes, OwnWrite, "", "-auto-approve", false, PlanAnew},
		{Changes, OwnWrite, "-var=n=3", "", false, Stop},
		{Empty, OwnWrite, "-var=n=3", "", false, Stop},
		{Changes, NewerState, "", "", false, PlanAnew},
		{Changes, NewerState, "", "-auto-approve", false, StopForReview},
		{Changes, NewerState, "", "-auto-approve -var=a=1", false, StopForReview},
		{Changes, NewerState, "", "-auto-approve -var=a=1", true, PlanAnew},
		{Changes, NewerState, "-var=n=3", "", false, Stop},
		{Changes, NewerState, "-var=a=1", "-var=a=1", false, StopForReview},
		{Empty, NewerState, "", "-auto-approve", false, PlanAnew},
		{Speculative, NewerState, "-target=a.b", "", false, Stop},
		{"", NewerState, "", "-auto-approve", false, StopForReview},
	} {
		s := Situation{Planned: Description{Outcome: c.outcome, Flags: flags(t, c.plan)}, Change: c.change, Flags: flags(t, c.apply)}
		s.AutoApprove = strings.Contains(c.apply, "-auto-approve")
		if c.typed {
			s.Typed = s.Flags
		}
		if got := Decide(s); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestLostVariable(t *testing.T) {
	s := Situation{Planned: Description{Outcome: Changes, Variables: []string{"TF_VAR_n"}}, Change: Variable}
	if got := Decide(s); got != Stop {
		t.Errorf("unset: got %d", got)
	}
	s.Variables = []string{"TF_VAR_m", "TF_VAR_n"}
	if got := Decide(s); got != PlanAnew {
		t.Errorf("changed: got %d", got)
	}
}

func TestOnlySuccessReleasesFlags(t *testing.T) {
	slot := NewSlot(t.TempDir(), "default")
	for _, c := range []struct{ begun, kept string }{
		{"-refresh=false", ""}, {"-var=n=3", "-var"}, {"", "-var"}, {"-destroy", "-destroy, -var"},
	} {
		if err := slot.Begin(flags(t, c.begun)); err != nil {
			t.Fatal(err)
		}
		saved := slot.Read()
		if saved == nil && c.kept == "" {
			continue
		}
		if saved == nil || saved.Outcome != Failed || saved.Flags.String() != c.kept {
			t.Errorf("after %q: %+v", c.begun, saved)
		}
	}
}

func TestChangedAccounts(t *testing.T) {
	record := Description{Outcome: Changes, Accounts: AccountsOf([]string{"AWS_PROFILE=dev", "KUBECONFIG=a", "TERM=a"})}
	got := record.ChangedAccounts(AccountsOf([]string{"AWS_PROFILE=prod", "AWS_REGION=b", "KUBECONFIG=a", "TERM=b"}))
	if got != "AWS_PROFILE, AWS_REGION" {
		t.Errorf("got %q", got)
	}
}

// Another run plans while an apply waits at its prompt.
func TestPlanSavedDuringApply(t *testing.T) {
	dir := t.TempDir()
	slot := NewSlot(dir, "default")
	save := func(text string) {
		file := filepath.Join(dir, "new")
		saved := Saved{Outcome: Changes, Env: text, File: file}
		if err := errors.Join(fsutil.Save(file, text), slot.Save(saved)); err != nil {
			t.Fatal(err)
		}
	}
	save("confirmed")
	release := slot.Claim()
	applied := slot.Read()
	if err := applied.CopyTo(filepath.Join(dir, "private")); err != nil {
		t.Fatal(err)
	}
	save("newer")
	if err := release(); err != nil {
		t.Fatal(err)
	}
	if got, left := fsutil.Load(applied.File), slot.Read(); got != "confirmed" || left == nil || fsutil.Load(left.File) != "newer" {
		t.Errorf("applied %q, and left %+v", got, left)
	}
}
