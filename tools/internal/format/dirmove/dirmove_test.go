package dirmove

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/git"
)

const boilerplate = `terraform {
  required_version = ">= 1.9"
  backend "s3" {
    bucket = "state"
    region = "eu-west-1"
  }
}
`

func resources(names ...string) string {
	text := boilerplate
	for _, name := range names {
		text += fmt.Sprintf("resource \"terraform_data\" %q {}\n", name)
	}
	return text
}

func call(name, source string) string {
	return boilerplate + fmt.Sprintf("module %q {\n  source = %q\n}\n", name, source)
}

func TestFind(t *testing.T) {
	t.Parallel()
	type dirs map[string]string
	db := resources("db")
	renamed := resources("main") + "moved {\n  from = terraform_data.db\n  to = terraform_data.main\n}\n"
	for name, c := range map[string]struct {
		gone, added dirs
		want        string
	}{
		"unchanged":          {dirs{"a": db}, dirs{"b": db}, "a:b"},
		"extended":           {dirs{"a": db}, dirs{"b": resources("db", "replica")}, "a:b"},
		"saved on Windows":   {dirs{"a": db}, dirs{"b": "\ufeff" + strings.ReplaceAll(db, "\n", "\r\n")}, "a:b"},
		"resource renamed":   {dirs{"a": db}, dirs{"b": renamed}, "a:b"},
		"one level down":     {dirs{"a": call("m", "../app")}, dirs{"live/b": call("app", "../../app")}, "a:live/b"},
		"only boilerplate":   {dirs{"db": db}, dirs{"db2": resources("queue")}, ""},
		"another module":     {dirs{"a": call("this", "../app")}, dirs{"b": call("this", "../dns")}, ""},
		"nothing in common":  {dirs{"a": boilerplate}, dirs{"b": "variable \"x\" {}\n"}, ""},
		"content over path":  {dirs{"app": db}, dirs{"app2": resources("queue"), "x": db}, "app:x"},
		"equal environments": {dirs{"dev": db, "prod": db}, dirs{"development": db, "production": db}, "dev:development prod:production"},
		"equal names":        {dirs{"eu/db": db, "us/db": db}, dirs{"live/eu/db": db, "live/us/db": db}, "eu/db:live/eu/db us/db:live/us/db"},
		"name over content":  {dirs{"dev": db, "prod": db + "# x\n"}, dirs{"l/dev": db + "# x\n", "l/prod": db}, "dev:l/dev prod:l/prod"},
		"moved and copied":   {dirs{"db": db}, dirs{"live/db": db, "cache": db}, "db:live/db"},
		"ambiguous":          {dirs{"a": db}, dirs{"x": db, "y": db}, ""},
	} {
		contents := func(d dirs) map[string]Content {
			all := map[string]Content{}
			for dir, text := range d {
				all[dir] = NewContent(map[string][]byte{"main.tf": []byte(text)}, provider.Terraform)
			}
			return all
		}
		if got := fmt.Sprint(Find(contents(c.gone), contents(c.added))); got != "map["+c.want+"]" {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestSince(t *testing.T) {
	t.Parallel()
	top := t.TempDir()
	w := Workspace{Dir: filepath.Join(top, "infra"), Tool: provider.Terraform}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	write := func(name, text string) {
		must(os.MkdirAll(filepath.Dir(filepath.Join(w.Dir, name)), 0o755))
		must(os.WriteFile(filepath.Join(w.Dir, name), []byte(text), 0o644))
	}
	write(".gitignore", "ignored/\n")
	write("a/main.tf", resources("db"))
	write("a/terraform.tfvars", "env = \"dev\"\n")
	write("b/main.tf", resources("db"))
	write("b/terraform.tfvars", "env = \"prod\"\n")
	write("dns/main.tf", resources("zone"))
	write("legacy/main.tf", resources("vm"))
	runner := git.Runner{Dir: top, Flags: []string{"-c", "user.name=a", "-c", "user.email=a@example.com"}}
	runner.Env = []string{"GIT_CONFIG_GLOBAL=" + os.DevNull}
	for _, command := range []string{"init", "add -A", "commit -m a", "mv infra/a infra/y"} {
		_, err := runner.Run(t.Context(), strings.Fields(command)...)
		must(err)
	}
	must(os.Rename(filepath.Join(w.Dir, "b"), filepath.Join(w.Dir, "x")))
	must(os.RemoveAll(filepath.Join(w.Dir, "legacy")))
	write("ignored/main.tf", resources("vm"))
	write("queue/main.tf", resources("queue"))
	write("dns2/main.tf", resources("zone"))

	changes, err := w.Since(t.Context(), "HEAD")
	must(err)
	const want = "map[a:y b:x] [dns2 queue] [legacy]"
	if got := fmt.Sprint(changes.Moves, changes.Added, changes.Deleted); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
