package pack

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newModule returns a module that calls a sibling, which reads a file of a generated directory.
func newModule(t *testing.T) Module {
	t.Helper()
	dir := t.TempDir()
	m := Module{Tool: provider.Terraform, Label: "//infra/app", Dir: "_main/infra/app", Files: map[string]string{}}
	for name, text := range map[string]string{
		"infra/app/main.tf": `module "net" { source = "../net" }
output "text" { value = "${file("${path.module}/a.tftpl")} ${module.net.text}" }`,
		"infra/app/a.tftpl":             "hello",
		"infra/app/.terraform.lock.hcl": "",
		"infra/net/main.tf":             `output "text" { value = file("${path.module}/../site/b.txt") }`,
		"infra/site/b.txt":              "world",
	} {
		check(t, fsutil.Write(filepath.Join(dir, name), []byte(text), 0o644))
		m.Files["_main/"+name] = filepath.Join(dir, name)
	}
	m.Files["_main/infra/site"] = filepath.Join(dir, "infra/site")
	return m
}

func TestPlainToolsAcceptTheArchive(t *testing.T) {
	t.Parallel()
	for name, find := range map[string]func(testing.TB) string{"m.tar.gz": testtools.Terraform, "m.zip": testtools.Tofu} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			binary, archive := find(t), filepath.Join(t.TempDir(), name)
			check(t, Write(newModule(t), archive))
			plan := func(subdir, more string) (string, error) {
				dir := t.TempDir()
				text := `module "m" { source = "` + filepath.ToSlash(archive) + subdir + "\" }\n" + more
				check(t, fsutil.Write(filepath.Join(dir, "main.tf"), []byte(text), 0o644))
				if out, err := exec.CommandContext(t.Context(), binary, "-chdir="+dir, "init").CombinedOutput(); err != nil {
					t.Fatalf("init: %v\n%s", err, out)
				}
				out, err := exec.CommandContext(t.Context(), binary, "-chdir="+dir, "plan", "-no-color").CombinedOutput()
				return string(out), err
			}
			if out, err := plan("//infra/app", `output "o" { value = module.m.text }`); err != nil || !strings.Contains(out, `"hello world"`) {
				t.Errorf("plan: %v\n%s", err, out)
			}
			if out, err := plan("", ""); err == nil || !strings.Contains(out, "//infra/app") {
				t.Errorf("a source without the subdirectory is planned as an empty module: %v\n%s", err, out)
			}
		})
	}
}

func TestReproducible(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"m.tar.gz", "m.zip"} {
		other := newModule(t)
		check(t, os.Chmod(other.Files["_main/infra/app/a.tftpl"], 0o755))
		check(t, os.Chtimes(other.Files["_main/infra/app/a.tftpl"], time.Time{}, time.Unix(1e9, 0)))
		var archives [][]byte
		for _, m := range []Module{newModule(t), other} {
			out := filepath.Join(t.TempDir(), name)
			check(t, Write(m, out))
			archives = append(archives, []byte(fsutil.Load(out)))
		}
		if len(archives[0]) == 0 || !bytes.Equal(archives[0], archives[1]) {
			t.Errorf("%s depends on the location, modes or times of its files", name)
		}
	}
}

// If this fails after an update of Go or of the encoder, the checksum of every published archive would change.
func TestBytesArePinned(t *testing.T) {
	t.Parallel()
	var severalBlocks bytes.Buffer
	for i := range 20_000 {
		fmt.Fprintf(&severalBlocks, "%x %d\n", i*i, i%97)
	}
	for name, want := range map[string]string{
		"m.tar.gz": "80abd7319c2240d55f7ee6148cbb76f5add098b06886c71f45f99db30c8281ad",
		"m.zip":    "09562515baca54c62a1673ad618ba815734d5e87104c03a379fcc9fca5402b56",
	} {
		m, out := newModule(t), filepath.Join(t.TempDir(), name)
		check(t, os.WriteFile(m.Files["_main/infra/app/a.tftpl"], severalBlocks.Bytes(), 0o644))
		check(t, Write(m, out))
		if got, err := provider.FileSHA256(out); err != nil || got != want {
			t.Errorf("%s has the SHA-256 %s, want %s; error: %v", name, got, want, err)
		}
	}
}

