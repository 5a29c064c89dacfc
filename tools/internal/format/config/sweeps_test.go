package config

import (
	"path/filepath"
	"testing"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
)

func archiveOf(dir, more string) string {
	return "data \"archive_file\" \"a\" {\n  source_dir = " + dir + "\n  " + more + "\n}\n"
}

func filesetOf(arguments string) string { return "locals { files = fileset(" + arguments + ") }\n" }

func TestWouldRead(t *testing.T) {
	const (
		inLive = "-- live/main.tf --\n"
		inApp  = inLive + "module \"app\" { source = \"../app\" }\n-- app/main.tf --\n"
	)
	for _, c := range []struct {
		name, files, file string
		want              bool
	}{
		{"no expression", inLive, "live/new.txt", false},
		{"archive of path.module", inLive + archiveOf("path.module", ""), "live/new.txt", true},
		{"archive of a dot", inLive + archiveOf(`"."`, ""), "live/new.txt", true},
		{"archive of an absolute path", inLive + archiveOf(`"${abspath(path.root)}/"`, ""), "live/new.txt", true},
		{"archive of the parent", inLive + archiveOf(`"${path.cwd}/.."`, ""), "live/new.txt", true},
		{"archive of a subdirectory", inLive + archiveOf(`"${path.module}/src"`, ""), "live/new.txt", false},
		{"archive of an unknown subdirectory", inLive + archiveOf(`"${path.module}/${var.name}"`, ""), "live/new.txt", false},
		{"archive beside the file", inLive + archiveOf("path.module", ""), "live2/new.txt", false},
		{"archive in JSON", "-- live/main.tf.json --\n" + `{"resource": {"archive_file": {"a": {"source_dir": "${path.module}"}}}}`,
			"live/new.txt", true},
		{"another type", inLive + `resource "other" "a" { source_dir = "." }`, "live/new.txt", false},
		{"excluded by name", inLive + archiveOf(`"."`, `excludes = [var.unknown, "new.txt"]`), "live/new.txt", false},
		{"excluded by pattern", inLive + archiveOf(`"."`, `excludes = ["*.txt"]`), "live/new.txt", false},
		{"excluded directory", inLive + archiveOf(`".."`, `excludes = ["live"]`), "live/new.txt", false},
		{"other excludes", inLive + archiveOf(`"."`, `excludes = ["*.tf", "sub/new.txt"]`), "live/new.txt", true},
		{"unknown excludes", inLive + archiveOf(`"."`, `excludes = var.unknown`), "live/new.txt", true},
		{"fileset of everything", inLive + filesetOf(`path.module, "**"`), "live/new.txt", true},
		{"fileset of other files", inLive + filesetOf(`path.module, "*.py"`), "live/new.txt", false},
		{"fileset with an unknown pattern", inLive + filesetOf(`path.module, var.unknown`), "live/new.txt", false},
		{"fileset that leads upward", inLive + filesetOf(`"src", "../*"`), "live/new.txt", true},
		{"fileset in a loop", inLive + `locals { files = [for p in ["*.py", "*.txt"] : fileset(".", p)] }`, "live/new.txt", true},
		{"module that reads itself", inApp + archiveOf("path.module", ""), "live/new.txt", false},
		{"file of that module", inApp + archiveOf("path.module", ""), "app/new.txt", true},
		{"module that reads the root", inApp + filesetOf(`path.root, "*"`), "live/new.txt", true},
		{"second call", inLive + "module \"a\" { source = \"../app\" }\nmodule \"b\" {\n source = \"../app\"\n dir = path.module\n}\n" +
			"-- app/main.tf --\nvariable \"dir\" { default = \"src\" }\n" + archiveOf("var.dir", ""), "live/new.txt", true},
	} {
		base := write(t, c.files)
		o := Options{Tool: provider.Terraform, Base: base, Install: InstallNothing}
		d := ReadAll([]Job{{Dir: filepath.Join(base, "live"), Options: o}})[0]
		if got := d.WouldRead()(filepath.Join(base, c.file)); got != c.want || len(d.Errors) > 0 {
			t.Errorf("%s: got %v, errors %q", c.name, got, d.Errors)
		}
	}
}

func TestUnitWouldRead(t *testing.T) {
	itself, subdirectory := archiveOf("path.module", ""), archiveOf(`"${path.module}/src"`, "")
	for _, c := range []struct {
		name, source, own, generated string
		isRemote, want               bool
	}{
		{name: "source that reads itself", source: itself, want: true},
		{name: "source that reads a subdirectory", source: subdirectory},
		{name: "source beside own files", source: itself, own: "locals {}\n", want: true},
		{name: "own file", own: itself, want: true},
		{name: "generated file", generated: itself, want: true},
		{name: "remote source", isRemote: true},
		{name: "own file beside a remote source", own: itself, isRemote: true, want: true},
	} {
		files := "-- live/terragrunt.hcl --\n-- app/main.tf --\n" + c.source
		if c.own != "" {
			files += "-- live/own.tf --\n" + c.own
		}
		base := write(t, files)
		u := Unit{
			File: filepath.Join(base, "live/terragrunt.hcl"), Dir: filepath.Join(base, "app"), IsEvaluated: true, Checkout: base,
			IsIgnored: func(string) bool { return false }, Lock: &lockfile.DependencyLock{},
		}
		if c.isRemote {
			u.Dir, u.Source = "", "acme/app/aws"
		}
		if c.generated != "" {
			u.Generated = []GeneratedFile{{Name: "generated.tf"}}
			u.Generated[0].Parse(c.generated, u.File, 1, provider.Terraform)
		}
		o := Options{Tool: provider.Terraform, Base: base, Install: InstallNothing, Remote: func(RemoteCall) *Remote { return &Remote{} }}
		d := ReadAll([]Job{{Unit: &u, Options: o}})[0]
		if got := d.WouldRead()(filepath.Join(base, "live/new.txt")); got != c.want || len(d.Errors) > 0 {
			t.Errorf("%s: got %v, errors %q", c.name, got, d.Errors)
		}
	}
}
