package verifier

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/resolve"
)

func TestJudge(t *testing.T) {
	widget, _ := provider.ParseAddress("acme/widget", provider.Terraform)
	version, _ := provider.ParseVersion("1.0.0")
	sums, hashes, signer := fact.VerifiedKey(widget, version), fact.HashKey(widget, version), fact.SignerKey(widget)
	selection := fact.SelectionKey(fact.OfProvider, widget.String(), "~> 1.0")
	const branch = "git::https://example.com/net?ref=main"
	module, calls := fact.ModulePackageKey(branch), fact.ModuleCallsKey(branch, "")

	// The values a and b stand for any two that differ.
	a, b := fact.Encode(fact.ModulePackage{Content: "a"}), fact.Encode(fact.ModulePackage{Content: "b"})
	short, full := fact.Encode(fact.ModuleCalls{}), fact.Encode(fact.ModuleCalls{LockFile: map[string]string{"widget": "1.0.0"}})

	noBase := func(c *comparison) { c.job.Base = "" }
	lockFiles := func(c *comparison) { c.job.DependencyLocks = []string{".terraform.lock.hcl"} }
	required := func(c *comparison) { c.found.Entries = []*resolve.Entry{{Address: widget}} }
	promoted := func(c *comparison) { c.hasNewFacts = true }
	failed := func(c *comparison) { c.failedSources = map[string]bool{widget.String(): true} }
	answered := func(c *comparison) { c.found.Facts = c.wanted }
	chosen := func(c *comparison) { c.job.Selections = map[string]string{selection: "1.1.0"} }
	newPackage := func(c *comparison) { c.changedPackages = map[fact.Key]bool{versionOf(module): true} }
	merged := func(c *comparison) {
		c.job.MergeEvidence, c.job.FetchedModules = fact.Facts{module: b}, fact.Facts{module: b}
	}
	newPolicy := func(c *comparison) {
		c.found.Releases = []*resolve.Release{{Source: widget, Version: version, IsInDoubt: true}}
	}

	for name, test := range map[string]struct {
		key                         string
		committed, recorded, wanted []byte
		given                       func(*comparison)
		want                        verdict
	}{
		"equal":                               {sums, nil, a, a, nil, accepted},
		"equal, after a merge":                {module, a, a, a, merged, droppedUpgrade},
		"equal, after a merge without a base": {module, nil, a, a, merged, accepted},
		"a mark to retry":                     {"retry/" + widget.String() + "/latest", nil, a, nil, nil, accepted},

		"missing, never locked":                {sums, nil, nil, a, nil, outdated},
		"missing, but committed":               {sums, a, nil, a, nil, lost},
		"missing, after a promotion":           {sums, a, nil, a, promoted, outdated},
		"missing selection, after a promotion": {selection, a, nil, a, promoted, lost},
		"missing h1":                           {hashes, nil, nil, a, nil, accepted},
		"missing h1 of a lock file":            {hashes, nil, nil, a, lockFiles, outdated},
		"missing signer":                       {signer, a, nil, a, required, lost},
		"missing signer of an unused provider": {signer, a, nil, a, nil, accepted},

		"unwanted, as in the base":           {sums, a, a, nil, nil, accepted},
		"unwanted, as in HEAD":               {sums, a, a, nil, noBase, unneeded},
		"unwanted, of a former package":      {calls, a, a, nil, newPackage, unneeded},
		"unwanted, of a failed source":       {sums, nil, a, nil, failed, unverifiable},
		"unwanted h1":                        {hashes, nil, a, nil, noBase, accepted},
		"unwanted h1 that a branch adds":     {hashes, nil, a, nil, nil, unneeded},
		"unwanted signer":                    {signer, nil, a, nil, nil, unprovenSigner},
		"unwanted signer of a used provider": {signer, nil, a, nil, required, unneeded},
		"unwanted, after a merge":            {module, a, a, nil, merged, accepted},

		"changed, as in the base":              {sums, a, a, b, answered, accepted},
		"changed, under a new policy":          {sums, a, a, b, newPolicy, inDoubt},
		"changed by a branch":                  {sums, b, a, b, answered, contradicted},
		"changed, of a failed source":          {sums, b, a, b, failed, differsFromBase},
		"changed selection":                    {selection, a, a, b, chosen, outdated},
		"changed package that resembles calls": {module, nil, short, full, answered, contradicted},
		"changed calls of an earlier release":  {calls, nil, short, full, answered, accepted},
		"changed calls that lose a member":     {calls, full, short, full, answered, contradicted},
		"changed calls of a former package":    {calls, short, short, full, newPackage, leftOver},
	} {
		recorded := fact.Facts{test.key: test.recorded}
		c := comparison{
			job:     Job{Options: Options{Base: "main"}},
			known:   factSets{workingTree: recorded, committed: fact.Facts{test.key: test.committed}},
			found:   findings{Result: &resolve.Result{}},
			current: recorded,
			wanted:  fact.Facts{test.key: test.wanted},
		}
		if test.given != nil {
			test.given(&c)
		}
		if got := c.judge(test.key); got != test.want {
			t.Errorf("%s: got verdict %d, want %d", name, got, test.want)
		}
	}
}
