package lockfile

import (
	"archive/zip"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
)

// locked makes an entry; hashes are separated by spaces.
func locked(t testing.TB, source, version, constraints, hashes string) Locked {
	t.Helper()
	a, err := provider.ParseAddress(source, provider.Terraform)
	must(t, err)
	v, err := provider.ParseVersion(version)
	must(t, err)
	e := Locked{Provider: a, Version: v, Constraints: constraints}
	for text := range strings.FieldsSeq(hashes) {
		h, err := provider.ParseHash(text)
		must(t, err)
		e.Hashes = append(e.Hashes, h)
	}
	return e
}

// The file has the tools' header, order and layout, byte for byte.
func TestFormatDependencyLock(t *testing.T) {
	t.Parallel()
	const rest = "# Manual edits may be lost in future updates.\n"
	for name, test := range map[string]struct {
		tool    provider.Tool
		entries []Locked
		want    string
	}{
		"none": {provider.OpenTofu, nil, "# This file is maintained automatically by \"tofu init\".\n" + rest},
		"an entry": {provider.Terraform, []Locked{
			locked(t, "registry.example.com/ns/type", "1.2.3", "~> 1.2", "zh:b h1:x zh:a h1:x"),
		}, `# This file is maintained automatically by "terraform init".
` + rest + `
provider "registry.example.com/ns/type" {
  version     = "1.2.3"
  constraints = "~> 1.2"
  hashes = [
    "h1:x",
    "zh:a",
    "zh:b",
  ]
}
`},
		"sorted by the host in punycode": {provider.Terraform, []Locked{
			locked(t, "bücher.example/a/a", "1.0.0", "", `x:"${a}%{b}`),
			locked(t, "b.example/b/a", "1.0.0-rc.1+m", "", ""),
			locked(t, "b.example/a/b", "2.0.0", "", ""),
		}, `# This file is maintained automatically by "terraform init".
` + rest + `
provider "b.example/a/b" {
  version = "2.0.0"
}

provider "b.example/b/a" {
  version = "1.0.0-rc.1+m"
}

provider "bücher.example/a/a" {
  version = "1.0.0"
  hashes = [
    "x:\"$${a}%%{b}",
  ]
}
`},
	} {
		got := Format(test.entries, test.tool)
		if string(got) != test.want {
			t.Errorf("%s: got\n%s\nwant\n%s", name, got, test.want)
		}
		d, err := parseDependencyLock("f", got, test.tool)
		must(t, err)
		if string(Format(d.Entries, test.tool)) != test.want {
			t.Errorf("%s: read and written again it differs", name)
		}
	}
}

func TestSaveDependencyLock(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), dependencyLockName)
	one := []Locked{locked(t, "registry.acme.dev/acme/widget", "1.0.0", "", "zh:a")}
	two := append(one[:1:1], locked(t, "hashicorp/random", "3.1.3", "~> 3.1", ""))
	save := func(entries []Locked, meanwhile func()) (bool, error) {
		t.Helper()
		d, err := ReadDependencyLock(path, provider.Terraform)
		must(t, err)
		meanwhile()
		return d.Save(entries, provider.Terraform)
	}
	nothing := func() {}

	if changed, err := save(nil, nothing); changed || err != nil {
		t.Errorf("nothing to lock: %v, %v", changed, err)
	}
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a file was made for nothing: %v", err)
	}
	if changed, err := save(one, func() { writeFile(t, path, "") }); changed || !errors.Is(err, errChanged) {
		t.Errorf("made meanwhile: %v, %v", changed, err)
	}
	want := string(Format(two, provider.Terraform))
	if changed, err := save(two, nothing); !changed || err != nil || readFile(t, path) != want {
		t.Errorf("written: %v, %v", changed, err)
	}
	d, err := ReadDependencyLock(path, provider.Terraform)
	must(t, err)
	if e, ok := d.Find(two[1].Provider); !ok || e.Position != path+":11" || e.Constraints != "~> 3.1" || d.Missing {
		t.Errorf("Find = %+v, %v", e, ok)
	}
	if _, ok := d.Find(provider.Address{}); ok {
		t.Error("found what is not there")
	}
	// What says the same already stays as it is.
	odd := "# mine\r\n" + strings.ReplaceAll(block(v100, `hashes = ["zh:a"]`), "\n", "\r\n")
	writeFile(t, path, odd)
	if changed, err := save(one, nothing); changed || err != nil || readFile(t, path) != odd {
		t.Errorf("nothing new: %v, %v", changed, err)
	}
	if changed, err := save(two, func() { writeFile(t, path, "# other\n") }); changed || !errors.Is(err, errChanged) {
		t.Errorf("changed meanwhile: %v, %v", changed, err)
	}
	if changed, err := save(two, func() { must(t, os.Remove(path)) }); changed || !errors.Is(err, errChanged) {
		t.Errorf("deleted meanwhile: %v, %v", changed, err)
	}
}

