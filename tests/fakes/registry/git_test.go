package registry_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
)

// git runs git in dir with nothing of this machine's configuration.
func git(t *testing.T, reg *registry.Registry, dir string, args ...string) (string, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "git", args...)
	cmd.Dir = dir
	cmd.Env = append(reg.Env(), "PATH="+os.Getenv("PATH"), "HOME="+dir, "GIT_CONFIG_NOSYSTEM=1", "GIT_TERMINAL_PROMPT=0")
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func mustGit(t *testing.T, reg *registry.Registry, dir string, args ...string) string {
	t.Helper()
	out, err := git(t, reg, dir, args...)
	if err != nil {
		t.Fatalf("git %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

func TestRepository(t *testing.T) {
	t.Parallel()
	reg := registry.Start(t)
	repo := reg.Host("git.acme.dev").Repository("infra/aws/net")
	first := repo.Commit(registry.Files{"main.tf": "# 1\n", "run.sh*": "#!/bin/sh\n", "latest@": "main.tf"})
	second := repo.Commit(registry.Files{"main.tf": "# 2\n"})
	if again := reg.Host("github.com").Repository("acme/fork").Commit(registry.Files{
		"main.tf": "# 1\n", "run.sh*": "#!/bin/sh\n", "latest@": "main.tf",
	}); again != first {
		t.Errorf("the same commit has the ids %s and %s", first, again)
	}
	dir := t.TempDir()
	refs := func() string { return mustGit(t, reg, dir, "ls-remote", repo.URL(), "refs/tags/*") }
	repo.Tag("v1.0.0", first)
	if got, want := refs(), first+"\trefs/tags/v1.0.0\n"; got != want {
		t.Errorf("tags: found %s, wanted %s", got, want)
	}
	repo.Tag("v1.0.0", second).TagAnnotated("v2.0.0", second)
	if got := refs(); !strings.HasPrefix(got, second+"\trefs/tags/v1.0.0\n") ||
		!strings.HasSuffix(got, second+"\trefs/tags/v2.0.0^{}\n") {
		t.Errorf("tags: found %s, wanted both at %s", got, second)
	}
	for _, protocol := range []string{"0", "2"} {
		work := t.TempDir()
		mustGit(t, reg, work, "init", "--quiet")
		mustGit(t, reg, work, "-c", "protocol.version="+protocol, "fetch", "--depth=1", "--filter=blob:none",
			strings.TrimSuffix(repo.URL(), ".git"), first) // which is no tip
		if got := mustGit(t, reg, work, "ls-tree", "--name-only", "FETCH_HEAD"); got != "latest\nmain.tf\nrun.sh\n" {
			t.Errorf("protocol %s: found %s", protocol, got)
		}
	}
	if out, err := git(t, reg, dir, "ls-remote", "https://git.acme.dev/infra/aws"); err == nil {
		t.Errorf("found a repository that nobody made: %s", out)
	}
	if n := reg.Count(registry.Filter{Endpoint: registry.EndpointGit, Status: 404}); n == 0 {
		t.Errorf("found %+v, wanted a git request without an answer", reg.Requests())
	}
}

// git finds a login in .netrc, as it does with real hosts.
func TestRepositoryLogin(t *testing.T) {
	t.Parallel()
	reg := registry.Start(t)
	h := reg.Host("git.acme.dev").RequireAuth(registry.Auth{User: "ned", Password: "pw"}, registry.EndpointGit)
	repo := h.Repository("infra/net")
	repo.Commit(registry.Files{"main.tf": ""})
	home := t.TempDir()
	if out, err := git(t, reg, home, "ls-remote", repo.URL()); err == nil {
		t.Errorf("found %s without a login", out)
	}
	write(t, filepath.Join(home, ".netrc"), "machine git.acme.dev login ned password pw\n")
	mustGit(t, reg, home, "ls-remote", repo.URL())
}

func TestCommitArchive(t *testing.T) {
	t.Parallel()
	reg := registry.Start(t)
	for host, tc := range map[string]struct{ path, url, top string }{
		"github.com":    {"acme/net", "/acme/net/archive/{commit}.tar.gz", "net-{commit}/"},
		"gitlab.com":    {"acme/aws/net", "/acme/aws/net/-/archive/{commit}/net-{commit}.tar.gz", "net-{commit}/"},
		"bitbucket.org": {"acme/net", "/acme/net/get/{commit}.tar.gz", "acme-net-{short}/"},
	} {
		repo := reg.Host(host).Repository(tc.path)
		other := reg.Host("github.com").Repository("acme/lib").Commit(registry.Files{"lib.tf": ""})
		commit := repo.Commit(registry.Files{
			"main.tf": "x", "run.sh*": "", "latest@": "main.tf", "lib/": other, "tests/a": "",
			".gitattributes": "tests export-ignore\n",
		})
		repo.Commit(registry.Files{})
		fill := strings.NewReplacer("{commit}", commit, "{short}", commit[:12]).Replace
		url, top := "https://"+host+fill(tc.url), fill(tc.top)
		if got := repo.ArchiveURL(commit); got != url {
			t.Errorf("found %s, wanted %s", got, url)
		}
		before := wantStatus(t, reg.HTTPClient(), url, 200)
		want := map[string]string{
			top: "", top + ".gitattributes": "tests export-ignore\n",
			top + "main.tf": "x", top + "run.sh": "*", top + "latest": "@main.tf", top + "lib/": "",
		}
		if diff := cmp.Diff(want, untar(t, before)); diff != "" {
			t.Errorf("%s: (-want +got)\n%s", url, diff)
		}
		after := wantStatus(t, reg.HTTPClient(), repo.Compression(1).ArchiveURL(commit), 200)
		if bytes.Equal(before, after) || !cmp.Equal(untar(t, before), untar(t, after)) {
			t.Errorf("%s: wanted other bytes with the same content", url)
		}
		wantStatus(t, reg.HTTPClient(), repo.ArchiveURL(strings.Repeat("0", 40)), 404)
	}
	if n := reg.Count(registry.Filter{Endpoint: registry.EndpointModuleArchive}); n != 9 {
		t.Errorf("found %d requests for archives, wanted 9", n)
	}
}

// untar is the content of files by path, with "*" before that of executable ones and "@" before the target of links.
func untar(t *testing.T, data []byte) map[string]string {
	t.Helper()
	plain, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]string{}
	for archive := tar.NewReader(plain); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return out
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(archive)
		if err != nil {
			t.Fatal(err)
		}
		switch {
		case header.Typeflag == tar.TypeXGlobalHeader:
			continue
		case header.Typeflag == tar.TypeSymlink:
			content = []byte("@" + header.Linkname)
		case header.Typeflag == tar.TypeReg && header.Mode&0o100 != 0:
			content = append([]byte("*"), content...)
		}
		out[header.Name] = string(content)
	}
}
