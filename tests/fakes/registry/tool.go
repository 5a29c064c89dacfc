package registry

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
)

// Layout says where the releases of a tool are. {version}, {platform}, {os} and {arch} stand for those of a file, and
// {tar} for "zip" on Windows and "tar.gz" elsewhere. {exe} is ".exe" on Windows.
type Layout struct {
	Host    string
	Dir     string // of a release's files, with a slash at both ends
	Archive string // names of files in it
	Sums    string
	Sig     string // OpenPGP signature over Sums; empty: there is none
	Program string // what an archive holds
	// Files are on another host, to which Host redirects with a query that must not be recorded, as GitHub does.
	Storage string

	index func(t *Tool) (host, path string, body any)
}

// GitHub is the layout of a project that releases on GitHub, such as terraform-linters/tflint. Its archives and its
// list of checksums have the names that it gives them, and nobody signs the list.
func GitHub(repository, archive, sums, program string) Layout {
	return Layout{
		Host: "github.com", Dir: "/" + repository + "/releases/download/v{version}/", Storage: "release-assets.example.com",
		Archive: archive, Sums: sums, Program: program,
	}
}

var layouts = map[string]Layout{
	"tflint": GitHub("terraform-linters/tflint", "tflint_{platform}.zip", "checksums.txt", "tflint"),
	"tflint-ruleset-terraform": GitHub("terraform-linters/tflint-ruleset-terraform",
		"tflint-ruleset-terraform_{platform}.zip", "checksums.txt", "tflint-ruleset-terraform"),
	"terraform-docs": GitHub("terraform-docs/terraform-docs",
		"terraform-docs-v{version}-{os}-{arch}.{tar}", "terraform-docs-v{version}.sha256sum", "terraform-docs"),
	"terragrunt": {
		Host: "github.com", Dir: "/gruntwork-io/terragrunt/releases/download/v{version}/", Storage: "release-assets.example.com",
		Archive: "terragrunt_{platform}{exe}.zip", Sums: "SHA256SUMS", Sig: "SHA256SUMS.gpgsig", Program: "terragrunt_{platform}",
	},
	"terraform": {
		Host: "releases.hashicorp.com", Dir: "/terraform/{version}/", Archive: "terraform_{version}_{platform}.zip",
		Sums: "terraform_{version}_SHA256SUMS", Sig: "terraform_{version}_SHA256SUMS.sig", Program: "terraform",
		index: func(t *Tool) (string, string, any) {
			versions := map[string]any{}
			for _, r := range t.releases {
				versions[r.number] = map[string]any{"name": t.name, "version": r.number, "builds": []any{}}
			}
			return "releases.hashicorp.com", "/terraform/index.json", map[string]any{"name": t.name, "versions": versions}
		},
	},
	"tofu": {
		Host: "github.com", Dir: "/opentofu/opentofu/releases/download/v{version}/", Storage: "release-assets.example.com",
		Archive: "tofu_{version}_{platform}.zip", Sums: "tofu_{version}_SHA256SUMS", Sig: "tofu_{version}_SHA256SUMS.gpgsig",
		Program: "tofu",
		index: func(t *Tool) (string, string, any) {
			versions := []any{}
			for _, r := range t.releases {
				versions = append(versions, map[string]any{"id": r.number, "files": []string{}})
			}
			return "get.opentofu.org", "/tofu/api.json", map[string]any{"versions": versions}
		},
	},
}

// Tool is terraform, tofu or another program with releases of its own.
type Tool struct {
	registry *Registry
	name     string
	layout   Layout

	// Guarded by registry.mu.
	releases []*Release
	key      *Key
}

// Tool is a tool where the real one is, such as "terraform" on releases.hashicorp.com and "tofu" on github.com.
func (r *Registry) Tool(name string) *Tool {
	layout, ok := layouts[name]
	if !ok {
		panic(fmt.Sprintf("registry: no layout for the tool %q; use ToolAt", name))
	}
	return r.ToolAt(name, layout)
}

