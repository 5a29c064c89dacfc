package main

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/lock/locktarget"
)

func TestEditTerragrunt(t *testing.T) {
	w := newTagTeam(t, "v1.1.0")
	for version, tag := range map[string]string{"1.0.0": "v1.0.1", "1.1.0": "v1.1.1"} {
		w.publish("net", version)
		w.repository.Tag(tag, w.repository.Commit(registry.Files{"main.tf": "", "unit/terragrunt.hcl": "# " + tag, "unit/main.tf": ""}))
	}
	const readsEnv = "locals {\n  env = read_terragrunt_config(find_in_parent_folders(\"env.hcl\"))\n}\n"
	w.write("root.hcl", "locals {\n  base = \""+sharedRepository+"\"\n}\n")
	w.write("units/net/terragrunt.hcl", deploys(registrySource("net", `${try(values.version, "1.0.0")}`)))
	for env, version := range map[string]string{"dev": "1.1", "prod": "1.0"} {
		w.write(env+"/env.hcl", fmt.Sprintf("locals {\n  refs = { shared = \"%s.0\" }\n}\n", version))
		w.write(env+"/git/terragrunt.hcl", includesRoot+deploys("${include.root.locals.base}?ref=v"+version+".0"))
		w.unit(env+"/tfr", registrySource("net", version+".0"))
		for _, dir := range []string{"/a", "/b"} {
			w.write(env+dir+"/terragrunt.hcl", readsEnv+deploys(sourceAt(`v${local.env.locals.refs["shared"]}`)))
		}
		w.write(env+"/input/terragrunt.hcl", readsEnv+deploys(sourceAt("v1.1.0"))+"inputs = { tag = local.env.locals.refs.shared }\n")
		w.write(env+"/stack/terragrunt.stack.hcl", stackBlock("unit", "net", "units/net", `values = { version = "`+version+`.0" }`)+
			fmt.Sprintf("unit \"remote\" {\nsource = \"%s//unit?ref=v%s.1\"\npath = \"remote\"\n}\n", sharedRepository, version))
	}
	w.git("add", "-A")
	w.lockAndCommit()

	w.expectLeft(w.edit(0, []string{"--upgrade", "--root=//prod/a", "--like=//dev/...", "--edit"}),
		"shared.git?ref=v1.0.0  [prod/a] [prod/env.hcl:2]")
	w.edit(0, []string{"--upgrade", "--root=//prod/a", "--root=//prod/b", "--like=//dev/...", "--edit"})
	w.expectLeft(w.edit(0, promoteWithEdits, "prod/env.hcl:2 v1.0.0 > v1.1.0", "prod/git/terragrunt.hcl:6 v1.0.0 > v1.1.0",
		"prod/stack/terragrunt.stack.hcl:4 1.0.0 > 1.1.0", "prod/stack/terragrunt.stack.hcl:7 v1.0.1 > v1.1.1",
		"prod/tfr/terragrunt.hcl:2 1.0.0 > 1.1.0"))
	for name, text := range w.files() {
		if rest, isDev := strings.CutPrefix(name, "dev/"); isDev && path.Ext(name) == ".hcl" {
			w.expectSame(rest, text, w.read("prod/"+rest))
		}
	}
}

func TestEditNoticesReaderBehindFunction(t *testing.T) {
	w := newEditTeam(t)
	const readsEnv = "locals {\n  env = read_terragrunt_config(\"../env.hcl\").locals\n}\n"
	w.write("env.hcl", "locals {\n  net = \"1.0.0\"\n}\n")
	w.write("dev/terragrunt.hcl", readsEnv+deploys(registrySource("net", "${local.env.net}")))
	w.write("prod/terragrunt.hcl", readsEnv+deploys(registrySource("net", `${lookup(local.env, "net", "")}`)))
	w.git("add", "-A")
	w.lockAndCommit()
	w.afterWrite = func() { w.expectMentions(w.read("env.hcl"), map[string]int{"1.0.0": 1}) }
	for _, args := range [][]string{upgradeDevEdits, append(upgradeDevEdits, "--dry-run")} {
		w.expectLeft(w.edit(0, args), "net 1.1.0 [dev] [env.hcl:2]", "net 2.0.0 [dev] [env.hcl:2]")
	}
	w.edit(0, []string{"--upgrade", "--edit", "--dry-run"}) // prod is selected, but has not asked for the edit
}

