package tgcache_test

import (
	"testing"

	"rules_tf_mirror/tests/registry"
)

func TestFirstRunOfAStack(t *testing.T) {
	bothWays(t, func(b *bed) {
		b.lock(gitPackage, "", registry.Files{"net/main.tf": gives("locked")})
		b.unit("catalog/net", "git::https://"+gitHost+"/infra/modules.git//net?ref=${values.version}")
		for _, name := range []string{"dev", "prod"} {
			b.write("live/"+name+"/terragrunt.stack.hcl",
				"unit \"net\" {\nsource = \"../../catalog/net\"\npath = \"net\"\nvalues = { version = \"v1\" }\n}\n")
		}
		for generated, line := range []string{
			"run --all --no-stack-generate plan",
			"stack run plan --filter '!./prod | type=stack'",
			"run --all --queue-exclude-dir catalog plan",
		} {
			out := b.sh(0, "terragrunt --working-dir live "+line)
			if found := b.glob("live/*/.terragrunt-stack"); len(found) != generated {
				b.Errorf("%s has generated %q", line, found)
			}
			if generated > 0 {
				b.shows(out, "<locked>", "!not locked")
			}
		}
		b.wasOffline()
	})
}
