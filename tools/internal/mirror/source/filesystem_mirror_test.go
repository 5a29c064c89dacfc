package source

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

func sum(text string) string {
	s := sha256.Sum256([]byte(text))
	return hex.EncodeToString(s[:])
}

const zip11 = widget + "/terraform-provider-widget_1.1.0_linux_amd64.zip"

// describe writes a scan as "host/ns/type version platform packed|unpacked" lines.
func describe(found map[provider.Address][]stored) string {
	var lines []string
	for a, packages := range found {
		for _, s := range packages {
			kind, platform := "unpacked", s.platform.String()
			if s.packed {
				kind = "packed"
			}
			if s.platform == (provider.Platform{}) {
				platform = "other"
			}
			lines = append(lines, fmt.Sprintf("%s %s %s %s", a, s.version, platform, kind))
		}
	}
	return strings.Join(lines, "; ")
}

// TestScan has the packed and the unpacked layout: one file each, and what it is found as. Empty: it is passed over in
// silence.
func TestScan(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ name, file, want string }{
		{"packed", "h.example/ns/t/terraform-provider-t_1.0.0_linux_amd64.zip",
			"h.example/ns/t 1.0.0 linux_amd64 packed"},
		{"unpacked", "h.example/ns/t/1.0.0/linux_amd64/x", "h.example/ns/t 1.0.0 linux_amd64 unpacked"},
		{"packed is a directory", "h.example/ns/t/terraform-provider-t_1.0.0_linux_amd64.zip/x", ""},
		{"another file", "h.example/ns/t/index.json", ""},
		{"names are normalised", "H.Example/Ns/T/terraform-provider-t_1.0.0_linux_amd64.zip",
			"h.example/ns/t 1.0.0 linux_amd64 packed"},
		{"versions too", "h.example/ns/t/1.0/linux_amd64/x", "h.example/ns/t 1.0.0 linux_amd64 unpacked"},
		{"Unicode host", "bücher.example/ns/t/1.0.0/linux_amd64/x",
			"bücher.example/ns/t 1.0.0 linux_amd64 unpacked"},
		{"punycode host", "xn--bcher-kva.example/ns/t/1.0.0/linux_amd64/x", ""},
		{"port", "localhost:8443/ns/t/1.0.0/linux_amd64/x", "localhost:8443/ns/t 1.0.0 linux_amd64 unpacked"},
		{"not a version", "h.example/ns/t/latest/linux_amd64/x", ""},
		{"space around a name", "h.example/ ns/t/1.0.0/linux_amd64/x", ""},
		{"case", "h.example/ns/t/Terraform-Provider-T_1.0.0-RC1_Linux_AMD64.ZIP",
			"h.example/ns/t 1.0.0-rc1 linux_amd64 packed"},
		{"further fields", "h.example/ns/t/terraform-provider-t_1.0.0_linux_amd64_x_y.zip",
			"h.example/ns/t 1.0.0 linux_amd64 packed"},
		{"too few fields", "h.example/ns/t/terraform-provider-t_1.0.0_linux.zip", ""},
		{"v", "h.example/ns/t/terraform-provider-t_v1.0.0_linux_amd64.zip", ""},
		{"white space", "h.example/ns/t/1.0.0/linux_am d64/x", ""},
		{"free parts", "h.example/ns/t/1.0.0/_/x", "h.example/ns/t 1.0.0 other unpacked"},
		{"a platform that no registry has", "h.example/ns/t/terraform-provider-t_1.0.0_my-os_amd64.zip",
			"h.example/ns/t 1.0.0 other packed"},
		{"legacy namespace", "h.example/-/t/1.0.0/linux_amd64/x", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			found, err := scanMirror(fstest.MapFS{test.file: {Data: []byte("x")}}, provider.Terraform)
			if got := describe(found); err != nil || got != test.want {
				t.Errorf("found %q, %v; want %q", got, err, test.want)
			}
		})
	}
}

// TestLinks: the root may be a link, the last level may be links, and nothing between.
func TestLinks(t *testing.T) {
	t.Parallel()
	const zip, unpacked = "h.example/ns/t/terraform-provider-t_1.0.0_linux_amd64.zip",
		"h.example/ns/t/1.0.0/linux_amd64"
	elsewhere := (&world{t: t, home: t.TempDir()}).file(zip, "zip").file(unpacked+"/x", "").home
	for link, want := range map[string]string{
		zip:                    "h.example/ns/t 1.0.0 linux_amd64 packed",
		unpacked:               "h.example/ns/t 1.0.0 linux_amd64 unpacked",
		"h.example/ns/t/1.0.0": "",
		"h.example/ns/t":       "",
		"h.example/ns":         "",
		"h.example":            "",
	} {
		root, through := t.TempDir(), filepath.Join(t.TempDir(), "root")
		err := os.MkdirAll(filepath.Join(root, filepath.Dir(link)), 0o755)
		err = errors.Join(err, os.Symlink(filepath.Join(elsewhere, link), filepath.Join(root, link)))
		if err = errors.Join(err, os.Symlink(root, through)); err != nil {
			t.Fatal(err)
		}
		found, err := scanMirror(os.DirFS(through), provider.Terraform)
		if got := describe(found); err != nil || got != want {
			t.Errorf("%s is a link: found %q, %v; want %q", link, got, err, want)
		}
	}
}

