package config

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

func TestLongChainOfLocalModulesIsRefused(t *testing.T) {
	t.Parallel()
	const last = 200
	var files strings.Builder
	for i := range last {
		fmt.Fprintf(&files, "-- l%d/main.tf --\nmodule \"next\" { source = \"../l%d\" }\n", i, i+1)
	}
	dir := write(t, fmt.Sprintf("%s-- l%d/main.tf --\n", &files, last))
	for levels, wantErrors := range map[int]int{maxLocalDepth: 0, maxLocalDepth + 1: 1, last: 1} {
		job := Job{Dir: filepath.Join(dir, fmt.Sprint("l", last-levels)), Options: Options{Tool: provider.Terraform, Base: dir}}
		if d := ReadAll([]Job{job})[0]; len(d.Errors) != wantErrors || len(d.Local) != maxLocalDepth {
			t.Errorf("%d levels: followed %d calls, with the errors %q", levels, len(d.Local), d.Errors)
		}
	}
}

func TestDoubledCallsAboveAComputedVersion(t *testing.T) {
	t.Parallel()
	const computed, literal = "var.v", `"1.0.0"`
	const none, passed, unknown, distinct = "w = %d", "v = var.v\nw = %d", "v = var.unset\nw = %d", `v = "${var.v}-%d"`
	thirtyLevels := slices.Repeat([]int{2}, 30)
	for name, c := range map[string]struct {
		widths                []int  // how often each level calls the next
		arguments             string // of those calls, with their number
		version               string
		wantCalls, wantErrors int
	}{
		"at the limit":     {[]int{maxRepeatedCalls + 1}, distinct, computed, maxRepeatedCalls + 1, 0},
		"past the limit":   {[]int{maxRepeatedCalls + 2}, distinct, computed, 0, 1},
		"many values":      {thirtyLevels, distinct, computed, 0, 1},
		"few values":       {slices.Repeat([]int{2}, 7), distinct, computed, 128, 0},
		"130 calls of 20":  {[]int{130, 20}, passed, computed, 1, 0},
		"130 values":       {[]int{130, 10}, distinct, computed, 1300, 0},
		"8,000 values":     {[]int{20, 20, 20}, distinct, computed, 8000, 0},
		"a default":        {thirtyLevels, none, computed, 1, 0},
		"one value":        {thirtyLevels, passed, computed, 1, 0},
		"an unknown value": {thirtyLevels, unknown, computed, 0, 0},
		"a literal":        {thirtyLevels, distinct, literal, 1, 0},
	} {
		var files strings.Builder
		for level, width := range c.widths {
			fmt.Fprintf(&files, "-- l%d/main.tf --\nvariable \"v\" { default = \"1.0.0\" }\n", level)
			for i := range width {
				fmt.Fprintf(&files, "module \"c%d\" {\nsource = \"../l%d\"\n%s\n}\n", i, level+1, fmt.Sprintf(c.arguments, i))
			}
		}
		fmt.Fprintf(&files, "-- l%d/main.tf --\nvariable \"v\" { default = \"1.0.0\" }\n", len(c.widths))
		dir := write(t, fmt.Sprintf("%smodule \"m\" {\nsource = \"acme/net/aws\"\nversion = %s\n}\n", &files, c.version))
		o := Options{Tool: provider.Terraform, Base: dir, Remote: func(RemoteCall) *Remote { return nil }}
		d := ReadAll([]Job{{Dir: filepath.Join(dir, "l0"), Options: o}})[0]
		if len(d.Calls) != c.wantCalls || len(d.Errors) != c.wantErrors {
			t.Errorf("%s: %d calls and the errors %q; want %d and %d", name, len(d.Calls), d.Errors, c.wantCalls, c.wantErrors)
		}
		if c.wantErrors > 0 && len(d.Unknown) > 0 {
			t.Errorf("%s: %d unresolved calls beside the error", name, len(d.Unknown))
		}
		if place := fmt.Sprintf("l%d/main.tf:4", len(c.widths)); c.wantErrors > 0 && !strings.Contains(fmt.Sprint(d.Errors), place) {
			t.Errorf("%s: the errors %q do not name the version at %s", name, d.Errors, place)
		}
	}
}

// The second call of inner repeats the first, so it is not read. middle depends on its variable all the same.
func TestReusedReadingKeepsTheVersionsOfLaterCalls(t *testing.T) {
	t.Parallel()
	dir := write(t, `
module "a" {
  source = "./inner"
  v      = "1.0.0"
}
module "b" {
  source = "./middle"
  given  = "1.0.0"
}
module "c" {
  source = "./middle"
  given  = "2.0.0"
}
module "d" {
  source = "./middle"
  given  = "2.0.0"
}
-- middle/main.tf --
variable "given" {}
locals { v = var.given }
module "inner" {
  source = "../inner"
  v      = local.v
}
-- inner/main.tf --
variable "v" {}
module "net" {
  source  = "acme/net/aws"
  version = var.v
}
`)
	o := Options{Tool: provider.Terraform, Base: dir, Remote: func(RemoteCall) *Remote { return nil }}
	var got []string
	for _, call := range ReadAll([]Job{{Dir: dir, Options: o}})[0].Calls {
		got = append(got, call.Address+" "+call.Version)
	}
	if want := []string{"module.a.module.net 1.0.0", "module.c.module.inner.module.net 2.0.0"}; !slices.Equal(got, want) {
		t.Errorf("got the calls %q, want %q", got, want)
	}
}

func TestErrorsKeepTheirPlacesApart(t *testing.T) {
	requires := func(constraint string) string {
		return fmt.Sprintf("terraform {\n  required_providers {\n    x = { source = \"acme/x\", version = %q }\n  }\n}\n", constraint)
	}
	files, call := "-- lib/main.tf --\n"+requires(">= 2.0"), "module \"m\" { source = \"../lib\" }\n"
	files += "-- a/main.tf --\n" + requires("~> 1.0") + call
	files += "-- b/other.tf --\n\n" + requires("~> 1.0") + call
	files += "-- c/main.tf --\n" + requires("~> 1.5") + call
	top := write(t, files)
	read := func(dir string) *Directory {
		return ReadAll([]Job{{Dir: filepath.Join(top, dir), Options: Options{Tool: provider.Terraform, Base: top}}})[0]
	}
	a, b, c := read("a"), read("b"), read("c")
	if len(a.Errors) != 1 || a.GistOfErrors() != b.GistOfErrors() || a.GistOfErrors() == c.GistOfErrors() {
		t.Fatalf("the errors %q have the gist %q; the others have %q and %q", a.Errors, a.GistOfErrors(), b.GistOfErrors(), c.GistOfErrors())
	}
	want := "infra/" + a.Errors[0]
	if a.PrefixPaths("infra"); a.Errors[0] != want {
		t.Errorf("got %q, want %q", a.Errors[0], want)
	}
}
