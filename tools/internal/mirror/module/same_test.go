package module_test

import (
	"archive/tar"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

const (
	netModule  = acme + "/acme/net/aws"
	netPackage = netModule + "/1.0.0"
)

// offer has the registry, or a proxy in front of it, name a location for net 1.0.0.
type offer func(*moduletest.World)

func offerAt(w *moduletest.World, location string) {
	w.Environ = nil
	w.Host(acme).Module("acme/net/aws").Version("1.0.0", location)
}

// inArchive offers a file whose name may end with a //directory.
func inArchive(name string, data []byte) offer {
	return func(w *moduletest.World) {
		file, _, _ := strings.Cut(name, "//")
		w.Host("files.acme.dev").File("/"+file, data)
		offerAt(w, "https://files.acme.dev/"+name)
	}
}

func inTar(subdir string, files registry.Files) offer {
	return inArchive("net.tgz"+subdir, files.TarGz())
}

// atTag offers a new commit under the same tag.
func atTag(host string, files registry.Files) offer {
	return func(w *moduletest.World) {
		repository := w.Host(host).Repository("acme/net")
		repository.Tag("v1.0.0", repository.Commit(files))
		offerAt(w, "git::"+repository.URL()+"?ref=v1.0.0")
	}
}

// viaProxy gives the user a host block.
func viaProxy(o offer) offer {
	return func(w *moduletest.World) {
		o(w)
		file := filepath.Join(w.TempDir(), "user.tfrc")
		must(w, os.WriteFile(file, []byte(`host "`+acme+`" { services = { "modules.v1" = "https://`+acme+`/v1/modules/" } }`), 0o644))
		w.Environ = []string{"TF_CLI_CONFIG_FILE=" + file}
	}
}

// built returns the files and links that a build with an empty cache gives Terraform for the recorded module. Unlike snapshot, it has
// what is named .git. The manual says that modes and empty directories may change, so it leaves those out.
func built(w *moduletest.World) (map[string]string, error) {
	p, _, _ := w.Facts.ModulePackage(netPackage)
	w.Forget()
	file, err := module.Fetch(w.Context(), w.Source, w.Tool, netPackage, p, w.TempDir())
	if err != nil {
		return nil, err
	}
	if file.SHA256 != p.SHA256 {
		p.SHA256, p.Type, p.StripPrefix = file.SHA256, "tar", "module"
	}
	dir := filepath.Join(w.TempDir(), "module")
	must(w, module.Extract(file.Path, p, dir))
	dir, err = module.Folder(dir, p.Subdir)
	must(w, err)
	files := map[string]string{}
	return files, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		if target, err := os.Readlink(filepath.Join(dir, name)); err == nil {
			files[name] = "link to " + target
			return nil
		}
		text, err := os.ReadFile(filepath.Join(dir, name))
		files[name] = string(text)
		return err
	})
}

