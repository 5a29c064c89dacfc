//go:build unix

package main

import (
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/shell"
)

func TestOtherTestDirectoryRunsOffline(t *testing.T) {
	t.Parallel()
	s := newSite(t, provider.Terraform, []byte("#!/bin/sh\nexec "+shell.Word(testtools.Terraform(t))+" \"$@\"\n"))
	subnet := registry.Files{"main.tf": needs("demo", ">= 1.0")}.TarGz()
	s.reg.Host(host).Module("acme/subnet/aws").Version("1.0.0", "").Archive(subnet, 0)
	s.contents[sourceNamed("subnet")+"/1.0.0"] = string(subnet)
	s.write("tested/main.tf", "")
	s.write("tested/tests/unit/main.tftest.hcl", runBlock("setup", sourceNamed("subnet"), "~> 1.0"))
	s.lock(0)
	s.lock(0, "--upgrade="+sourceNamed("demo")+":1.2.0", "--root=//tested/...") // neither the newest nor the oldest
	s.editFacts(func(facts fact.Facts) {                                        // locking has dropped the tool, which the harness does not request
		facts.Set("tool/terraform/1.0.0/"+hostPlatform, map[string]string{"sha256": s.toolSHA256})
	})
	s.commit()
	s.passes(".", s.export(s.bundle)...)

	s.reg.Reset()
	s.expectMentions(s.passes("tested", s.command("init", "-test-directory=tests/unit")...).output, map[string]int{"warning": 0})
	s.expectLock("tested", "demo/1.2.0")
	if o := s.passes("tested", s.command("test", "-test-directory=tests/unit")...); !strings.Contains(o.output, "1 passed") {
		t.Errorf("the test has not run:\n%s", o.output)
	}
	s.expectSame("requests", 0, s.reg.Count(registry.Filter{}))
}
