package main

import (
	"testing"

	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

func TestLockNamesCallsThatOldTerraformWouldDownload(t *testing.T) {
	w := newPatternTeam(t)
	w.publish("net", "1.0.0")
	normal, respelled := moduletest.Call("net", sourceNamed("net"), ""), moduletest.Call("net", host+":443/acme/net/aws", "")
	w.write("old/.terraform-version", "1.0.11\n")
	w.write("old/normal/main.tf", localBackend+normal)
	w.write("old/respelled/main.tf", localBackend+respelled)
	w.write("old/indirect/main.tf", localBackend+moduletest.Call("app", "../../app/", ""))
	w.write("app/main.tf", normal)
	w.write("new/main.tf", localBackend+respelled)
	w.expectMentions(w.lockTools("1.10.0 1.0.11"), map[string]int{"Terraform 1.1 ": 2, "old/respelled/main.tf:": 1, `"../../app/"`: 1})
}