// These are the ways in which two packages count as the same:
//
//  1. The content hash is equal (tree.hash). It omits the packing, the commit, modes, empty directories and .git, and takes a link for
//     a file that holds its target.
//  2. The directory is spelled in another way, such as a pattern (contradicts).
//  3. A proxy has another top directory (findLayout).
//  4. A proxy has packed a repository, whose links then stay links (location.linkedContent).
//  5. An older form of the hash is equal, without LFS files, tar entries of unusual types or merged names (hadHashOf). That is the
//     repair of an old record, which TestEarlierArchiveFacts, TestFactWithMergedSpellings and the tests of LFS cover.
//
// Whatever locking or a build accepts must give Terraform the locked files, also after a second lock. The exception is a record that may
// have links, such as that of a commit: see TestLinkInAnotherCommit.
func TestAcceptedPackageHasTheLockedFiles(t *testing.T) {
	type files = registry.Files
	var (
		plain   = files{"main.tf": "#", "more.tf": "#more"}
		linked  = files{"main.tf": "#", "more.tf@": "main.tf"}
		nested  = files{"top/main.tf": "#", "top/sub/main.tf": "# sub"}
		main    = &tar.Header{Name: "main.tf", Size: 1}
		link    = &tar.Header{Name: "more.tf", Typeflag: tar.TypeSymlink, Linkname: "main.tf"}
		unusual = &tar.Header{Name: "new.tf", Typeflag: tar.TypeCont, Size: 1}
	)
	entries := func(headers ...*tar.Header) offer { return inArchive("net.tgz", gzipped(t, tarOf(t, headers...), 6)) }
	const forge, server = "github.com", "git.acme.dev" // only the first has archives
	for name, test := range map[string]struct {
		locked, now offer
		isAccepted  bool // by locking; a build may find the locked files even if not
	}{
		"compression":     {entries(main, link), inArchive("net.tgz", gzipped(t, tarOf(t, link, main), 1)), true},
		"format":          {inTar("", plain), inArchive("net.zip", plain.Zip()), true},
		"mode":            {inTar("", plain), inTar("", files{"main.tf*": "#", "more.tf": "#more"}), true},
		"empty directory": {inTar("", plain), inTar("", files{"main.tf": "#", "more.tf": "#more", "empty/": ""}), true},
		"commit":          {atTag(server, linked), atTag(server, linked), true},
		"Git host":        {atTag(forge, linked), atTag(server, linked), true},
		"Git to archive":  {atTag(server, plain), inTar("", plain), true},
		"text":            {inTar("", plain), inTar("", files{"main.tf": "#", "more.tf": "#other"}), false},
		"tag":             {atTag(server, plain), atTag(server, files{"main.tf": "# other"}), false},

		"file in .git": {
			inTar("", files{"main.tf": "#", ".git/a": "old"}), inTar("", files{"main.tf": "#", ".git/a": "new", "sub/.git": "new"}), true,
		},
		"file to link":            {inTar("", plain), inTar("", files{"main.tf": "#", "more.tf@": "#more"}), false},
		"file to link in a zip":   {inTar("", plain), inArchive("net.zip", files{"main.tf": "#", "more.tf@": "#more"}.Zip()), true},
		"Git link to empty file":  {atTag(server, linked), entries(main, link), false}, // which the tools make of a tar's link
		"unusual entry":           {entries(main), entries(main, unusual), false},
		"unusual entry after Git": {atTag(server, files{"main.tf": "#"}), entries(main, unusual), false},
		"second spelling": {
			inTar("", files{"main.tf": "#", "README.md": "a"}), inTar("", files{"main.tf": "#", "README.md": "b", "readme.md": "a"}), false,
		},

		"pattern":           {inTar("//top", nested), inTar("//*", nested), true},
		"directory":         {inTar("//top", nested), inTar("//top/sub", nested), false},
		"pattern of others": {inTar("//top", nested), inTar("//*/*b", nested), false},
		"directory .git":    {inTar("", plain), inTar("//.git", files{"main.tf": "#", "more.tf": "#more", ".git/main.tf": "# new"}), false},

		"proxy adds a top":       {inTar("", plain), viaProxy(inTar("//*", files{"v1/main.tf": "#", "v1/more.tf": "#more"})), true},
		"proxy has removed it":   {viaProxy(inTar("", files{"main.tf": "#", "sub/main.tf": "# sub"})), inTar("//top", nested), true},
		"proxy with a directory": {inTar("//top", nested), viaProxy(inTar("//sub", files{"main.tf": "#", "sub/main.tf": "# sub"})), false},
		"proxy adds a file":      {inTar("", plain), viaProxy(inTar("//v1", files{"v1/main.tf": "#", "v1/more.tf": "#more", "a": ""})), false},
		"top without a proxy":    {inTar("", plain), inTar("//*", files{"v1/main.tf": "#", "v1/more.tf": "#more"}), false},
		"proxy packs links":      {atTag(server, linked), viaProxy(entries(main, link)), true},
		"proxy adds an entry":    {atTag(server, linked), viaProxy(entries(main, link, unusual)), true}, // which is not installed
	} {
		t.Run(name, func(t *testing.T) {
			w := moduletest.New(t, provider.Terraform)
			test.locked(w)
			w.Package(netModule)
			want, err := built(w)
			must(t, err)
			test.now(w)
			for round := range 3 {
				got, err := built(w)
				if diff := cmp.Diff(want, got); diff != "" && (err == nil || test.isAccepted) {
					t.Errorf("the build after %d locks: %v (-locked +got):\n%s", round, err, diff)
				}
				a := w.Resolve([]string{netModule}, moduletest.Again).Answers[0]
				if (a.Err == nil) != test.isAccepted || a.Repaired {
					t.Errorf("lock %d: %v; repaired: %t", round+1, a.Err, a.Repaired)
				}
				if a.Err != nil {
					if kind := fact.KindOf(a.Err); kind != fact.ContentChanged {
						t.Errorf("refused as %s: %v", kind, a.Err)
					}
					break
				}
			}
		})
	}
}

// No record says which files are links, so the hash cannot tell. Such a commit brings no new text.
func TestLinkInAnotherCommit(t *testing.T) {
	w := moduletest.New(t, provider.Terraform)
	atTag("git.acme.dev", registry.Files{"main.tf": "#", "name": "main.tf"})(w)
	locked := w.Package(netModule)
	atTag("git.acme.dev", registry.Files{"main.tf": "#", "name@": "main.tf"})(w)
	if now := w.Package(netModule, moduletest.Again); now.Content != locked.Content || now.Commit == locked.Commit {
		t.Errorf("%+v became %+v", locked, now)
	}
}

// The manual advises this upgrade for a proxy that repacks. Its record has no commit, so it must have the files that the tools unpack.
func TestUpgradeThroughAProxyThatPacksLinks(t *testing.T) {
	w := moduletest.New(t, provider.Terraform)
	files := registry.Files{"main.tf": "#", "more.tf@": "main.tf"}
	atTag("git.acme.dev", files)(w)
	w.Package(netModule)
	viaProxy(inTar("", files))(w)
	upgraded := w.Package(netModule, moduletest.Upgrade)
	if again := w.Package(netModule, moduletest.Again); again != upgraded {
		t.Errorf("%+v became %+v", upgraded, again)
	}
}
