package wantedby

import "testing"

func TestStoredText(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]Reason{
		"live/main.tf: ~> 3.1":             {"live/main.tf", "~> 3.1"},
		"main.tf: module.net: any version": Reason{}.Then("main.tf").Then("module.net").Then("any version"),
		"edited by hand: ":                 {"edited by hand: ", ""},
		"":                                 {},
	} {
		if got := Parse(text); got != want || got.String() != text {
			t.Errorf("%q: got %#v, printed as %q", text, got, got)
		}
	}
}

func TestIsBelow(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		reason, call string
		want         bool
	}{
		{"prod: module.vpc: main.tf: ~> 1.0", "prod: module.vpc", true},
		{"prod: module.vpc.module.nat: main.tf: ~> 1.0", "prod: module.vpc", true},
		{"module.vpc: main.tf: ~> 1.0", "module.vpc", true},
		{"prod: module.vpc2: main.tf: ~> 1.0", "prod: module.vpc", false},
		{"dev: module.vpc: main.tf: ~> 1.0", "prod: module.vpc", false},
		{"prod/main.tf: module.vpc", "prod: module.vpc", false},
	} {
		if got := Parse(c.reason).IsBelow(Parse(c.call)); got != c.want {
			t.Errorf("%q below %q: %v", c.reason, c.call, got)
		}
	}
}

func TestByDirectory(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"main.tf: ~> 3.1": "*: ~> 3.1",
		"live/a b.tofu.json: module.tf: any version":  "live/*: module.tf: any version",
		"live/tests/a.tftest.hcl: test.a.run.setup":   "live/tests/*: test.a.run.setup",
		"live/terragrunt.hcl: db/versions.tf: ~> 3.1": "live/terragrunt.hcl: db/*: ~> 3.1",
		"live/terragrunt.hcl: 3.1.0":                  "live/terragrunt.hcl: 3.1.0",
	} {
		if got := Parse(text).ByDirectory().String(); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
