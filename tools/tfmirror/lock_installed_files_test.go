package main

import (
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

func TestSwitchOfToolWarnsOnceOfConvertedFiles(t *testing.T) {
	w := newPatternTeam(t)
	w.publishFor(provider.Terraform, "1.0.0")
	w.publishFor(provider.OpenTofu, "1.0.0")
	var dirs []string
	for i := range 4 {
		dirs = append(dirs, fmt.Sprint("root", i))
		w.write(dirs[i]+"/main.tf", strings.ReplaceAll(needs("widget", "~> 1.0"), host+"/", "")+localBackend)
	}
	w.writeLocksOf(provider.Terraform, dirs)
	w.commit()
	w.lock(0)
	w.commit()
	w.tool = provider.OpenTofu
	w.expectMentions(w.lock(0), map[string]int{"warning:": 1, provider.Terraform.DefaultHost(): 1})
}
