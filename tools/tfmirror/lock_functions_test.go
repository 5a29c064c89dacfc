package main

import (
	"fmt"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

func TestUnknownSourceNamesItsFunction(t *testing.T) {
	t.Parallel()
	const ofRef = `source = "git::https://git.acme.dev/net.git?ref=${local.refs.net}"`
	ofVersion := fmt.Sprintf("source = %q\n  version = local.refs.net", sourceNamed("net"))
	for name, c := range map[string]struct {
		refs, arguments string
		mentions        int
	}{
		"ref":                {`yamldecode(file("refs.yaml"))`, ofRef, 1},
		"version":            {`yamldecode(file("refs.yaml"))`, ofVersion, 1},
		"unrelated function": {`{ net = var.ref, key = file("refs.yaml") }`, ofRef, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTeam(t)
			w.tool = provider.OpenTofu
			w.write("BUILD.bazel", patternRule)
			w.write("dev/refs.yaml", "net: 1.0.0\n")
			w.write("dev/main.tf", fmt.Sprintf("variable \"ref\" {}\nlocals {\n  refs = %s\n}\nmodule \"net\" {\n  %s\n}\n", c.refs, c.arguments))
			w.write("dev/backend.tf", localBackend)
			w.expectMentions(w.lock(0), map[string]int{"function file()": c.mentions})
			w.expectMentions(w.sync(0), map[string]int{"function file()": c.mentions})
		})
	}
}
