package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	cdx "github.com/CycloneDX/cyclonedx-go"

	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// newViewedTeam has nested local and remote modules, a unit and a kept provider. It fails the test for any further request.
func newViewedTeam(t *testing.T) *team {
	w := newPatternTeam(t)
	w.serveUnits = true
	w.publish("gadget", "1.0.0")
	w.publish("subnet", "1.0.0", needs("widget", "< 2.0"))
	w.publish("net", "1.0.0", needs("subnet", "~> 1.0"))
	w.write("app/main.tf", needs("net", "~> 1.0"))
	w.write("prod/main.tf", needs("widget", ">= 1.0")+moduletest.Call("app", "../app", "")+localBackend)
	w.root("dev", "widget", ">= 2.0", "gadget", "1.0.0")
	w.write("unit/terragrunt.hcl", "terraform {\n  source = \"tfr://"+sourceNamed("subnet")+"?version=1.0.0\"\n}\n")
	w.lock(0)
	w.root("dev", "widget", ">= 2.0")
	w.lock(0)
	locked := w.stored()
	w.forbids = func(url string) bool {
		t.Errorf("a view requests %s", url)
		return true
	}
	t.Cleanup(func() { w.expectSame("lockfile", locked[bazelLock], w.read(bazelLock)) })
	return w
}

func (w *team) expectView(want string, args ...string) {
	w.Helper()
	w.expectSame(fmt.Sprint(args), strings.TrimPrefix(want, "\n"), strings.ReplaceAll(w.lock(0, args...), host+"/", ""))
}

func TestTreeAndWhy(t *testing.T) {
	w := newViewedTeam(t)
	w.expectView(`
dev
├── acme/widget 2.0.0
└── acme/gadget 1.0.0 (kept for the state)
prod
├── acme/widget 1.0.0
└── module.app: app
    └── module.net: acme/net/aws 1.0.0
        └── acme/subnet/aws 1.0.0
            └── acme/widget 1.0.0
unit
└── acme/subnet/aws 1.0.0
    └── acme/widget 1.0.0
`, "--tree", "--root=-//app")
	w.expectView(`
acme/widget 1.0.0
  used by app
  used by prod
  used by unit
  app/main.tf:7 leads to acme/subnet/aws 1.0.0, which requires < 2.0.0
  prod/main.tf:3 requires >= 1.0
  unit/terragrunt.hcl:2 leads to acme/subnet/aws 1.0.0, which requires < 2.0.0
acme/widget 2.0.0
  used by dev
  dev/main.tf:3 requires >= 2.0
`, "--why=widget")
	var why whyJSON
	w.must(json.Unmarshal([]byte(w.lock(0, "--why="+sourceNamed("net"), "--json")), &why))
	w.expectSame("users of net", []string{"app", "prod"}, why.Versions[0].Roots)
	for _, args := range [][]string{{"--why=absent"}, {"--why="}, {"--tree", "--upgrade"}, {"--tree", "--sbom"}} {
		w.lock(codeInput, args...)
	}
}

func TestViewsOfOutdatedLock(t *testing.T) {
	w := newViewedTeam(t)
	for _, text := range []string{needs("widget", ">= 2.0"), needs("widget", ">= 3.0"), needs("net", "~> 2.0")} {
		w.write("new/main.tf", text)
		for _, view := range []string{"--tree", "--why=widget", "--sbom"} {
			w.expectMentions(w.lock(codeDifference, view), map[string]int{"date: new": 1})
		}
	}
}

func TestSBOM(t *testing.T) {
	w := newViewedTeam(t)
	text := w.lock(0, "--sbom")
	w.expectSame("a second document", text, w.lock(0, "--sbom"))
	w.expectMentions(text, map[string]int{w.dir: 0, "timestamp": 0, "serialNumber": 0, "https://": 0, teamKey().Fingerprint(): 3})
	var bom cdx.BOM
	w.must(cdx.NewBOMDecoder(strings.NewReader(strings.ReplaceAll(text, host+"/", "")), cdx.BOMFileFormatJSON).Decode(&bom))
	var purls []string
	for _, c := range *bom.Components {
		if c.Version != "" && !strings.Contains(w.read(bazelLock), (*c.Hashes)[0].Value) {
			t.Errorf("%s has a checksum that is not locked", c.BOMRef)
		}
		purls = append(purls, strings.Fields(c.PackageURL)...)
	}
	const acme = "pkg:terraform/acme/"
	w.expectSame("purls", []string{acme + "gadget@1.0.0", acme + "widget@1.0.0", acme + "widget@2.0.0"}, purls)
	w.expectSame("dependencies", cdx.Dependency{
		Ref: "root:prod", Dependencies: &[]string{"module:acme/net/aws@1.0.0", "module:acme/subnet/aws@1.0.0", "provider:acme/widget@1.0.0"},
	}, (*bom.Dependencies)[2])
}

func TestTreeOfLocalModules(t *testing.T) {
	w := newPatternTeam(t)
	w.serveUnits = true
	w.write("app/main.tf", needs("widget", "~> 1.0"))
	w.write("prod/main.tf", moduletest.Call("blue", "../app", "")+moduletest.Call("green", "../app", ""))
	w.write("unit/terragrunt.hcl", "terraform {\n  source = \"..//prod\"\n}\n")
	w.lock(0)
	w.expectView(`
prod
├── module.blue: app
│   └── acme/widget 1.0.0
└── module.green: app (see module.blue)
unit
└── module.blue: app
    └── acme/widget 1.0.0
`, "--tree", "--root=-//app", "--quiet")
}
