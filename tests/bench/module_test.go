package bench

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

const moduleRequest = "module --request modules.json --response answer.json --archives archives"

// newModuleJob is a root module with three modules of a registry, which call a fourth one. All are on GitHub.
func newModuleJob(t testing.TB) *job {
	t.Helper()
	j := newJob(t, 1, platforms)
	call := func(name string) string {
		return "module \"" + name + "\" {\n  source = \"registry.acme.dev/acme/" + name + "/aws\"\n  version = \"~> 1.0\"\n}\n"
	}
	var calls []map[string]string
	root := ""
	for _, name := range []string{"base", "net", "dns", "db"} {
		files := registry.Files{"main.tf": call("base")}
		if name == "base" {
			files["main.tf"] = ""
		} else {
			calls = append(calls, map[string]string{"source": "registry.acme.dev/acme/" + name + "/aws", "version": "~> 1.0"})
			root += call(name)
		}
		repository := j.reg.Host("github.com").Repository("acme/" + name)
		j.reg.Host("registry.acme.dev").Module("acme/"+name+"/aws").
			Version("1.0.0", "git::"+repository.URL()+"?ref="+repository.Commit(files))
	}
	for _, host := range []string{"github.com", "registry.acme.dev"} {
		j.reg.Host(host).SetLatency(latency)
	}
	j.write(t, "main.tf", root)
	request := map[string]any{
		"schema": 1, "tool": "terraform", "platforms": platforms, "providers": []string{}, "modules": calls,
	}
	j.writeJSON(t, "modules.json", request)
	return j
}

// rememberModules adds to the request what the helper has found out.
func (j *job) rememberModules(t testing.TB) {
	t.Helper()
	read := func(name string) (object map[string]any) {
		text, err := os.ReadFile(filepath.Join(j.dir, name))
		if err == nil {
			err = json.Unmarshal(text, &object)
		}
		if err != nil {
			t.Fatal(err)
		}
		return object
	}
	request := read("modules.json")
	request["facts"] = read("answer.json")["facts"]
	j.writeJSON(t, "modules.json", request)
}

// Each module takes a list of versions, a location, its archive, and git's word for what is in it. With facts there is no
// request.
func TestModuleRequests(t *testing.T) {
	t.Parallel()
	j := newModuleJob(t)
	j.run(t, j.command(t, j.helper, moduleRequest))
	counts := j.reg.Counts()
	for endpoint, want := range map[string]int{
		registry.EndpointDiscovery: 1, registry.EndpointModuleVersions: 4, registry.EndpointModuleDownload: 4,
		registry.EndpointModuleArchive: 4,
	} {
		if counts[endpoint] != want {
			t.Errorf("%d requests of %s, want %d", counts[endpoint], endpoint, want)
		}
	}
	j.rememberModules(t)
	if n, _ := j.run(t, j.command(t, j.helper, moduleRequest)); n != 0 {
		t.Errorf("%d requests with facts", n)
	}
}

// Sync sends no request for modules that are locked, whatever else changes. Only a new call of a branch asks for its tip.
func TestSyncRequests(t *testing.T) {
	t.Parallel()
	testtools.Long(t)
	const locked = 300
	j := &job{reg: registry.Start(t), dir: t.TempDir(), helper: testtools.Helper(t)}
	call := func(i int) string {
		name, archive := fmt.Sprint("m", i), registry.Files{"main.tf": fmt.Sprint("# ", i)}.TarGz()
		switch {
		case i%100 == 1:
			repository := j.reg.Host("github.com").Repository("acme/" + name)
			repository.Commit(registry.Files{"main.tf": ""})
			return fmt.Sprintf("module %q { source = %q }\n", name, "git::"+repository.URL())
		case i%2 == 0:
			return fmt.Sprintf("module %q { source = %q }\n", name, j.reg.Host("files.acme.dev").File("/"+name+".tgz", archive))
		}
		j.reg.Host("registry.acme.dev").Module("acme/"+name+"/aws").Version("1.0.0", "").Archive(archive, 0)
		return fmt.Sprintf("module %q { source = %q }\n", name, "registry.acme.dev/acme/"+name+"/aws")
	}
	addRoot := func(name string, calls ...string) (requests int) {
		if err := os.Mkdir(filepath.Join(j.dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
		j.write(t, name+"/main.tf", "terraform {\n  backend \"local\" {}\n}\n"+strings.Join(calls, ""))
		requests, _ = j.run(t, j.command(t, j.helper, "sync --manifest manifest.json --lockfile MODULE.bazel.lock --extension "+extension))
		return requests
	}
	j.writeJSON(t, "manifest.json", map[string]any{
		"schema": 1, "tool": "terraform", "platforms": platforms, "providers": []string{}, "mirror_json": "providers.json", "has_facts": true,
	})
	j.write(t, "MODULE.bazel.lock", "{\n  \"lockFileVersion\": 26,\n  \"moduleExtensions\": {},\n  \"facts\": {}\n}\n")
	var calls []string
	for i := range locked {
		calls = append(calls, call(i))
	}
	if n := addRoot("first", calls...); n < locked {
		t.Fatalf("locking %d modules took %d requests", locked, n)
	}
	if n := addRoot("second", calls[2:6]...); n != 0 {
		t.Errorf("a root with locked modules took %d requests: %v", n, j.reg.Counts())
	}
	if n := addRoot("on_branch", calls[1]); n != 2 {
		t.Errorf("asking for the tip of one branch took %d requests: %v", n, j.reg.Counts())
	}
	if n := addRoot("third", call(locked)); n != 1 {
		t.Errorf("a root with one new archive took %d requests: %v", n, j.reg.Counts())
	}
}

func BenchmarkModules(b *testing.B) {
	terraform := testtools.Terraform(b)
	j := newModuleJob(b)
	j.measure(b, "tfmirror_module", j.helper, moduleRequest)
	j.measure(b, "terraform_get", terraform, "get -no-color")
	j.rememberModules(b)
	j.measure(b, "tfmirror_module_with_facts", j.helper, moduleRequest)
}