// TestFilesystem: a packed package is recorded as its path below the mirror's root and its sha256, and nobody is
// asked.
func TestFilesystem(t *testing.T) {
	t.Parallel()
	w := newWorld(t).file("mirror/"+zip11,
		"eleven").file("mirror/"+widget+"/1.1.0/linux_amd64/terraform-provider-widget", "x")
	for _, entry := range []string{widget + ":~> 1.0", widget + ":1.1.0", widget} {
		pkg := wantPackage(t, w.set(request(filesystem(filepath.Join(w.home, "mirror")))), entry, "1.1.0",
			sum("eleven"))
		if want := (fact.Package{Mirror: zip11, SHA256: sum("eleven")}); pkg.Fact != want || pkg.Mirror == "" {
			t.Errorf("fact %+v of %q, want %+v", pkg.Fact, pkg.Mirror, want)
		}
	}
	w.wantCounts(map[string]int{})
}

// TestFilesystemRelative: a path may be relative to the current directory. Not parallel, because it changes that.
func TestFilesystemRelative(t *testing.T) {
	w := newWorld(t).file("mirror/"+zip11, "eleven")
	t.Chdir(w.home)
	wantPackage(t, w.set(request(filesystem("mirror"))), widget, "1.1.0", sum("eleven"))
}

// TestFilesystemRefused: what cannot be recorded is refused with the reason, and no other source takes its place,
// because the tools would use it.
func TestFilesystemRefused(t *testing.T) {
	t.Parallel()
	const block = `provider_installation { filesystem_mirror { path = "{HOME}/mirror" } }`
	inWorkspace := func(w *world) *fact.Request {
		return request(filesystem(filepath.Join(w.home, "mirror")),
			direct())
	}
	for _, test := range []struct {
		name, file, config string
		request            func(*world) *fact.Request
		kind               fact.Kind
		parts              []string
	}{
		{"unpacked", "mirror/" + widget + "/1.2.0/linux_amd64/x", "", inWorkspace, fact.BadConfig,
			[]string{"only unpacked", widget + "/1.2.0/linux_amd64",
				"terraform-provider-widget_1.2.0_linux_amd64.zip"}},
		{"odd name", "mirror/" + widget + "/terraform-provider-widget_1.2.0_linux_amd64_\x1b.zip", "", inWorkspace,
			fact.BadConfig, []string{"name cannot be recorded"}},
		{"no root", "x", "", inWorkspace, fact.BadConfig, []string{"mirror cannot be read"}},
		{"of the CLI configuration", "mirror/" + widget + "/terraform-provider-widget_1.2.0_linux_amd64.zip", block,
			func(*world) *fact.Request { return followed() },
			fact.BadConfig, []string{"machine-local", "filesystem_mirror"}},
		{"implied", ".terraform.d/plugins/" + widget + "/terraform-provider-widget_1.2.0_linux_amd64.zip",
			"", func(*world) *fact.Request { return followed() },
			fact.BadConfig, []string{"machine-local"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t).file(test.file, "x").file(".terraformrc", test.config)
			_, _, err := find(t, w.set(test.request(w)), widget+":1.2.0")
			wantError(t, err, test.kind, test.parts...)
			w.wantCounts(map[string]int{})
		})
	}
}

// TestFilesystemAdviceToPack runs the command that the refusal of an unpacked package prints.
func TestFilesystemAdviceToPack(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("zip"); err != nil || runtime.GOOS == "windows" {
		t.Skip("zip and sh are required")
	}
	const mirror, unpacked = "it's a $mirror", widget + "/1.2.0/linux_amd64"
	w := newWorld(t).file(mirror+"/"+unpacked+"/terraform-provider-widget_v1.2.0", "program")
	root := filepath.Join(w.home, mirror)
	_, _, err := find(t, w.set(request(filesystem(root))), widget+":1.2.0")
	wantError(t, err, fact.BadConfig, `binary = "`+unpacked+`/terraform-provider-widget_v1.2.0"`)
	command := regexp.MustCompile(`\(cd .*`).FindString(err.Error())
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", command).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	if _, _, err := find(t, w.set(request(filesystem(root))), widget+":1.2.0"); err != nil {
		t.Fatal(err)
	}
	want, errDir := provider.HashDir(filepath.Join(root, unpacked))
	got, errZip := provider.HashUnpacked(filepath.Join(root, widget, "terraform-provider-widget_1.2.0_linux_amd64.zip"))
	if err := errors.Join(errDir, errZip); err != nil || got != want {
		t.Errorf("the zip has %v, and the directory %v: %v", got, want, err)
	}
}
