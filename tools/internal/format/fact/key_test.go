package fact

import "testing"

func TestParseKey(t *testing.T) {
	const (
		widget  = "r.dev/acme/widget"
		network = "r.dev/acme/net/aws"
		git     = "git::https://g.dev/a/b.git?ref=v1"
		ruleset = "tflint-ruleset/acme/rules"
	)
	for text, want := range map[string]Key{
		SelectionKey(OfProvider, widget, "~> 1.0"):  {OfProvider, SelectionTopic, widget, "", "~> 1.0"},
		SelectionKey(OfProvider, widget, ""):        {OfProvider, SelectionTopic, widget, "", ""},
		"package/" + widget + "/1.2.0/linux_amd64":  {OfProvider, PackageTopic, widget, "1.2.0", ""},
		VerifiedKeyOf(widget, "1.2.0"):              {OfProvider, VerifiedTopic, widget, "1.2.0", ""},
		"hash/" + widget + "/1.2.0":                 {OfProvider, HashTopic, widget, "1.2.0", ""},
		"signer/" + widget:                          {OfProvider, SignerTopic, widget, "", ""},
		"retry/" + widget + "/latest":               {OfProvider, RetryTopic, widget, "", ""},
		SelectionKey(OfTool, ruleset, ">= 1"):       {OfTool, SelectionTopic, ruleset, "", ">= 1"},
		"tool/" + ruleset + "/0.3.0/linux_amd64":    {OfTool, PackageTopic, ruleset, "0.3.0", ""},
		"retry/tool/terraform/1.9.5":                {OfTool, RetryTopic, "terraform", "", ""},
		ResolveModuleKey(network, ""):               {OfModule, SelectionTopic, network, "", ""},
		ModulePackageKey(network + "/2.0.0"):        {OfModule, PackageTopic, network, "2.0.0", ""},
		ModulePackageKey(git):                       {OfModule, PackageTopic, git, "", ""},
		ModuleCallsKey(network+"/2.0.0", "sub/dir"): {OfModule, CallsTopic, network, "2.0.0", ""},
		ModuleCallsKey(git, ""):                     {OfModule, CallsTopic, git, "", ""},
		"retry/module/" + git:                       {OfModule, RetryTopic, "", "", ""},
		"signer/r.dev/acme":                         {},
		"attestation/" + widget + "/1.2.0":          {},
		"module/attestation/" + network + "/1.2.0":  {},
		"": {},
	} {
		if got := ParseKey(text); got != want {
			t.Errorf("ParseKey(%q) = %+v, want %+v", text, got, want)
		}
	}
}
