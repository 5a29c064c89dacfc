package verifier_test

import (
	"maps"
	"net/http"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// Each row has locked acme/widget and acme/net/aws at 1.4.0 under Terraform, and switches to OpenTofu. Its registry has only 1.5.0.
func TestSwitchOfTools(t *testing.T) {
	t.Parallel()
	const former, present = "registry.terraform.io", "registry.opentofu.org"
	publish := func(w *workspace, host, version string) {
		w.publish(host+"/acme/widget", version)
		w.reg.Host(host).Module("acme/net/aws").Version(version, "").Archive(netFiles.TarGz(), 0)
	}
	stories{
		"another version is named until it is committed": func(w *workspace) {
			w.manifest.Providers[0].WantedBy = []string{"prod/main.tf"}
			report := w.run()
			w.wantWarnings(report, "prod/main.tf", "acme/net/aws")
			for _, warning := range report.Warnings {
				wantText(w.t, warning, "at 1.5.0", "1.4.0 in "+former)
			}
			maps.Copy(w.commits["HEAD"], w.facts())
			w.wantWarnings(w.run())
		},
		"the same version is not named": func(w *workspace) {
			publish(w, present, "1.4.0")
			report := w.run()
			w.wantRows(report, "widget 1.4.0 recorded", "aws 1.4.0 recorded")
			w.wantWarnings(report)
		},
		"a version that the new registry lacks gets the command that leaves it": func(w *workspace) {
			w.want("acme/widget:1.4.0", "acme/widget:1.3.0")
			w.call("acme/net/aws ~> 1.0")
			report := w.run(selecting(fact.ResolveModuleKey(present+"/acme/net/aws", "~> 1.0"), "1.4.0"))
			w.wantWarnings(report, "--upgrade="+present+"/acme/widget", "--upgrade="+present+"/acme/net/aws")
		},
		"a registry that refuses the request lacks no version": func(w *workspace) {
			w.want("acme/widget:1.4.0")
			w.reg.Host(present).Fail("", registry.Fault{Status: http.StatusForbidden})
			w.write(emptyLock)
			w.wantWarnings(w.run())
		},
		"the files change their addresses with one warning": func(w *workspace) {
			publish(w, present, "1.4.0")
			prod, dev := w.root("prod", former+"/acme/widget 1.4.0 zh:other"), w.root("dev", former+"/acme/widget 1.4.0")
			report := w.run(rewriting(w.require("prod", "acme/widget"), w.require("dev", "acme/widget")))
			w.wantWarnings(report, prod)
			wantText(w.t, describe(report), dev)
			w.wantFile(prod, present+"/acme/widget 1.4.0"+complete)
		},
		"an entry stays if the configuration names its host": func(w *workspace) {
			publish(w, present, "1.4.0")
			w.manifest.Policy.Signers[former+"/acme"] = []string{publisher.Fingerprint()}
			w.want(former+"/acme/widget:1.4.0", "acme/widget:1.4.0")
			prod := w.root("prod", former+"/acme/widget 1.4.0")
			w.run(rewriting(w.require("prod", "acme/widget", former+"/acme/widget")))
			w.wantFile(prod, present+"/acme/widget 1.4.0"+complete, former+"/acme/widget 1.4.0"+complete)
		},
	}.run(t, func(t *testing.T) *workspace {
		w := unlocked(t)
		publish(w, former, "1.4.0")
		publish(w, present, "1.5.0")
		w.want("acme/widget:~> 1.0")
		w.call("acme/net/aws ~> 1.0")
		w.lockAndCommit()
		w.manifest.Tool = provider.OpenTofu
		w.manifest.Policy.Signers = map[string][]string{present + "/acme": {publisher.Fingerprint()}}
		return w
	})
}
