package terragrunt

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t testing.TB, top, name, text string) {
	file := filepath.Join(top, name)
	must(t, os.MkdirAll(filepath.Dir(file), 0o755))
	must(t, os.WriteFile(file, []byte(text), 0o644))
}

func layout(t testing.TB) []txtar.File {
	archive, err := txtar.ParseFile("testdata/layout.txtar")
	must(t, err)
	return archive.Files
}

// newCheckout has the files of testdata, and secrets that no expression may reach.
func newCheckout(t testing.TB) (top string) {
	top = filepath.Join(fsutil.RealPath(t.TempDir()), "checkout")
	for _, f := range layout(t) {
		write(t, top, f.Name, string(f.Data))
	}
	for _, name := range []string{"../outside", ".git/token", "ignored"} {
		write(t, top, name, secret)
	}
	for link, target := range map[string]string{"link": "../outside", "up": "..", "dangling": "../absent", "alias": "ignored"} {
		must(t, os.Symlink(target, filepath.Join(top, link)))
	}
	return top
}

const secret = "made-up-secret-7f3a"

func portable(top, dir string) (Unit, error) {
	isIgnored := func(file string) bool { return filepath.Base(file) == "ignored" }
	return NewEvaluator(top, isIgnored).PortableUnit(filepath.Join(top, dir))
}

func texts(values []Value) (all []string) {
	for _, v := range values {
		all = append(all, v.Text)
	}
	return all
}

var sources = map[string]string{
	"live/prod/db":      "git::https://git.example.com/modules.git//db?ref=v1.2.0",
	"live/prod/json":    "git::https://git.example.com/modules.git//json?ref=v1",
	"live/prod/bare":    "git::https://git.example.com/modules.git//prod/bare",
	"live/prod/null":    "git::https://git.example.com/modules.git//prod/null",
	"live/prod/reading": "./../../../modules/app",
}