func TestEditEvaluatesOutsideUnits(t *testing.T) {
	w := newEditTeam(t)
	const readsEnv = "locals {\n  env = read_terragrunt_config(\"../env.hcl\")\n" +
		"  derived = upper(local.env.locals.net)\n  unknown = \"${get_env(\"BASE\")}${local.env.locals.net}\"\n}\n"
	fixed := deploys(registrySource("net", "1.0.0"))
	cases := map[string]string{
		"object":   readsEnv + fixed + "inputs = merge(local.env.locals, { a = 1 })\n",
		"derived":  readsEnv + fixed + "inputs = { a = local.derived }\n",
		"unknown":  readsEnv + fixed + "inputs = { a = local.unknown }\n",
		"included": "include {\n  path = \"../common.hcl\"\n}\n" + fixed + "inputs = { a = 1 }\n",
		"source":   readsEnv + deploys(`${get_env("BASE")}?ref=${local.env.locals.net}`),
		"stack":    "",
		"unread":   readsEnv + fixed + "inputs = merge(get_env(\"A\"), { a = local.env.locals.other })\n",
	}
	w.write("units/net/terragrunt.hcl", fixed+"inputs = { a = values.a }\n")
	for name, text := range cases {
		w.write(name+"/env.hcl", "locals {\n  net = \"1.0.0\"\n  other = 1\n}\n")
		w.write(name+"/common.hcl", readsEnv+"inputs = { b = local.env.locals.net }\n")
		w.write(name+"/a/terragrunt.hcl", readsEnv+deploys(registrySource("net", "${local.env.locals.net}")))
		if text == "" {
			w.write(name+"/b/terragrunt.stack.hcl", readsEnv+stackBlock("unit", "net", "units/net", "values = { a = local.derived }"))
		} else {
			w.write(name+"/b/terragrunt.hcl", text)
		}
	}
	w.git("add", "-A")
	w.lockAndCommit()
	args := []string{"--upgrade", "--edit"}
	for name := range cases {
		args = append(args, "--root=//"+name+"/a")
	}
	report := w.edit(0, args, "unread/env.hcl:2 1.0.0 > 1.1.0")
	for name := range cases {
		isNamed := slices.ContainsFunc(report.HeldBack, func(h locktarget.HeldBack) bool { return strings.Contains(h.Reason, name+"/b") })
		w.expectSame("whether the reader is named in "+name, name != "unread", isNamed)
	}
}

func TestEditShowsNoOtherString(t *testing.T) {
	w := newEditTeam(t)
	w.write("units/net/terragrunt.hcl", deploys(registrySource("net", "${values.version}")))
	const file = "dev/terragrunt.stack.hcl"
	w.write(file, stackBlock("unit", "net", "units/net", `values = { version = "1.0.0", db_password = "made-up" }`))
	w.git("add", "-A")
	w.lockAndCommit()
	want := map[string]int{"made-up": 0, "+... 1.1.0 ...": 1}
	w.expectMentions(w.lock(0, append(upgradeDevEdits, "--dry-run")...), want)
	w.afterWrite = func() { w.write("dev/locked.tfversions", "saved") } // so the error lists the written edit
	w.expectMentions(w.lock(codeInput, upgradeDevEdits...), want)
}

func TestEditEscapesVersionOfUnit(t *testing.T) {
	w := newPatternTeam(t)
	w.publish("net", "1.0.0")
	w.unit("dev", registrySource("net", "1.0.0"))
	w.git("add", "-A")
	w.lockAndCommit()
	for _, version := range []string{"1.1.0+a", "1.2.0+b"} {
		w.publish("net", version)
		w.lock(0, upgradeDevEdits...)
		w.expectMentions(w.read("dev/terragrunt.hcl"), map[string]int{strings.Replace(version, "+", "%2B", 1): 1})
	}
}