// A file that we write is read by terraform and stays as it is, also where terraform formats the whole file itself.
func TestWrittenForTerraform(t *testing.T) {
	t.Parallel()
	terraform := testtools.Terraform(t)
	if runtime.GOOS == "windows" {
		t.Skip("no folder can have the name of a host with a port there")
	}
	mirror, dir := t.TempDir(), t.TempDir()
	var entries []Locked
	config := "terraform {\n  required_providers {\n"
	for i, e := range []Locked{
		locked(t, "registry.acme.dev/acme/widget", "1.0.0", ">= 1.0.0, < 2.0.0", "h1:another= zh:0000"),
		locked(t, "registry.acme.dev/acme/gadget", "1.0.0", "", ""),
		locked(t, "bücher.example/plain/thing", "1.0.0", "~> 1.0", ""),
		locked(t, "registry.acme.dev:8443/acme/widget", "1.0.0", "1.0.0", ""),
	} {
		path := packed(t, mirror, e.Provider)
		h1, err := provider.HashZip(path)
		must(t, err)
		e.Hashes = append(e.Hashes, h1)
		entries = append(entries, e)
		config += fmt.Sprintf("    p%d = { source = %q", i, e.Provider)
		if e.Constraints != "" {
			config += fmt.Sprintf(", version = %q", e.Constraints)
		}
		config += " }\n"
	}
	writeFile(t, filepath.Join(dir, "main.tf"), config+"  }\n}\n")
	path := filepath.Join(dir, dependencyLockName)
	d, err := ReadDependencyLock(path, provider.Terraform)
	must(t, err)
	if changed, err := d.Save(entries, provider.Terraform); err != nil || !changed {
		t.Fatalf("Save = %v, %v", changed, err)
	}
	written := readFile(t, path)
	for _, args := range [][]string{
		{"init", "-lockfile=readonly", "-plugin-dir=" + mirror},
		{"providers", "lock", "-fs-mirror=" + mirror, "-platform=" + runtime.GOOS + "_" + runtime.GOARCH},
	} {
		output, err := runTerraform(terraform, dir, args...)
		if after := readFile(t, path); err != nil || after != written {
			t.Errorf("terraform %v: %v\n%s\nmade of\n%s\nthis:\n%s", args, err, output, written, after)
		}
	}
	// From nothing terraform writes the same, but for hashes that a mirror cannot tell it.
	must(t, os.Remove(path))
	if output, err := runTerraform(terraform, dir, "init", "-plugin-dir="+mirror); err != nil {
		t.Fatalf("terraform init: %v\n%s", err, output)
	}
	entries[0].Hashes = entries[0].Hashes[2:]
	if ours, theirs := string(Format(entries, provider.Terraform)), readFile(t, path); theirs != ours {
		t.Errorf("terraform writes\n%s\nwe write\n%s", theirs, ours)
	}
}

// packed puts version 1.0.0 of a provider for this platform into a mirror.
func packed(t *testing.T, mirror string, a provider.Address) string {
	t.Helper()
	name := "terraform-provider-" + a.Type
	path := writeFile(t, filepath.Join(mirror, a.String(), name+"_1.0.0_"+runtime.GOOS+"_"+runtime.GOARCH+".zip"), "")
	f, err := os.Create(path)
	must(t, err)
	w := zip.NewWriter(f)
	entry, err := w.Create(name + "_v1.0.0")
	must(t, err)
	_, err = entry.Write([]byte("#!/bin/sh\n# " + a.String() + "\n"))
	must(t, errors.Join(err, w.Close(), f.Close()))
	return path
}