// ToolAt is the tool of that name, made at the first call.
func (r *Registry) ToolAt(name string, layout Layout) *Tool {
	hosts := []string{layout.Host, layout.Storage}
	if layout.index != nil {
		host, _, _ := layout.index(&Tool{})
		hosts = append(hosts, host)
	}
	for _, host := range hosts {
		if host != "" {
			r.Host(host)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.tools[name] == nil {
		r.tools[name] = &Tool{registry: r, name: name, layout: layout}
	}
	return r.tools[name]
}

// Key signs all releases that have no key of their own.
func (t *Tool) Key(k *Key) *Tool {
	t.registry.mu.Lock()
	defer t.registry.mu.Unlock()
	t.key = k
	return t
}

// Release is one version of a tool.
type Release struct {
	tool   *Tool
	number string

	// Guarded by registry.mu.
	specs   map[string]zipSpec // by platform
	key     *Key
	signing SignOptions
	sums    []byte
	files   map[string][]byte // answered in place of generated ones; nil bytes: 404
}

// Version is the release of that number, made at the first call; later calls add platforms. The program in its archives
// is a shell script that prints "<tool> v<version>" and its arguments.
func (t *Tool) Version(number string, platforms []string) *Release {
	t.registry.mu.Lock()
	defer t.registry.mu.Unlock()
	i := slices.IndexFunc(t.releases, func(r *Release) bool { return r.number == number })
	if i < 0 {
		i = len(t.releases)
		t.releases = append(t.releases, &Release{
			tool: t, number: number, specs: map[string]zipSpec{}, files: map[string][]byte{},
		})
	}
	r := t.releases[i]
	script := fmt.Sprintf("#!/bin/sh\necho %s v%s \"$@\"\n", t.name, number)
	for _, platform := range platforms {
		program := r.name(t.layout.Program, platform)
		if strings.HasPrefix(platform, "windows") {
			program += ".exe"
		}
		r.specs[platform] = zipSpec{Seed: t.name + " " + number + " " + platform, Files: []File{
			{Name: program, Content: []byte(script)}, // without its mode, on which nobody may rely
			{Name: "LICENSE.txt", Content: []byte("Licence of " + t.name + " for " + platform + ".\n")},
		}}
	}
	return r
}

func (r *Release) set(change func()) *Release {
	r.tool.registry.mu.Lock()
	defer r.tool.registry.mu.Unlock()
	change()
	return r
}

// Key signs the list with k.
func (r *Release) Key(k *Key) *Release { return r.set(func() { r.key = k }) }

// Signing sets time, digest and lifetime of the signature.
func (r *Release) Signing(o SignOptions) *Release { return r.set(func() { r.signing = o }) }

// SetSums replaces the list, which is signed as it is.
func (r *Release) SetSums(data []byte) *Release { return r.set(func() { r.sums = data }) }

// Answer serves other bytes under the name of a file, as cosign's .sig beside tofu's list. Nil is a 404.
func (r *Release) Answer(name string, data []byte) *Release {
	return r.set(func() { r.files[name] = data })
}

// Program puts a real program into a platform's archive, such as the terraform of this machine.
func (r *Release) Program(platform, path string) *Release {
	r.tool.registry.mu.Lock()
	name := r.specs[platform].Files[0].Name
	r.tool.registry.mu.Unlock()
	r.Files(platform, File{Name: name, Path: path, Deflate: true}) // Bazel hashes the archive several times

	// This builds the archive, which takes seconds. During a request, the client would time out and ask again.
	r.SHA256(platform)
	return r
}

// Files replaces the content of a platform's archive, and so its hash.
func (r *Release) Files(platform string, files ...File) *Release {
	return r.set(func() {
		spec := r.specs[platform]
		spec.Files = files
		r.specs[platform] = spec
	})
}

// name fills in a name of the layout.
func (r *Release) name(pattern, platform string) string {
	system, arch, _ := strings.Cut(platform, "_")
	archive, exe := "tar.gz", ""
	if system == "windows" {
		archive, exe = "zip", ".exe"
	}
	return strings.NewReplacer(
		"{version}", r.number, "{platform}", platform, "{os}", system, "{arch}", arch, "{tar}", archive, "{exe}", exe,
	).Replace(pattern)
}

// build makes a platform's archive.
func (r *Release) build(platform string, spec zipSpec) (builtZip, error) {
	if strings.HasSuffix(r.name(r.tool.layout.Archive, platform), ".tar.gz") {
		var err error
		if spec.Raw, err = tarball(spec.Files); err != nil {
			return builtZip{}, err
		}
	}
	return r.tool.registry.zips.build(spec)
}

func tarball(files []File) ([]byte, error) {
	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	archive := tar.NewWriter(compressed)
	for _, file := range files {
		if file.Path != "" {
			var err error
			if file.Content, err = os.ReadFile(file.Path); err != nil {
				return nil, err
			}
		}
		mode := zipSpec{}.mode(file)
		header := &tar.Header{Name: file.Name, Mode: int64(mode.Perm()), Size: int64(len(file.Content))}
		if mode&fs.ModeSymlink != 0 {
			header.Typeflag, header.Linkname, header.Size, file.Content = tar.TypeSymlink, string(file.Content), 0, nil
		}
		if err := archive.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := archive.Write(file.Content); err != nil {
			return nil, err
		}
	}
	err := errors.Join(archive.Close(), compressed.Close())
	return out.Bytes(), err
}

// URL is the lasting address of a platform's archive.
func (r *Release) URL(platform string) string {
	layout := r.tool.layout
	return "https://" + layout.Host + r.name(layout.Dir+layout.Archive, platform)
}

// SHA256 is the hash of a platform's archive.
func (r *Release) SHA256(platform string) string {
	r.tool.registry.mu.Lock()
	spec := r.specs[platform].clone()
	r.tool.registry.mu.Unlock()
	built, err := r.build(platform, spec)
	if err != nil {
		panic(err) // an unwritable directory: a mistake of the test
	}
	return built.sha256
}

// Sums is the text of the list.
func (r *Release) Sums() []byte {
	r.tool.registry.mu.Lock()
	raw, platforms := r.sums, slices.Sorted(maps.Keys(r.specs))
	r.tool.registry.mu.Unlock()
	if raw != nil {
		return raw
	}
	var out bytes.Buffer
	for _, platform := range platforms {
		fmt.Fprintf(&out, "%s  %s\n", r.SHA256(platform), r.name(r.tool.layout.Archive, platform))
	}
	return out.Bytes()
}

// Signature is the detached binary signature of Sums.
func (r *Release) Signature() ([]byte, error) {
	registry := r.tool.registry
	registry.mu.Lock()
	key, options := r.key, r.signing
	if key == nil {
		key = r.tool.key
	}
	if key == nil {
		key = registry.defaultKeyLocked()
	}
	registry.mu.Unlock()
	if options.Time.IsZero() {
		options.Time = registry.now()
	}
	return key.Sign(r.Sums(), options)
}

// toolRouteLocked finds out which file of a tool a path means; registry.mu is held.
func (r *Registry) toolRouteLocked(h *Host, path string) (route, bool) {
	for _, name := range slices.Sorted(maps.Keys(r.tools)) {
		t := r.tools[name]
		if t.layout.index != nil {
			if host, index, body := t.layout.index(t); host == h.name && index == path {
				return route{endpoint: EndpointIndex, serve: func() *answer { return jsonAnswer(body) }}, true
			}
		}
		if h.name != t.layout.Host && h.name != t.layout.Storage {
			continue
		}
		for _, release := range t.releases {
			if file, ok := strings.CutPrefix(path, release.name(t.layout.Dir, "")); ok {
				return release.routeLocked(h, file), true
			}
		}
	}
	return route{}, false
}

func (r *Release) routeLocked(h *Host, file string) route {
	layout, to := r.tool.layout, route{endpoint: EndpointOther, version: r.number}
	to.serve = func() *answer { return errorAnswer(http.StatusNotFound, "Not Found") }
	replaced, isReplaced := r.files[file]
	switch {
	case file == r.name(layout.Sums, ""):
		to.endpoint, to.serve = EndpointSums, func() *answer { return bytesAnswer(r.Sums(), nil) }
	case file == r.name(layout.Sig, ""):
		to.endpoint, to.serve = EndpointSignature, func() *answer { return bytesAnswer(r.Signature()) }
	}
	for platform, spec := range r.specs {
		if file == r.name(layout.Archive, platform) {
			to.endpoint, to.platf = EndpointZip, platform
			to.serve = func() *answer {
				built, err := r.build(platform, spec)
				a := bytesAnswer(nil, err)
				a.file = built.path
				return a
			}
		}
	}
	switch {
	case isReplaced && replaced == nil:
		to.serve = func() *answer { return errorAnswer(http.StatusNotFound, "Not Found") }
	case isReplaced:
		to.serve = func() *answer { return bytesAnswer(replaced, nil) }
	}
	if layout.Storage != "" && h.name == layout.Host {
		location := "https://" + layout.Storage + r.name(layout.Dir, "") + file + "?expires=soon"
		to.endpoint = EndpointOther // the request after the redirect counts
		to.serve = func() *answer {
			a := newAnswer(http.StatusFound, "", nil)
			a.header.Set("Location", location)
			return a
		}
	}
	return to
}
