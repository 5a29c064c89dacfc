package gather

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const updated = `[
  "acme/hand:1.0.0",
  "acme/<b>\u00e9",
  {
    "entry": "hashicorp/other",
    "wanted_by": [
      "main.tf: any version"
    ]
  },
  {
    "entry": "x/y:~> 1.0",
    "wanted_by": [
      "main.tf: ~> 1.0"
    ]
  }
]
`

func TestUpdate(t *testing.T) {
	t.Parallel()
	job := jobIn(write(t, requires("x/y", "~> 1.0")+"resource \"other_x\" \"y\" {}\n"), ".")
	const old = "\ufeff" + `[{"entry": "x/gone"}, "acme/hand:1.0.0",
		{"entry": "x/y:1.0.0", "wanted_by": ["a"]}, "acme/<b>\u00e9"]`
	for _, before := range []string{old, updated} { // a second run changes nothing
		_, text, err := runOn(t, job, before)
		equal(t, err, nil)
		equal(t, text, updated)
	}
	// A file that is something else is not overwritten.
	for _, other := range []string{
		`{}`, `null`, `[1]`, `["a", null]`, `[{"entry": "a", "wanted": []}]`, `[{"wanted_by": []}]`, `["a"] x`, `[["a"]]`,
	} {
		if _, text, err := runOn(t, job, other); err == nil || text != other {
			t.Errorf("%s became %s", other, text)
		}
	}
}

// What modules that are not installed here once required must not get lost.
func TestUpdateLosesNothing(t *testing.T) {
	t.Parallel()
	job := jobIn(write(t, "-- prod/main.tf --\nmodule \"vpc\" {\n  source = \"acme/vpc/aws\"\n}\n"), "prod")
	for wanted, lost := range map[string]bool{
		"prod: module.vpc: main.tf: ~> 5.0": true, "prod: module.vpc.module.x: main.tf: ~> 5.0": true,
		"prod: module.vpc2: main.tf: ~> 5.0": false, "module.vpc: main.tf: ~> 5.0": false, "prod/main.tf: ~> 5.0": false,
	} {
		_, text, err := runOn(t, job, `[{"entry": "hashicorp/aws:~> 5.0", "wanted_by": ["`+wanted+`"]}]`)
		if lost != (err != nil) || lost && !strings.Contains(err.Error(), wanted) {
			t.Errorf("%s: %s, %v", wanted, text, err)
		}
	}
}

func TestGeneratedListIsCheckedAndNeverWritten(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		`[{"provider": "x/y", "version": "1.0.0"}]`,
		`[{"entry": "x/y:~> 1.0", "wanted_by": ["a/main.tf: ~> 1.0"]}, {"entry": "x/y:1.0.0", "wanted_by": ["pin of a"]}]`,
		`[{"entry": "x/y:~> 1.0", "wanted_by": ["a/main.tf: ~> 1.0"]}, {"entry": "x/z:1.0.0", "wanted_by": ["state of a"]}]`,
		`[{"entry": "x/y:~> 1.0", "wanted_by": ["a/main.tf: ~> 1.0", "live/terragrunt.hcl: a/main.tf: ~> 1.0"]}]`,
	} {
		dir := write(t, "-- a/main.tf --\n"+requires("x/y", "~> 1.0")+"-- b/main.tf --\n"+requires("x/y", "~> 2.0"))
		if _, after, err := runOn(t, jobIn(dir, "b"), text); !errors.Is(err, ErrGenerated) || after != text {
			t.Errorf("%s became %s: %v", text, after, err)
		}
		for root, passes := range map[string]bool{"a": true, "b": false} {
			job := jobIn(dir, root)
			job.Check = true
			if o, _, err := runOn(t, job, text); err != nil || (o.Diff == "") != passes {
				t.Errorf("%s with %s: %+v, %v", root, text, o, err)
			}
		}
	}
}

