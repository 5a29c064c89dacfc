package buildtree_test

import (
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/textfile"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

func TestMisspelledDirectiveChangesNothing(t *testing.T) {
	c := NewCheckout(t, Files{
		"BUILD.bazel": "# tf:checks //:outer\n", "live/BUILD.bazel": "# tf:checks //:inner\n" + Directive + "envs=dev workspace={env}\n",
		"live/db/main.tf": StateAt("db"),
	})
	c.Sync()
	before := c.Read("live/db/BUILD.bazel")
	c.Write(Files{
		"live/BUILD.bazel": "# tf:check //:inner\n# gazelle:tf_enviroments envs=dev workspace={env}\n", "live/web/main.tf": StateAt("w"),
	})
	c.Mentions(c.Sync(), "live/BUILD.bazel:1", "live/BUILD.bazel:2", "tf_environments")
	if len(c.Last.Errors) != 2 || len(c.Last.Warnings) > 0 || c.Read("live/db/BUILD.bazel") != before {
		t.Errorf("errors: %q\nwarnings: %q\n%s", c.Last.Errors, c.Last.Warnings, c.Read("live/db/BUILD.bazel"))
	}
	c.Roots("live/web", "")
}

func TestDirectivesOfOtherLanguagesAreHarmless(t *testing.T) {
	const others = "# gazelle:prefix example.com/a\n# gazelle:python_root\n# gazelle:directive_file go.cfg\n"
	c := NewCheckout(t, Files{
		"BUILD.bazel": others + Directive + "envs=dev workspace={env}\n", "go.cfg": "go_naming_convention import\n",
		"db/BUILD.bazel": "# gazelle:proto disable\n", "db/main.tf": StateAt("db"), "web/main.tf": StateAt("web"),
	})
	if findings := c.Sync(); findings != "" {
		t.Error(findings)
	}
	c.Roots("db", "workspace", "dev dev")
	c.Roots("web", "workspace", "dev dev")
}

func TestUnusableDirectiveIsOnlyAWarning(t *testing.T) {
	for _, directive := range []string{"map_kind go_test", "alias_kind a a", "resolve go a", "resolve_regexp go ( //a", "tf_enabled true"} {
		t.Run(directive, func(t *testing.T) {
			text := "# gazelle:" + directive + "\n# tf:map_kind tf_module ours //:a.bzl\n"
			c := NewCheckout(t, Files{"db/BUILD.bazel": text, "db/main.tf": ""})
			c.Mentions(c.Sync(), "db/BUILD.bazel")
			if len(c.Last.Warnings) != 1 || len(c.Last.Errors)+len(c.Last.Problems) > 0 {
				t.Errorf("warnings: %q\nerrors: %q\nproblems: %q", c.Last.Warnings, c.Last.Errors, c.Last.Problems)
			}
			c.Mentions(c.Read("db/BUILD.bazel"), "ours(")
		})
	}
}

func TestCommentsOfADeletedRuleStayOnce(t *testing.T) {
	const comments = "# gazelle:prefix example.com/a\n# why\n# tf:infer_order\n"
	c := NewCheckout(t, Files{"BUILD.bazel": "", "db/main.tf": ""})
	c.Sync()
	c.Replace("db/BUILD.bazel", "\ntf_module(", "\n"+comments+`filegroup(name = "tf_data", srcs = ["gone"])`+"\n\ntf_module(")
	c.Sync()
	text := c.Read("db/BUILD.bazel")
	if strings.Contains(text, "filegroup") || !strings.Contains(text, comments) || strings.Count(text, "gazelle:prefix") != 1 {
		t.Errorf("got:\n%s", text)
	}
}

func TestNoBreakSpace(t *testing.T) {
	c := NewCheckout(t, Files{
		"BUILD.bazel": "#\u00a0tf:environments envs=dev workspace={env}\n", "db/main.tf": StateAt("db"), "web/main.tf": "",
	})
	c.Mentions(c.Sync(), "BUILD.bazel:1", "U+00A0")
	c.Roots("db", "")
	c.Write(Files{"BUILD.bazel": "# tf:environments\u00a0envs=dev\u00a0workspace={env}\n# tf:root\u00a0web\n# tf:infer_order\u00a0\n"})
	if findings := c.Sync(); findings != "" {
		t.Error(findings)
	}
	c.Roots("db", "workspace", "dev dev")
	c.Roots("web", "workspace", "dev dev")
}

func TestByteOrderMarkHidesNoDirective(t *testing.T) {
	text := textfile.BOM + Directive + "envs=dev workspace={env}\n"
	c := NewCheckout(t, Files{"live/BUILD.bazel": text, "live/db/main.tf": StateAt("db")})
	c.Mentions(c.Sync(), "live/BUILD.bazel")
	c.Roots("live/db", "")
	if c.Read("live/BUILD.bazel") != text {
		t.Errorf("it was rewritten:\n%s", c.Read("live/BUILD.bazel"))
	}
}

func TestDirectivesOutliveTheirNeighbors(t *testing.T) {
	c := NewCheckout(t, Files{"live/BUILD.bazel": "", "live/db/main.tf": StateAt("db") + `locals { all = fileset("../rules", "*") }`})
	c.Sync()
	text := "# tf:plan_checks //:policy\n" + c.Read("live/BUILD.bazel") + Directive + "envs=prod workspace={env}\n"
	c.Write(Files{"live/BUILD.bazel": text})
	c.Sync()
	c.Write(Files{"live/db/main.tf": StateAt("db")}) // the tf_glob and its load go
	c.Sync()
	c.Write(Files{"live/app/main.tf": StateAt("app")})
	c.Sync()
	c.Roots("live/app", "plan_checks workspace", "prod //:policy prod")
}

func TestKeptRootWithoutPlanChecks(t *testing.T) {
	c := NewCheckout(t, Files{"db/main.tf": StateAt("db")})
	c.Sync()
	c.Replace("db/BUILD.bazel", "\ntf_root_module(", "\n# keep\ntf_root_module(")
	c.Write(Files{"BUILD.bazel": "# tf:plan_checks //:policy\n" + c.Read("BUILD.bazel"), "app/main.tf": StateAt("app")})
	c.Mentions(c.Sync(), "//db:tf", "//:policy", "!//app")
	c.Replace("db/BUILD.bazel", `name = "tf",`, `name = "tf", plan_checks = ["//:policy"],`)
	c.Mentions(c.Sync(), "!//db")

	c.Replace("BUILD.bazel", "//:policy", "//:policy //:costs")
	c.Mentions(c.Sync(), "//db:tf", "//:costs", "!//:policy", "!//app")
	c.Replace("db/BUILD.bazel", `["//:policy"],`, `["//:policy"],  # keep`+"\n")
	c.Mentions(c.Sync(), "!//db")
}

// The formatter moves, sorts and joins loads, which must not change what sync deletes.
func TestUnformattedLoads(t *testing.T) {
	const defs, script = `load("@rules_tf_mirror//tf:defs.bzl", `, `load("//:shell.bzl", "sh_binary")` + "\n"
	const glob, check = `tf_glob(name = "tf_glob", include = ["*"])` + "\n", `tf_check(name = "policy", tool = "a")` + "\n"
	for name, test := range map[string]struct{ text, kept string }{
		"late":     {defs + "'tf_glob')\nalias(name = 'mine')\n" + glob + script + "sh_binary(name = 'a')", `"mine"`},
		"unsorted": {script + defs + "'tf_glob')\nsh_binary(name = 'a')\n" + glob, script},
		"first":    {defs + "'tf_glob')\n" + defs + "'tf_check')\n" + check + glob, `"tf_check"`},
		"second":   {defs + "'tf_check')\n" + defs + "'tf_glob')\n" + check + glob, `"tf_check"`},
		"comment":  {defs + "'tf_provider')\n# tf:plan_checks :policy\n" + defs + "'tf_check')\n" + check + glob, "# tf:plan_checks"},
	} {
		t.Run(name, func(t *testing.T) {
			c := NewCheckout(t, Files{"live/BUILD.bazel": test.text})
			c.Sync()
			c.Mentions(c.Read("live/BUILD.bazel"), test.kept, "!tf_glob")
		})
	}
}

func TestManyIgnoredDirectories(t *testing.T) {
	c := NewCheckout(t, Files{".gitignore": "cache/\n/app*/build/\n", "live/build/main.tf": ""})
	for i := range 20 {
		c.Write(Files{fmt.Sprint("app", i, "/a"): "", fmt.Sprint("app", i, "/cache/main.tf"): "", fmt.Sprint("app", i, "/build/main.tf"): ""})
	}
	if c.Sync(); len(c.Last.Tree.Modules) != 1 || c.Read("live/build/BUILD.bazel") == "" {
		t.Errorf("%d modules, want only live/build", len(c.Last.Tree.Modules))
	}
}

func TestInvalidFileMayHaveDirectives(t *testing.T) {
	const inner = Directive + "envs=prod workspace=live\n"
	for _, outer := range []string{"", Directive + "envs=dev,prod workspace={env}\n"} {
		c := NewCheckout(t, Files{"BUILD.bazel": outer, "live/BUILD.bazel": inner, "live/db/main.tf": StateAt("db")})
		c.Sync()
		c.Write(Files{"live/BUILD.bazel": inner + "alias(\n"})
		c.Mentions(c.Sync(), "syntax error", "!destroy")
		c.Roots("live/db", "workspace", "prod live")
	}
}

func TestArchiveIsNoRoot(t *testing.T) {
	c := NewCheckout(t, Files{"net/main.tf": "", "BUILD.bazel": "# tf:plan_checks //:policy\ntf_module_archive(name = 'a', module = '//net')"})
	c.Mentions(c.Sync(), "!plan_checks")
}

func TestInvalidFileRemovesNoCheck(t *testing.T) {
	const inner = "# tf:plan_checks //:b\n"
	c := NewCheckout(t, Files{"BUILD.bazel": "# tf:plan_checks //:a\n", "live/BUILD.bazel": inner, "live/db/main.tf": StateAt("db")})
	c.Sync()
	c.Write(Files{"live/BUILD.bazel": inner + "alias(\n"})
	c.Sync()
	c.Roots("live/db", "plan_checks", "tf //:b")
}
