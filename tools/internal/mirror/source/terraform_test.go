package source

import (
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	fixture "rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// own is the platform that terraform installs for.
var own = provider.Platform{OS: runtime.GOOS, Arch: runtime.GOARCH}

// read returns the package of a version.
func (w *world) read(v *fixture.Version, platform string) []byte {
	w.t.Helper()
	response, err := w.HTTPClient().Get(v.URL(platform))
	if err != nil {
		w.t.Fatal(err)
	}
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	if err != nil {
		w.t.Fatal(err)
	}
	return data
}

var (
	onNetwork = network("https://mirror.example/m/")
	onDisk    = filesystem("{HOME}/disk")
	otherDisk = filesystem("{HOME}/other")
)

// TestLikeTerraform runs the real terraform with the same sources, and compares what it selects, whose package it
// takes and whom it asks. The registry has 1.1.0 and 1.2.0, for our own platform and plan9_386.
func TestLikeTerraform(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "darwin" || runtime.GOOS == "windows" {
		t.Skip("terraform trusts only the system's certificate store here: SSL_CERT_FILE does not count")
	}
	program := testtools.Terraform(t)
	key := fixture.NewKey(fixture.KeyOptions{RSABits: 2048}) // terraform 1.5 cannot read the default Ed25519 key
	excluded := onNetwork
	excluded.Exclude = []string{acme + "/acme/*"}
	for _, test := range []struct {
		name, constraint    string
		mirror, disk, other string // the version there, and its platform if that is not our own
		indexStatus         int    // of the mirror
		sources             []fact.Source
	}{
		{"the registry is newer", "", "1.0.0", "", "", 0, []fact.Source{onNetwork, direct()}},
		{"the mirror is newer", "", "1.3.0", "", "", 0, []fact.Source{direct(), onNetwork}},
		{"the mirror fails", "", "1.3.0", "", "", 403, []fact.Source{direct(), onNetwork}},
		{"the mirror does not know it", "", "1.1.0", "", "", 404, []fact.Source{direct(), onNetwork}},
		{"nobody has it", "", "", "", "", 0, []fact.Source{onNetwork}},
		{"first in order", "1.2.0", "1.2.0", "1.2.0", "", 0, []fact.Source{onDisk, onNetwork, direct()}},
		{"two disks", "", "", "1.1.0", "1.0.0", 0, []fact.Source{otherDisk, onDisk}},
		{"the mirror lacks the platform", "1.2.0", "1.2.0 plan9_386", "", "", 0, []fact.Source{onNetwork, direct()}},
		{"the disk lacks the platform", "1.2.0", "", "1.2.0 plan9_386", "", 0, []fact.Source{onDisk, direct()}},
		{"the newest lacks the platform", "", "", "9.0.0 plan9_386", "", 0, []fact.Source{onDisk, direct()}},
		{"the mirror lacks the version", "1.2.0", "1.1.0", "", "", 0, []fact.Source{onNetwork, direct()}},
		{"the disk lacks the version", "1.2.0", "", "1.1.0", "", 0, []fact.Source{onDisk, direct()}},
		{"no such disk", "", "", "", "", 0, []fact.Source{onDisk, direct()}},
		{"exclude", "", "1.3.0", "", "", 0, []fact.Source{excluded, direct()}},
		{"nobody may", "", "", "", "", 0, []fact.Source{{Kind: "direct", Include: []string{"*/*"}}}},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			for _, number := range []string{"1.1.0", "1.2.0"} {
				w.widget.Version(number, fixture.Platforms(own.String(), "plan9_386")).Key(key)
			}
			// Each place has other content under the same address, which shows whose package was taken.
			for place, text := range map[string]string{"mirror": test.mirror, "disk": test.disk, "other": test.other} {
				number, platform, _ := strings.Cut(text, " ")
				if platform == "" {
					platform = own.String()
				}
				content := w.Host(place + ".content.example").Provider("acme/widget")
				if number != "" {
					content.Version(number, fixture.Platforms(platform))
				}
				if place == "mirror" {
					m := w.Host(mirrorHost).MirrorAs("/m/", acme, content)
					if test.indexStatus != 0 {
						m.Answer(widget+"/index.json", test.indexStatus, "application/json", "{}")
					}
				} else if number != "" {
					zip := w.read(content.Version(number, nil), platform)
					w.file(place+"/"+widget+"/terraform-provider-widget_"+number+"_"+platform+".zip", string(zip))
				}
			}
			w.Reset()
			sources := slices.Clone(test.sources)
			for i := range sources {
				sources[i].Path = strings.ReplaceAll(sources[i].Path, "{HOME}", w.home)
			}
			entry := widget
			if test.constraint != "" {
				entry += ":" + test.constraint
			}
			set := w.set(request(sources...))
			v, pkg, err := find(t, set, entry)
			if err == nil && own != linux {
				pkg, err = set.Package(t.Context(), address(t, widget), v, own)
			}
			asked := w.asked(test.constraint != "")
			w.Reset()
			number, h1, output := w.init(program, sources, test.constraint)
			if (err != nil) != (number == "") {
				t.Fatalf("we say %v, terraform selects %q\n%s", err, number, output)
			}
			if err != nil { // one of the two may have asked more before it failed
				return
			}
			if v.String() != number {
				t.Errorf("we select %s, terraform selects %s", v, number)
			}
			if theirs := w.asked(test.constraint != ""); !maps.Equal(asked, theirs) {
				t.Errorf("we asked %v, terraform asked %v", asked, theirs)
			}
			file, err := set.Download(t.Context(), pkg, t.TempDir(), func(int64, int64) {})
			if err != nil {
				t.Fatal(err)
			}
			if got, err := provider.HashZip(file.Path); err != nil || got != h1 {
				t.Errorf("our package has %s, %v; terraform took one with %s", got, err, h1)
			}
		})
	}
}