func TestLayout(t *testing.T) {
	top := newCheckout(t)
	for _, newline := range []string{"\n", "\r\n"} {
		for _, f := range layout(t) {
			write(t, top, f.Name, strings.ReplaceAll(string(f.Data), "\n", newline))
		}
		for dir, want := range sources {
			if u, err := portable(top, dir); err != nil || u.Source.Text != want {
				t.Errorf("%s has %+v, %v; want %s", dir, u.Source, err, want)
			}
		}
	}

	link := filepath.Join(t.TempDir(), "link")
	must(t, os.Symlink(top, link))
	u, err := NewEvaluator(top, nil).Unit(filepath.Join(link, "live/prod/db"))
	must(t, err)
	got := [][]string{texts(u.Dependencies), texts(u.HookCommands), {u.DownloadDir.Text}, nil}
	for _, g := range u.Generated {
		got[3] = append(got[3], g.Path.Text)
	}
	want := [][]string{
		{filepath.Join(link, "live/prod/json"), filepath.Join(link, "live/prod/bare")},
		{"plan"},
		{filepath.Join(link, "live/cache")},
		{"paths.txt", "versions.tf", "backend.tf"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestSameAsRender(t *testing.T) {
	terragrunt, top := testtools.Optional(t, "TERRAGRUNT"), newCheckout(t)
	must(t, exec.Command("git", "init", top).Run())
	for dir := range sources {
		render := exec.CommandContext(t.Context(), terragrunt, "render", "--format=json", "--tf-path", testtools.Terraform(t))
		render.Dir = filepath.Join(top, dir)
		render.Stderr = t.Output()
		out, err := render.Output()
		must(t, err)
		var rendered struct {
			Terraform struct{ Source string }
			Generate  map[string]struct {
				Path, Contents string
				Disable        bool
			}
		}
		must(t, json.Unmarshal(out, &rendered))
		want := map[string]string{"source": rendered.Terraform.Source}
		for _, g := range rendered.Generate {
			if !g.Disable {
				want[g.Path] = g.Contents
			}
		}
		u, err := NewEvaluator(top, nil).Unit(render.Dir)
		must(t, err)
		got := map[string]string{"source": u.Source.Text}
		for _, g := range u.Generated {
			if g.Contents != (Value{}) {
				got[g.Path.Text] = g.Contents.Text
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-terragrunt +got):\n%s", dir, diff)
		}
	}
}

func TestUnknown(t *testing.T) {
	top := newCheckout(t)
	t.Setenv("VERSION", secret)
	locals := "locals {\nenv = read_terragrunt_config(\"../live/prod/env.hcl\")\na = local.b\nb = local.a\ndeep0 = 1\nlarge0 = \"x\"\n"
	for i := range maxDepth {
		locals += fmt.Sprintf("deep%[1]d = local.deep%[2]d\nlarge%[1]d = \"${local.large%[2]d}${local.large%[2]d}\"\n", i+1, i)
	}
	outside := Value{Unknown: Reason{Text: errOutside.Error()}}
	for expr, want := range map[string]Value{
		`local.env.locals.name`:                            {Text: "prod"},
		`true ? "a" : get_env("VERSION")`:                  {Text: "a"},
		`try(local.env.locals.absent, "b")`:                {Text: "b"},
		`try(file("../ignored"), "c")`:                     {Text: "c"},
		`find_in_parent_folders("outside", "d")`:           {Text: "d"},
		`get_env("VERSION", "` + secret + `")`:             {Unknown: Reason{Text: `get_env("VERSION")`}},
		`try(run_cmd("true"), "v1")`:                       {Unknown: Reason{Text: `run_cmd("true")`}},
		`local.env.locals.user`:                            {Unknown: Reason{Text: `get_env("UNSET_USER")`}},
		`dependency.net.outputs.ref`:                       {Unknown: Reason{Text: "dependency.net"}},
		`feature.ref.value`:                                {Unknown: Reason{Text: "feature.ref"}},
		`"git::file://${get_repo_root()}/a"`:               {Unknown: Reason{Text: "location"}},
		`basename(get_repo_root())`:                        {Unknown: Reason{Text: "location"}},
		`file("../ignored")`:                               {Unknown: Reason{Text: "ignored"}},
		`file("../../outside")`:                            outside,
		`file("` + filepath.ToSlash(top) + `/../outside")`: outside,
		`file("../link")`:                                  outside,
		`file("../alias")`:                                 outside,
		`templatefile("../up/outside", {})`:                outside,
		`fileexists("../dangling")`:                        outside,
		`file("${get_repo_root()}/.git/token")`:            outside,
		`core::file("../link")`:                            {Unknown: Reason{Text: "core::file"}},
		`read_tfvars_file("../link")`:                      outside,
		`read_tfvars_file("../ignored")`:                   {Unknown: Reason{Text: "ignored"}},
		`join("", fileset("../..", "*"))`:                  outside,
		`join("", fileset("..", "u*/*"))`:                  outside,
		`join("", fileset("..", "lin?"))`:                  outside,
		`join("", fileset("../.git", "*"))`:                outside,
		`length(fileset("..", "ignore*"))`:                 {Text: "0"},
		`local.a`:                                          {Unknown: Reason{Text: "cycle"}},
		`read_terragrunt_config(".").terraform.source`:     {Unknown: Reason{Text: "cycle"}},
		`local.deep200`:                                    {Unknown: Reason{Text: "limit"}},
		`local.large60`:                                    {Unknown: Reason{Text: "large"}},
	} {
		text := "terraform {\nsource = " + expr + "\n}\n"
		if strings.Contains(expr, "local.") {
			text += locals + "}\n"
		}
		write(t, top, "unit/terragrunt.hcl", text)
		u, err := portable(top, "unit")
		must(t, err)
		why := u.Source.Unknown.Text
		if u.Source.Text != want.Text || !strings.Contains(why, want.Unknown.Text) || strings.Contains(why, secret) {
			t.Errorf("%s is %+v, want %+v", expr, u.Source, want)
		}
	}
}

func TestInputs(t *testing.T) {
	top := newCheckout(t)
	write(t, top, "root.hcl", `inputs = { a = "root", b = [1] }`)
	for _, c := range []struct{ strategy, inputs, want string }{
		{"shallow", `{ b = [2], c = true }`, "map[a:root b:[2] c:true]"},
		{"shallow", `{ a = get_env("A"), b = null, c = get_repo_root(), d = file("../link") }`, "map[]"},
		{"shallow", `merge({ a = "own" }, { c = dependency.x.outputs.y })`, "map[a:own b:[1]]"},
		{"shallow", `dependency.x.outputs`, "map[]"},
		{"deep", `{ a = "own", b = [2] }`, "map[a:own]"},
		{"no_merge", `{ c = 1 }`, "map[c:1]"},
	} {
		text := fmt.Sprintf("include {\npath = \"../root.hcl\"\nmerge_strategy = %q\n}\ninputs = %s\n", c.strategy, c.inputs)
		write(t, top, "unit/terragrunt.hcl", text)
		if u, err := portable(top, "unit"); err != nil || fmt.Sprint(u.Inputs) != c.want {
			t.Errorf("%+v: got %v, %v", c, u.Inputs, err)
		}
	}
}

func TestLimits(t *testing.T) {
	top := newCheckout(t)
	aliases, copies := "a0: &a0 [x]\n", ""
	for i := range 400 {
		aliases += fmt.Sprintf("a%[1]d: &a%[1]d [*a%[2]d, *a%[2]d]\n", i+1, i)
		copies += fmt.Sprintf("copy%[1]d = \"${local.big}%[1]d\"\n", i)
	}
	const big = "locals {\nbig = file(\"../big\")\n"
	const loops = `[for a in [range(1000)] : [for b in a : [for c in a : [for d in a : 1]]]]`
	write(t, top, "aliases.yaml", aliases)
	write(t, top, "big", strings.Repeat("x", 7<<20))
	write(t, top, "loops.tftpl", "${length("+loops+")}.")
	write(t, top, "shared/copies.hcl", big+copies+"}\n")
	write(t, top, "loops.hcl.json", `{"locals": {"a": [{"b": "${`+loops+`}"}]}}`)
	for name, expr := range map[string]string{
		"aliases":       `yamldecode(file("../aliases.yaml"))`,
		"interpolation": `"` + strings.Repeat("${local.big}", 400) + `"`,
		"directive":     `"%{for i in range(400)}${local.big}%{endfor}"`,
		"join":          `join("", [` + strings.Repeat("local.big,", 400) + `])`,
		"format":        `format("` + strings.Repeat("%[1]s", 400) + `", local.big)`,
		"split":         `split("", local.big)`,
		"locals":        `read_terragrunt_config("../shared/copies.hcl").locals`,
		"loops":         loops,
		"template":      `[for i in range(1000) : templatefile("../loops.tftpl", {})]`,
		"json":          `read_terragrunt_config("../loops.hcl.json").locals`,
	} {
		t.Run(name, func(t *testing.T) {
			write(t, top, "unit/terragrunt.hcl", big+"}\nterraform {\nsource = try(md5(jsonencode("+expr+")), 1)\n}\n")
			if u, err := portable(top, "unit"); err != nil || !strings.Contains(u.Source.Unknown.Text, "limit") {
				t.Errorf("got %+v, %v", u.Source, err)
			}
		})
	}
}

func TestRemoteSource(t *testing.T) {
	for text, want := range map[string]string{
		"tfr:///acme/net/aws//sub?version=1.0.0":       "acme/net/aws//sub 1.0.0",
		"tfr://example.com/acme/net/aws?version=1.0.0": "example.com/acme/net/aws 1.0.0",
		"https://github.com/acme/net.git//a?ref=v1":    "github.com/acme/net.git//a?ref=v1",
		"gitlab.com/acme/net//a?ref=v1":                "git::https://gitlab.com/acme/net.git//a?ref=v1",
		"git@example.com:acme/net.git":                 "git@example.com:acme/net.git",
		"bitbucket.org/acme/net.git":                   "git::https://bitbucket.org/acme/net.git",
		"modules/net/aws":                              "",
		"C:/modules":                                   "",
	} {
		u := Unit{Source: Value{Text: text}}
		source, version, isRemote := u.RemoteSource()
		if _, isLocal := u.LocalSource(); strings.TrimSpace(source+" "+version) != want || isLocal == isRemote {
			t.Errorf("%s is %q %q, want %q", text, source, version, want)
		}
	}
}

// FuzzUnit checks that a unit gives the same in two checkouts, and reads no secret.
func FuzzUnit(f *testing.F) {
	files := layout(f)
	for _, file := range files {
		f.Add(string(file.Data), string(files[0].Data), strings.HasSuffix(file.Name, ".json"))
	}
	f.Add(`terraform { source = file("../../../link") }`, "", false)
	tops := []string{newCheckout(f), newCheckout(f)}
	f.Fuzz(func(t *testing.T, unit, root string, isJSON bool) {
		name := "live/prod/native/terragrunt.hcl"
		if isJSON {
			name = "live/prod/json/terragrunt.hcl.json"
		}
		var results []string
		for _, top := range tops {
			write(t, top, name, unit)
			write(t, top, files[0].Name, root)
			u, _ := portable(top, filepath.Dir(name))
			text := u.Source.Text
			for _, g := range u.Generated {
				file := config.GeneratedFile{Name: g.Path.Text}
				text += fmt.Sprintln(g.Path.Text, g.Outline, file.Parse(g.Outline, g.Contents.File, g.Contents.Line, "terraform"))
			}
			results = append(results, text)
		}
		if results[0] != results[1] || strings.Contains(results[0], secret) {
			t.Errorf("the checkouts have %q", results)
		}
	})
}