func TestCheckFollowsTheRecord(t *testing.T) {
	t.Parallel()
	const lines = `[{"provider": "x/y", "version": "1.0.0"}, {"provider": "x/y", "version": "2.0.0"},
		{"package": "x/net/aws", "version": "1.0.0"}, {"package": "x/net/aws", "version": "1.1.0"}]`
	facts := fact.Facts{}
	for version, constraint := range map[string]string{"1.0.0": "~> 1.0", "1.1.0": "~> 2.0"} {
		facts[fact.ModuleCallsKey("registry.terraform.io/x/net/aws/"+version, "")] = fact.Encode(
			fact.ModuleCalls{Tool: "terraform", Providers: map[string]string{"x/y": constraint}})
	}
	record := func(provider, module string) string {
		return "-- a/locked.tfversions --\nid = \"3fa29c1e\"\nprovider \"x/y\" {\n  version = \"" + provider + "\"\n}\n" +
			"module \"x/net/aws\" {\n  version = \"" + module + "\"\n}\n"
	}
	for files, passes := range map[string]bool{
		"": true, record("1.0.0", "1.0.0"): true, record("2.0.0", "1.1.0"): true,
		record("2.0.0", "1.0.0"): false, record("1.5.0", "1.0.0"): false, record("1.0.0", "1.2.0"): false,
	} {
		job := jobIn(write(t, "-- a/main.tf --\nmodule \"net\" {\n  source = \"x/net/aws\"\n  version = \"~> 1.0\"\n}\n"+files), "a")
		job.Check, job.Facts = true, facts
		if o, _, err := runOn(t, job, lines); err != nil || (o.Diff == "") != passes {
			t.Errorf("%s: %+v, %v", files, o, err)
		}
	}
}

func TestRun(t *testing.T) {
	t.Parallel()
	dir := write(t, "-- infra/main.tf --\n"+requires("x/y", "~> 1.0")+"-- empty/main.tf --\nlocals {}\n")
	out := filepath.Join(dir, "providers.json")
	run := func(root string, check, changed bool) *Outcome {
		t.Helper()
		j := jobIn(dir, root)
		j.Check = check
		o, err := Run(t.Context(), j)
		if err != nil {
			t.Fatal(err)
		}
		if (o.Diff != "") != changed {
			t.Errorf("want a difference: %v\n%s", changed, o.Diff)
		}
		return o
	}
	run("empty", true, false) // a missing file is an empty list
	if o := run("infra", true, true); !strings.Contains(o.Diff, "\n+    \"entry\": \"x/y:~> 1.0\",\n") {
		t.Error(o.Diff)
	}
	if _, err := os.Stat(out); err == nil {
		t.Error("a check wrote")
	}
	run("infra", false, true)
	before, err := os.Stat(out)
	if err != nil {
		t.Fatal(err)
	}
	o := run("infra", false, false)
	if after, err := os.Stat(out); err != nil || !os.SameFile(before, after) {
		t.Error("an unchanged file was replaced")
	}
	equal(t, wantedby.Strings(o.Result.Entries[0].WantedBy), []string{"infra/main.tf: ~> 1.0"}) // relative to the file's folder
	run("infra", true, false)
	run("empty", true, true)
}

// A file with the right values passes the check and is not rewritten, whatever its layout.
func TestRunComparesValues(t *testing.T) {
	t.Parallel()
	dir := write(t, requires("x/y", "~> 1.0")+"resource \"other_x\" \"y\" {}\n")
	job := jobIn(dir, ".")
	for text, changed := range map[string]bool{
		"\ufeff" + strings.ReplaceAll(updated, "\n", "\r\n"): false,
		`[{"wanted_by":["main.tf: ~\u003e 1.0"],"entry":"x\/y:~> 1.0"},"a/b",` +
			`{"entry":"hashicorp/other","wanted_by":["main.tf: any version"]}]`: false,
		strings.Replace(updated, "~> 1.0", "~> 1.1", 1): true,

		"": true, "\ufeff\r\n": true,
	} {
		if err := os.WriteFile(job.Out, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		o, err := Run(t.Context(), job)
		if after, _ := os.ReadFile(job.Out); err != nil || (o.Diff != "") != changed || (string(after) != text) != changed {
			t.Errorf("%q became %q: %+v, %v", text, after, o, err)
		}
	}
	for text, want := range map[string]string{"[\n\"a\",\n]": "line 3", "[\n{\n\"x\": 1}]": "line 2", "\xff\xfe[\x00": "UTF-16LE"} {
		if _, _, err := runOn(t, job, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

func TestRunSaysWhatItWaitsFor(t *testing.T) {
	t.Parallel()
	dir := write(t, requires("x/y", "~> 1.0"))
	release, err := fsutil.LockDir(t.Context(), dir, func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	job := jobIn(dir, ".")
	var awaited string
	job.Waiting = func(path string) {
		awaited = path
		cancel()
	}
	if _, err := Run(ctx, job); !errors.Is(err, context.Canceled) || awaited != dir {
		t.Errorf("got %v after waiting for %q, want to wait for %s", err, awaited, dir)
	}
}