// asked returns who was asked for what, without documents and packages. An exact version needs no list here,
// unlike in terraform.
func (w *world) asked(exact bool) map[string]bool {
	asked := map[string]bool{}
	for _, r := range w.answered() {
		switch r.Endpoint {
		case fixture.EndpointArchives, fixture.EndpointDownload:
			asked[r.Host+" "+r.Endpoint] = true
		case fixture.EndpointVersions, fixture.EndpointIndex:
			if !exact {
				asked[r.Host+" "+r.Endpoint] = true
			}
		}
	}
	return asked
}

var lockedVersion = regexp.MustCompile(`version\s+= "([^"]+)"`)

// init runs terraform and returns the version that it selected, and the hash of what it unpacked. No version
// means that it failed.
func (w *world) init(program string, sources []fact.Source, constraint string) (number string, h1 provider.Hash,
	output string) {
	w.t.Helper()
	var config strings.Builder
	config.WriteString("provider_installation {\n")
	for _, s := range sources {
		fmt.Fprintf(&config, "  %s {\n", s.Kind)
		for name, value := range map[string]string{"url": s.URL, "path": s.Path} {
			if value != "" {
				fmt.Fprintf(&config, "    %s = %q\n", name, value)
			}
		}
		for name, value := range map[string][]string{"include": s.Include, "exclude": s.Exclude} {
			if value != nil {
				fmt.Fprintf(&config, "    %s = [\"%s\"]\n", name, strings.Join(value, `", "`))
			}
		}
		config.WriteString("  }\n")
	}
	w.file(".terraformrc", config.String()+"}\n")
	if constraint != "" {
		constraint = fmt.Sprintf("\n      version = %q", constraint)
	}
	w.file("work/main.tf",
		fmt.Sprintf("terraform {\n  required_providers {\n    widget = {\n      source = %q%s\n    }\n  }\n}\n",
			widget, constraint))
	command := exec.CommandContext(w.t.Context(), program, "init", "-no-color", "-input=false", "-backend=false")
	command.Dir = filepath.Join(w.home, "work")
	command.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + w.home, "CHECKPOINT_DISABLE=1"}, w.Env()...)
	out, err := command.CombinedOutput()
	if err != nil {
		return "", h1, string(out)
	}
	lock, err := os.ReadFile(filepath.Join(command.Dir, ".terraform.lock.hcl"))
	if err != nil {
		w.t.Fatal(err)
	}
	match := lockedVersion.FindSubmatch(lock)
	if match == nil {
		w.t.Fatalf("no version in %s", lock)
	}
	number = string(match[1])
	h1, err = provider.HashDir(filepath.Join(command.Dir, ".terraform", "providers", filepath.FromSlash(widget),
		number, own.String()))
	if err != nil {
		w.t.Fatal(err)
	}
	return number, h1, string(out)
}
