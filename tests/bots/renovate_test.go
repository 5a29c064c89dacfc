package bots

import (
	"cmp"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
)

// The real Renovate, which $RENOVATE names, finds the same with the page's configuration. It asks a registry for newer
// versions, and proposes one, on the same branch for MODULE.bazel and for required_providers.
func TestRenovate(t *testing.T) {
	t.Parallel()
	renovate := os.Getenv("RENOVATE")
	if renovate == "" {
		t.Skip("RENOVATE names no renovate")
	}
	reg := registry.Start(t)
	widget := reg.Host("registry.acme.dev").Provider("acme/widget")
	widget.Version("1.4.0", registry.Platforms("linux_amd64"))
	widget.Version("1.5.0", registry.Platforms("linux_amd64"))

	dir := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range files {
		write(name, text)
	}
	write("live/main.tf", `terraform {
  required_providers {
    widget = {
      source  = "registry.acme.dev/acme/widget"
      version = "1.4.0"
    }
  }
}
`)
	write("renovate.json", renovateConfig(t))

	cmd := exec.CommandContext(t.Context(), renovate)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), reg.Env()...)
	cmd.Env = append(cmd.Env, "NODE_EXTRA_CA_CERTS="+reg.CAFile(), "RENOVATE_PLATFORM=local", "RENOVATE_DRY_RUN=lookup",
		"RENOVATE_BASE_DIR="+t.TempDir(), "LOG_LEVEL=debug", "LOG_FORMAT=json",
		"RENOVATE_ENABLED_MANAGERS=custom.regex,terraform") // the one for bazel_dep gives up without Bazel's own registry
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	managers := read(t, string(out))
	found := dependencies(managers["regex"])
	order := func(a, b dependency) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Name, b.Name))
	}
	sorted := slices.SortedFunc(slices.Values(want), order)
	slices.SortFunc(found, order)
	if diff := gocmp.Diff(sorted, found); diff != "" {
		t.Errorf("dependencies (-want +got):\n%s", diff)
	}
	inMirror, inModule := updates(managers["regex"]), updates(managers["terraform"])
	if len(inMirror) != 1 || inMirror[0].NewValue != "1.5.0" || inMirror[0].BranchName == "" || !slices.Equal(inMirror, inModule) {
		t.Errorf("want 1.5.0 on one branch, got %v for MODULE.bazel and %v for main.tf", inMirror, inModule)
	}
}

// packageFile is what a manager has found in a file, as Renovate logs it.
type packageFile struct {
	PackageFile string
	Deps        []struct {
		DepName, PackageName, CurrentValue, Datasource string
		RegistryUrls                                   []string
		Updates                                        []update
	}
}

type update struct{ NewValue, BranchName string }

// read returns the files of each manager from Renovate's log.
func read(t *testing.T, log string) map[string][]packageFile {
	t.Helper()
	for line := range strings.Lines(log) {
		var entry struct {
			Msg    string
			Config map[string][]packageFile
		}
		if json.Unmarshal([]byte(line), &entry) == nil && entry.Msg == "packageFiles with updates" {
			return entry.Config
		}
	}
	t.Fatalf("Renovate has logged no files:\n%s", log)
	return nil
}

func dependencies(files []packageFile) (found []dependency) {
	for _, file := range files {
		for _, dep := range file.Deps {
			d := dependency{File: file.PackageFile, Name: dep.DepName, Value: dep.CurrentValue, Datasource: dep.Datasource}
			if dep.PackageName != dep.DepName {
				d.Package = dep.PackageName
			}
			if len(dep.RegistryUrls) > 0 {
				d.Registry = strings.TrimSuffix(dep.RegistryUrls[0], "/")
			}
			found = append(found, d)
		}
	}
	return found
}

func updates(files []packageFile) (proposed []update) {
	for _, file := range files {
		for _, dep := range file.Deps {
			proposed = append(proposed, dep.Updates...)
		}
	}
	return proposed
}
