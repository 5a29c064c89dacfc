package starlark_test

import (
	"cmp"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	fakes "rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/starlark/fakebazel"
)

// fetch runs the rule of the first repository with real processes, whose working directory is the checkout.
func (c *checkout) fetch(e *evaluation) {
	repository := e.interpreter.Declared[0]
	ctx := fakebazel.NewRepositoryContext(repository, linux, nil)
	ctx.Labels[helperLabel] = helperFile
	ctx.Serve = func(d fakebazel.Download) (string, bool) {
		if len(d.URLs) == 0 {
			return "", false
		}
		response, err := c.reg.HTTPClient().Get(d.URLs[0])
		if err != nil {
			return "", false
		}
		defer response.Body.Close()
		archive, err := io.ReadAll(response.Body)
		return string(archive), err == nil
	}
	ctx.Exec = func(argv []string) (int, string) {
		for name, text := range ctx.Files {
			c.write(filepath.Base(name), text)
		}
		code, output := c.run(strings.Replace(argv[0], helperFile, testtools.Helper(c), 1), argv[1:]...)
		ctx.Files[ctx.Dir+"/extracted.json"] = c.read("extracted.json")
		return code, output
	}
	if _, err := e.interpreter.Call(repository.Implementation, ctx); err != nil {
		c.Fatal(err)
	}
}

// A link that leads to nothing in the package becomes a file that holds its target. That text is the publisher's.
func TestModuleLinksTouchNothingOutside(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("needs sh and symbolic links")
	}
	c := newCheckout(t)
	c.write("bystander", "mine")
	bystander := filepath.Join(c.dir, "bystander")
	const isCut = ""
	links := map[string]struct{ target, content string }{
		"inside": {"main.tf", "# main"}, "chain": {"inside", "# main"}, "sub/up": {"../main.tf", "# main"},
		"directory": {"sub", "# sub"}, "through": {"directory/main.tf", "# sub"}, "sub/top": {"..", "# main"},

		"absolute": {bystander, isCut}, "relative": {"../" + strings.Repeat("../", 30) + bystander[1:], isCut},
		"parent": {"..", isCut}, "back": {"../module/main.tf", isCut}, "detour": {"sub/top/../bystander", isCut},
		"out": {c.dir, isCut}, "before-out": {"out/bystander", isCut}, "past-out": {"out/bystander", isCut}, "a-slash": {"out/", isCut},
		"chain-out": {"relative", isCut}, "self": {"self", isCut}, "ping": {"pong", isCut},
		"dangling": {"gone", isCut}, "a-dangling": {"dangling", isCut}, "z-dangling": {"dangling", isCut},
		"lines": {"a\n" + bystander + "\nb\n", isCut}, "-f $x": {"-n $(gone)", isCut},

		// Each leads to a link that is a file by the time that its turn comes.
		"pong": {"ping", "pong"}, "to-absolute": {"absolute", bystander},
	}
	files := fakes.Files{"main.tf": "# main", "sub/main.tf": "# sub"}
	for name, link := range links {
		files[name+"@"] = link.target
	}
	repository := c.reg.Host("github.com").Repository("acme/odd")
	repository.Tag("v1.0.0", repository.Commit(files))
	c.tags = map[string][]m{"module": {{"source": "github.com/acme/odd?ref=v1.0.0"}}}
	c.fetch(c.evaluate())

	if info, err := os.Stat(bystander); err != nil || info.Mode()&0o200 == 0 || c.read("bystander") != "mine" {
		t.Errorf("the file outside the package has changed: %v", err)
	}
	for name, link := range links {
		path := filepath.Join("module", name)
		_, err := os.Readlink(filepath.Join(c.dir, path))
		same(t, name+" is cut", link.content == isCut, err != nil)
		if info, err := os.Stat(filepath.Join(c.dir, path)); err == nil && info.IsDir() {
			path = filepath.Join(path, "main.tf")
		}
		same(t, name, cmp.Or(link.content, link.target), c.read(path))
	}
}