func TestContents(t *testing.T) {
	t.Parallel()
	undeclare := func(m *Module, name string) {
		delete(m.Files, name)
		m.Undeclared = append(m.Undeclared, name)
	}
	all := []string{"infra/app/a.tftpl", "infra/app/main.tf", "infra/net/main.tf", "infra/site/b.txt", "main.tf"}
	for name, test := range map[string]struct {
		edit  func(*Module)
		files []string
		err   error
	}{
		"paths of the repository": {edit: func(*Module) {}, files: all},
		"unread undeclared file":  {edit: func(m *Module) { undeclare(m, "_main/infra/app/key.pem") }, files: all},
		"prefix": {
			edit:  func(m *Module) { m.StripPrefix = "infra/" },
			files: []string{"app/a.tftpl", "app/main.tf", "main.tf", "net/main.tf", "site/b.txt"},
		},
		"module at the top": {
			edit: func(m *Module) {
				m.Dir, m.StripPrefix = "_main/infra/net", "infra/net"
				m.Files = map[string]string{"_main/infra/net/net.tf": m.Files["_main/infra/net/main.tf"]}
				check(t, fsutil.Save(m.Files["_main/infra/net/net.tf"], `output "text" { value = "world" }`))
			},
			files: []string{"net.tf"},
		},
		"prefix without a dependency": {edit: func(m *Module) { m.StripPrefix = "infra/app" }, err: ErrOutside},
		"other repository":            {edit: func(m *Module) { m.Files["libs+/x"] = "x" }, err: ErrOutside},
		"missing dependency":          {edit: func(m *Module) { delete(m.Files, "_main/infra/net/main.tf") }, err: staging.ErrMissingDeps},
		"undeclared template":         {edit: func(m *Module) { undeclare(m, "_main/infra/app/a.tftpl") }, err: ErrUndeclared},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, out := newModule(t), filepath.Join(t.TempDir(), "m.zip")
			test.edit(&m)
			if err := Write(m, out); !errors.Is(err, test.err) {
				t.Fatalf("got %v, want %v", err, test.err)
			}
			var files []string
			if archive, err := zip.OpenReader(out); err == nil {
				defer archive.Close()
				for _, file := range archive.File {
					files = append(files, file.Name)
				}
			}
			if !slices.Equal(files, test.files) {
				t.Errorf("got %q, want %q", files, test.files)
			}
		})
	}
}

// Bazel does not list the other files of a module that has data.
func TestFileThatDataLacks(t *testing.T) {
	t.Parallel()
	for expression, want := range map[string]error{
		`file("${path.module}/new.txt")`:                                             ErrUndeclared,
		`templatefile("${path.module}/../other/new.tftpl", {})`:                      ErrUndeclared,
		`[for x in yamldecode(file("${path.module}/new.yaml")) : x]`:                 ErrUndeclared,
		`try(file("${path.module}/new.txt"), "")`:                                    nil,
		`fileexists("${path.module}/new.txt") ? file("${path.module}/new.txt") : ""`: nil,
		`[for x in [] : file("${path.module}/new.txt")]`:                             nil,
		`file("${path.module}/${var.name}")`:                                         nil,
		`file("${path.root}/of_caller.txt")`:                                         nil,
		`file("of_caller.txt")`:                                                      nil,
	} {
		m, file := newModule(t), filepath.Join(t.TempDir(), "more.tf")
		check(t, fsutil.Save(file, "variable \"name\" { default = \"new.txt\" }\nlocals { a = "+expression+" }\n"))
		m.Files["_main/infra/net/more.tf"] = file
		if err := Write(m, filepath.Join(t.TempDir(), "m.zip")); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", expression, err, want)
		}
	}
}

func TestIgnoredMatchesStayOut(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	matches := map[string]string{}
	for _, name := range []string{"site/new.txt", "site/secret.key", "site/committed.key", "site/build/a.txt", "site/clone/a.txt"} {
		check(t, fsutil.Write(filepath.Join(dir, name), nil, 0o644))
		matches["_main/"+name] = filepath.Join(dir, name)
	}
	outside := filepath.Join(t.TempDir(), "secret")
	matches["_main/site/link.key"] = filepath.Join(dir, "site/link.key")
	check(t, fsutil.Write(outside, nil, 0o644))
	check(t, os.Symlink(outside, matches["_main/site/link.key"]))
	check(t, fsutil.Write(filepath.Join(dir, "MODULE.bazel"), nil, 0o644))
	check(t, fsutil.Write(filepath.Join(dir, ".gitignore"), []byte("*.key\nbuild/\nclone/\n"), 0o644))
	for _, command := range []string{"init", "init site/clone", "add -f site/committed.key"} {
		_, err := git.Runner{Dir: dir}.Run(t.Context(), strings.Fields(command)...)
		check(t, err)
	}
	m := Module{Files: map[string]string{}}
	check(t, m.AddUnlessIgnored(t.Context(), matches))
	if got, want := slices.Sorted(maps.Keys(m.Files)), []string{"_main/site/committed.key", "_main/site/new.txt"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
