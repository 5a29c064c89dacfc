package tgcache_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

const everyUnit = "dev/app dev/db dev2 prod/app prod/db"

// selections are run among everyUnit, where each app depends on its db. Semicolons separate the flags, and TOP is the working directory.
// Terragrunt 1.0.6 and 1.2.4 run no unit beyond the wanted ones.
var selections = []struct{ flags, variable, file, text, want string }{
	{want: everyUnit},
	{flags: "--filter;./dev/db", want: "dev/db"},
	{flags: "--filter=dev/app/", want: "dev/app dev/db"},
	{flags: "--filter={dev2};--filter=TOP/prod/db", want: "dev2 prod/db"},
	{flags: "--filter=db", want: "dev/db prod/db"},
	{flags: "--filter=name=d?v*", want: "dev2"},
	{flags: "--filter=./*", want: "dev2"},
	{flags: "--filter=./dev/**", want: "dev/app dev/db"},
	{flags: "--filter=./prod/**/db", want: "prod/db"},
	{flags: "--filter=./prod/** | !app | type=unit", want: "prod/db"},
	{flags: "--filter=!./prod/**", want: "dev/app dev/db dev2"},
	{flags: "--filter=!./prod", want: everyUnit},
	{flags: "--filter=db;--filter=!./dev/*", want: "prod/db"},
	{flags: "--filter=!app | !./prod/**", want: everyUnit},
	{flags: "--filter=!!dev2", want: everyUnit},
	{flags: "--filter=..../dev/db", want: "dev/app dev/db"},
	{flags: "--filter=...^{./prod/db} | app", want: "prod/app prod/db"},
	{flags: "--filter=./dev/app... | db", want: "dev/app dev/db"},
	{flags: "--filter=./dev/app...;--filter=!app", want: "dev/db"},
	{flags: "--filter=!./dev/app...", want: everyUnit},
	{flags: "--filter=reading=common.hcl", want: everyUnit},
	{flags: "--filter=./dev/** | source=**", want: "dev/app dev/db"},
	{flags: "--filter=[HEAD]"},
	{flags: "--filter=...[HEAD...HEAD];--filter=dev2", want: "dev2"},
	{flags: "--filter-affected"},
	{flags: "--queue-include-dir;dev2;--queue-include-dir=prod/d*", want: "dev2 prod/db"},
	{flags: "--queue-include-dir=dev/{app,db}", want: everyUnit},
	{flags: "--queue-exclude-dir=*/app", want: "dev/db dev2 prod/db"},
	{flags: "--queue-include-dir=dev2;--queue-include-external", want: everyUnit},
	{flags: "--queue-include-dir=dev2;--queue-include-units-reading=common.hcl", want: everyUnit},
	{variable: "TG_FILTER=dev2,./prod/db", want: "dev2 prod/db"},
	{flags: "--filter=db", variable: "TG_FILTER=dev2", want: "dev/db prod/db"},
	{variable: "TG_QUEUE_INCLUDE_DIR=dev2,prod/db", want: "dev2 prod/db"},
	{variable: "TG_QUEUE_EXCLUDE_DIR=dev/*,prod/*", want: "dev2"},
	{file: ".terragrunt-filters", text: "# app\n\n dev2\r\n./dev/db", want: "dev/db dev2"},
	{flags: "--no-filters-file", file: ".terragrunt-filters", text: "dev2", want: everyUnit},
	{flags: "--filters-file=mine;--filter=./dev/db", file: "mine", text: "dev2", want: "dev/db dev2"},
	{file: ".terragrunt-excludes", text: "dev/*\nprod/app\n", want: "dev2 prod/db"},
	{flags: "--queue-excludes-file=mine", file: "mine", text: "app", want: "dev/db dev2 prod/db"},
}

func (b *bed) writeEveryUnit() {
	b.lock(gitPackage, "", registry.Files{"net/main.tf": gives("locked")})
	for dir := range strings.FieldsSeq(everyUnit) {
		if b.unit(dir, gitSource); filepath.Base(dir) == "app" {
			b.unit(dir, gitSource, "dependencies { paths = [\"../db\"] }\n")
		}
	}
}

// takeCopies returns the units that have a copy, and deletes their copies.
func (b *bed) takeCopies() string {
	var units []string
	for _, cache := range slices.Concat(b.glob("*/.terragrunt-cache"), b.glob("*/*/.terragrunt-cache")) {
		units = append(units, fsutil.Relative(b.top, filepath.Dir(cache)))
		b.must(os.RemoveAll(cache))
	}
	slices.Sort(units)
	return strings.Join(units, " ")
}

func (b *bed) flagsOf(text string) []string {
	return strings.FieldsFunc(strings.ReplaceAll(text, "TOP", b.top), func(r rune) bool { return r == ';' })
}

func TestFiltersLimitTheCopies(t *testing.T) {
	t.Parallel()
	for _, c := range selections {
		b := newBed(t)
		if b.writeEveryUnit(); c.file != "" {
			b.write(c.file, c.text)
		}
		for _, start := range [][]string{{"run", "--all"}, {"stack", "run"}} {
			command, _ := tgcache.ParseCommand(slices.Concat(start, b.flagsOf(c.flags), []string{"plan"}), b.top, process.Env{c.variable}.Get)
			b.must(b.cache().Fill(t.Context(), command))
			if got := b.takeCopies(); got != c.want {
				t.Errorf("%s with %+v fills %q", start, c, got)
			}
		}
	}
}

func TestDependencyThatCannotBeEvaluatedMayBeAnyUnit(t *testing.T) {
	t.Parallel()
	b := newBed(t)
	b.writeEveryUnit()
	b.unit("dev2", gitSource, "dependency \"d\" { config_path = run_cmd(\"where\") }\n")
	for filter, want := range map[string]string{"dev2": everyUnit, "..../prod/app": everyUnit, "./dev/app": "dev/app dev/db"} {
		b.must(b.try(b.cache(), ".", "run --all plan --filter "+filter))
		if got := b.takeCopies(); got != want {
			t.Errorf("%s fills %q, want %q", filter, got, want)
		}
	}
}

func TestUnitThatTheFiltersAreCertainToSelectIsRefusedEarly(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		file, text string
		isRefused  bool
	}{
		{".terragrunt-excludes", "dev/*", true},
		{".terragrunt-excludes", "prod/*", false},
		{".terragrunt-excludes", "{dev,prod}/*", false},
		{".terragrunt-filters", "!./dev/**", true},
		{".terragrunt-filters", "./prod/** | !db\nreading=a.hcl", true},
		{".terragrunt-filters", "./prod/**\n!reading=a.hcl", false},
		{".terragrunt-filters", "./prod/** | reading=a.hcl", false},
		{".terragrunt-filters", "^./prod/app...", false},
	} {
		b := newBed(t)
		b.lock(gitPackage, "", registry.Files{"net/main.tf": ""})
		b.unit("prod/app", gitSource)
		b.write(c.file, c.text)
		cache := b.cache()
		cache.Stale, cache.OnlyLocked = errors.New("stale"), true
		if err := b.try(cache, ".", "run --all apply tfplan"); errors.Is(err, cache.Stale) != c.isRefused {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
