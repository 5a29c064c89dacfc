package main

import ("testing";"os";"strings"
"rules_tf_mirror/tools/internal/mirror/moduletest")

func TestZZMake(t *testing.T) {
	w := newTeam(t)
	w.write("BUILD.bazel", patternRule)
	w.publishWidgetAndNet("1.0.0")
	for _, d := range []string{"dev","prod","emptied"} { w.root(d, "net", ">= 1.0", "widget", ">= 1.0") }
	w.write("hashed/main.tf", needs("widget", ">= 1.0")+localBackend+"output \"files\" {\n  value = fileset(path.module, \"*\")\n}\n")
	w.write("modules/net/main.tf", needs("widget", ">= 1.0", "net", ">= 1.0"))
	w.write("units/net/terragrunt.hcl", deploys("${get_repo_root()}/modules/net"))
	for _, d := range []string{"dev","prod"} { w.write("live/"+d+"/terragrunt.stack.hcl", "unit \"net\" {\n  source = \"${get_repo_root()}/units/net\"\n  path   = \"net\"\n}\n") }
	w.write("unlocked/terragrunt.hcl", "terraform {\n  source = get_env(\"SOURCE\")\n}\n")
	w.relock(); w.commit()
	w.publishWidgetAndNet("2.0.0")
	w.relock("--upgrade", "--root=//dev", "--root=//emptied", "--root=//live/dev/...")
	w.write("emptied/main.tf", localBackend)
	w.write("two/main.tf", moduletest.Call("old", sourceNamed("net"), "~> 1.0")+moduletest.Call("new", sourceNamed("net"), "~> 2.0")+localBackend)
	w.relock(); w.commit()
	out := "Locked by the commit that added this file, with the fixture registry. Do not edit or regenerate it.\ndev, emptied and the stack in live/dev were upgraded. Then emptied lost its requirements.\n"
	for _, f := range strings.Fields(w.git("ls-files")) { out += "-- "+f+" --\n"+w.read(f) }
	w.must(os.WriteFile("testdata/frozen/generation_19.txtar", []byte(out), 0o644))
}
