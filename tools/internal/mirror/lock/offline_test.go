package lock_test

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/lock"
)

// An offline check compares the recorded facts with each other and with the policy.
func TestOfflineCheck(t *testing.T) {
	t.Parallel()
	run := func(w *workspace, options ...option) *lock.Report {
		w.t.Helper()
		w.reg.Reset()
		defer w.wantRequests(nil)
		return w.run(append(options, offline)...)
	}
	misses := func(key string) func(*workspace) {
		return func(w *workspace) {
			w.edit(map[string]string{key: ""})
			report := run(w)
			w.wantRows(report)
			w.wantVerdicts(report, key+" differs")
		}
	}
	cannotRead := func(key string) func(*workspace) {
		return func(w *workspace) {
			w.edit(map[string]string{key: "[]"})
			w.wantRows(run(w), "widget  unavailable: response")
		}
	}
	stories{
		"consistent facts pass, also for an exact version and a platform without a package": func(w *workspace) {
			w.publish(widget, "1.4.0").SumsLine(strings.Repeat("f", 64) + "  terraform-provider-widget_1.4.0_freebsd_amd64.zip")
			w.platforms("linux_amd64", "freebsd_amd64")
			w.want(widget+":1.4.0", gadget)
			w.write(emptyLock)
			w.run()
			report := run(w)
			w.wantRows(report, "widget 1.4.0 verified", "gadget 2.0.0 verified")
			w.wantPass(report)
		},
		"a missing selection":      misses(selectionKey),
		"a missing verification":   misses(verifiedKey),
		"a missing package":        misses(linuxKey),
		"a malformed selection":    cannotRead(selectionKey),
		"a malformed verification": cannotRead(verifiedKey),
		"a malformed signer":       cannotRead(signerKey),
		"a malformed package":      cannotRead(linuxKey),
		"a package with another checksum than the verified one": func(w *workspace) {
			w.replace(linuxKey, w.publish(widget, "1.4.0").SHA256("linux_amd64"), strings.Repeat("e", 64))
			w.wantRows(run(w), "widget  refused: checksum")
		},
		"a signer that the provider does not have": func(w *workspace) {
			w.replace(verifiedKey, publisher.Fingerprint(), stranger.Fingerprint())
			w.wantRows(run(w), "widget  refused: signer")
		},
		"a signer that the policy does not allow": func(w *workspace) {
			w.manifest.Policy.Signers = map[string][]string{widget: {stranger.Fingerprint()}}
			w.wantRows(run(w), "widget 1.4.0 refused: signer")
		},
		"a release from a mirror needs no signer": func(w *workspace) {
			w.want(widget + ":1.5.0")
			w.useMirror()
			w.run()
			w.wantPass(run(w))
		},
		"an invalid entry has its own error": func(w *workspace) {
			w.want("a/b/c/d", widget+":nonsense")
			w.wantRows(run(w), "d  unavailable: address", "widget  unavailable: constraint")
		},
		"tools and modules are set aside": func(w *workspace) {
			w.manifest.Tools = []fact.Tool{{Name: "terraform", Version: "1.9.5"}}
			w.manifest.Modules = []fact.Module{{Source: netModule}}
			w.except(netModule+":1.4.0", "changed")
			w.edit(map[string]string{toolKey: "{}", netKey: "{}"})
			report := run(w)
			w.wantPass(report)
			w.wantWarnings(report)
		},
		"a lockfile without facts is an error": func(w *workspace) {
			w.write(lockWithoutFacts)
			w.wantError(w.lockfile(), offline, w.withDependencyLock)
		},
		"a file is compared with the recorded hashes": func(w *workspace) {
			w.run(w.withDependencyLock)
			w.wantPass(run(w, rewriting(w.root("prod", "widget 1.4.0 h1:mac,linux zh:all"))))
			w.wantVerdicts(run(w, rewriting(w.root("prod", "widget 1.4.0 h1:mac,linux"))), widget+" differs")
			w.wantDifferences(run(w, rewriting(w.root("prod", "widget 1.4.0 h1:mac,other zh:all"))), widget+" 1.4.0", hashKey, widget)
		},
		"without recorded hashes, a file is its own record": func(w *workspace) {
			w.wantPass(run(w, rewriting(w.root("prod", "widget 1.4.0 h1:mac,other zh:all"))))
		},
	}.run(t, withConstraint)
}
