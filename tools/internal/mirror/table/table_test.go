package table

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

func tree(root string, uses ...*resolution.Node) resolution.Tree {
	return resolution.Tree{Root: root, Uses: uses}
}

func providerAt(name, version string) *resolution.Node {
	return &resolution.Node{Kind: fact.OfProvider, Source: "registry.terraform.io/acme/" + name, Version: version}
}

func gitAt(name, ref, digit string, uses ...*resolution.Node) *resolution.Node {
	source := "git::https://example.com/" + name + ".git?ref=" + ref
	return &resolution.Node{Kind: fact.OfModule, Source: source, Version: strings.Repeat(digit, 40), Uses: uses}
}

func expectText(t *testing.T, table Table, want string) {
	t.Helper()
	if diff := cmp.Diff(want, "\n"+strings.Join(table.Lines(provider.Terraform), "\n")); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestColumnsOfPatterns(t *testing.T) {
	kept := providerAt("old", "1.0.0")
	kept.Rule = resolution.ForState
	trees := []resolution.Tree{
		tree("dev/a", providerAt("aws", "6.10.0"), gitAt("dns", "main", "a"), kept),
		tree("dev/b", gitAt("net", "v1.3.0", "c", providerAt("aws", "6.9.0"))),
		tree("prod", providerAt("aws", "6.9.0"), providerAt("old", "1.0.0"), gitAt("dns", "main", "b"), gitAt("net", "v1.2.0", "d")),
	}
	columns := []resolution.Column{{Name: "//dev/...", Roots: []string{"dev/a", "dev/b"}}, {Name: "//prod", Roots: []string{"prod"}}}
	expectText(t, New(trees, columns, provider.Terraform, "1.10.0"), `
  SOURCE                            //dev/...            //prod
  terraform                         1.10.0               1.10.0
* acme/aws                          6.9.0, 6.10.0        6.9.0
* acme/old                          -                    1.0.0
* git::https://example.com/dns.git  main (aaaaaaaaaaaa)  main (bbbbbbbbbbbb)
* git::https://example.com/net.git  v1.3.0               v1.2.0

* marks the rows that differ.`)
}

func TestCrossedVersions(t *testing.T) {
	at := func(root, random, aws string) resolution.Tree {
		return tree(root, providerAt("random", random), providerAt("aws", aws))
	}
	trees := []resolution.Tree{
		at("dev/app", "1.2.0", "6.0.0"), at("dev/db", "1.1.0", "5.0.0"), at("dev/extra", "1.1.0", "6.0.0"),
		at("prod/app", "1.1.0", "6.0.0"), at("prod/db", "1.2.0", "5.0.0"),
	}
	columns := []resolution.Column{
		{Name: "//dev/...", Roots: []string{"dev/app", "dev/db", "dev/extra"}}, {Name: "//prod/...", Roots: []string{"prod/app", "prod/db"}},
	}
	expectText(t, New(trees, columns, provider.Terraform, ""), `
  SOURCE       //dev/...     //prod/...
  acme/aws     5.0.0, 6.0.0  5.0.0, 6.0.0
* acme/random  1.1.0, 1.2.0  1.1.0, 1.2.0

* marks the rows that differ.
* acme/random differs between dev/app and prod/app, although its cells are equal.`)
}

func TestGroupsOfManyDirectories(t *testing.T) {
	// 100 services use different sets of providers, in three environments.
	repository := func(awsOf func(environment string, service int) string) (trees []resolution.Tree) {
		for i := range 300 {
			environment, service := []string{"dev", "prod", "qa"}[i/100], i%100
			uses := []*resolution.Node{providerAt("aws", awsOf(environment, service)), providerAt(fmt.Sprint("p", service%2), "1.0.0")}
			trees = append(trees, tree(fmt.Sprintf("%s/s%02d", environment, service), uses...))
		}
		return append(trees, tree(resolution.Workspace, &resolution.Node{Kind: fact.OfTool, Source: "terraform", Version: "1.5.7"}))
	}
	byEnvironment := func(environment string, _ int) string {
		return map[string]string{"dev": "6.1.0", "qa": "6.1.0", "prod": "6.0.0"}[environment]
	}
	expectText(t, New(repository(byEnvironment), nil, provider.Terraform, "1.10.0"), `
  SOURCE     group 1  group 2
  terraform  1.10.0   1.10.0
* acme/aws   6.1.0    6.0.0
  acme/p0    1.0.0    1.0.0
  acme/p1    1.0.0    1.0.0

group 1: dev/s00, dev/s01, dev/s02 and 197 more
group 2: prod/s00, prod/s01, prod/s02 and 97 more

* marks the rows that differ.`)

	byService := func(_ string, service int) string { return fmt.Sprintf("6.%d.0", service%20) }
	table := New(repository(byService), nil, provider.Terraform, "")
	lines := table.Lines(provider.Terraform)
	if want := "* acme/aws  6.0.0    dev/s00 and 14 more"; len(table.Columns) != 20 || len(lines) > 30 || lines[1] != want {
		t.Errorf("%d columns:\n%s", len(table.Columns), strings.Join(lines, "\n"))
	}
}
