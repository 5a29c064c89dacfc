package workspace

import (
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

// moduleStorage is where Go's default module proxy redirects large downloads.
const moduleStorage = "storage.googleapis.com"

// PublicHosts returns a value for NO_PROXY: the hosts from which Go gets its modules, according to its own settings.
func PublicHosts() string {
	hosts := []string{moduleStorage}
	out, err := exec.Command("go", "env", "GOPROXY", "GOSUMDB").Output()
	if err != nil {
		return moduleStorage // then no module can be had either
	}
	for _, word := range strings.FieldsFunc(string(out), func(r rune) bool { return strings.ContainsRune(",| \n", r) }) {
		if u, err := url.Parse(word); err == nil && u.Hostname() != "" {
			hosts = append(hosts, u.Hostname())
		} else if name, _, _ := strings.Cut(word, "+"); strings.Contains(name, ".") {
			hosts = append(hosts, name) // a checksum database is named by its host
		}
	}
	return strings.Join(hosts, ",")
}

// Connect makes Bazel, and what it runs, take the fixture registry for the whole internet and trust only its certificates.
// Bazel's own modules are stand-ins, unless its installation has them: the real ones are on github.com, which the fixture plays.
func (w *Workspace) Connect(reg *registry.Registry) error {
	installation, err := Inspect(w.Bazel)
	if err != nil {
		return err
	}
	trustStore := reg.TrustStoreFile()
	w.Env = append(w.Env, reg.Env()...)
	w.Env = append(w.Env, testtools.BazeliskVariable()) // the launcher of Bazel's own packages obeys .bazelversion too
	w.Flags = append(w.Flags, testtools.SandboxFlags()...)
	w.Startup = append(w.Startup,
		"--host_jvm_args=-Djavax.net.ssl.trustStore="+trustStore,
		"--host_jvm_args=-Djavax.net.ssl.trustStorePassword="+registry.TrustStorePassword,
	)
	if installation.NeedsStandIns() {
		return w.useSharedModules(filepath.Dir(trustStore))
	}
	return nil
}
