//go:build unix

package main

import (
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shell"
)

const (
	layoutSource              = "modules/app"
	upgradedDir, unchangedDir = "live/dev", "live/prod"
	defaultTool, olderTool    = "1.15.5", "1.5.7"
)

var demoLimit = needs("demo", "< 1.3.0")

// layoutCell is a working copy with one layout.
type layoutCell struct {
	*workingCopy
	layout
	timeline *timeline
}

func newLayoutCell(t *testing.T, l layout) layoutCell {
	program := "terragrunt"
	if l.has("root") {
		program = "terraform"
	}
	h := &timeline{T: t, historyTools: findHistoryTools(t, program)}
	if l.has("tofu") {
		h.tool, h.binary = provider.OpenTofu, testtools.Tofu(t)
	}
	w := team{T: t, reg: registry.Start(t), tool: h.tool, platform: hostPlatform}
	w.archives = map[string]string{}
	h.colleague = h.newWorkingCopy(w, &releases{
		toolScript: scriptFor(h.binary), providers: map[string]*registry.Version{}, contents: map[string]string{},
	})
	return layoutCell{h.colleague, l, h}
}

func scriptFor(binary string) string { return "#!/bin/sh\nexec " + shell.Word(binary) + " \"$@\"\n" }

func (c layoutCell) olderScript() string { return scriptFor(testtools.OldestTerraform(c.T)) }

// elsewhere returns an empty working copy with its own home and output base.
func (c layoutCell) elsewhere() layoutCell {
	c.workingCopy = c.timeline.newWorkingCopy(*c.team, c.releases)
	return c
}

// dirs returns where the user runs commands.
func (l layout) dirs() []string {
	if l.has("two") {
		return []string{upgradedDir, unchangedDir}
	}
	return []string{upgradedDir}
}

// filesOf returns where the own files and the committed lock file of one of dirs are.
func (l layout) filesOf(dir string) string {
	if l.has("stack") {
		return "units/app"
	}
	return dir
}

// deployedBy returns the directory that the views name for one of dirs.
func (l layout) deployedBy(dir string) string {
	if l.has("stack") {
		return dir + "/.terragrunt-stack/app"
	}
	return dir
}

var rsaKey = sync.OnceValue(func() *registry.Key { return registry.NewKey(registry.KeyOptions{RSABits: 2048}) })

// releaseProviders signs with a kind of key that Terraform 1.5 reads too.
func (c layoutCell) releaseProviders() (version string) {
	version = c.timeline.releaseProviders()
	for _, name := range []string{"demo", "other"} {
		c.providers[sourceNamed(name)+"/"+version].Key(rsaKey())
	}
	return version
}

func (l layout) filesOfModule(name, text string) registry.Files {
	files := registry.Files{"main.tf": text}
	if name == "appnet" && l.has("tested") {
		files["tests/app.tftest.hcl"] = "run \"setup\" {\n  module { source = \"./tests/setup\" }\n}\n"
		files["tests/setup/main.tf"] = needs("other", "1.0.0")
	}
	return files
}

func (c layoutCell) publishModule(name, version, text string) {
	archive := c.filesOfModule(name, "# "+name+version+"\n"+text).TarGz()
	c.reg.Host(host).Module("acme/"+name+"/aws").Version(version, "").Archive(archive, 0)
	c.contents[sourceNamed(name)+"/"+version] = string(archive)
}

func taggedSource(name string) string {
	return "git::https://github.com/acme/" + name + ".git?ref=v1.0.0"
}

func (c layoutCell) pushModule(name, text string) {
	repository := c.reg.Host("github.com").Repository("acme/" + name)
	commit := repository.Commit(c.filesOfModule(name, text))
	repository.Tag("v1.0.0", commit)
	archive := string(c.download(repository.ArchiveURL(commit)))
	c.contents[taggedSource(name)+"/"] = archive
	c.archives[commit] = c.fetch(commit, archive)
}

func (c layoutCell) download(url string) []byte {
	response, err := (&http.Client{Transport: c}).Get(url)
	c.must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	c.must(err)
	return body
}

// textOf returns the part "own" or "source". Each calls another module, so that holding one back cannot hide a fault with the other.
// Both call freenet, which nothing holds back.
func (c layoutCell) textOf(part string) string {
	text := moduletest.Call(part+"_free", sourceNamed("freenet"), "~> 1.0")
	takesInputs := part == "own" && !c.has("nested") || part == "source" && c.has("local")
	if c.has("inputs") && takesInputs && !c.has("older") {
		declaration := `default = "1.0.0"`
		if !c.has("tofu") {
			declaration += "\nconst = true"
		}
		text = strings.Replace(text, `"~> 1.0"`, "var."+part+"_release", 1) + fmt.Sprintf("variable \"%s_release\" {\n%s\n}\n", part, declaration)
	}
	text += moduletest.Call(part, sourceNamed(part+"net"), "~> 1.0")
	if c.has("git") {
		text += moduletest.Call(part+"_git", taggedSource("gitnet"), "")
	}
	switch c.place {
	case part:
		text += demoLimit
	case part + "-module":
		text += moduletest.Call("limit", sourceNamed("limitnet"), "~> 1.0")
	}
	return text
}

// publishFirst publishes 1.0.0 of everything.
func (c layoutCell) publishFirst() {
	c.releaseProviders()
	c.publishModule("limitnet", "1.0.0", demoLimit)
	c.publishModule("freenet", "1.0.0", "")
	c.publishModule("ownnet", "1.0.0", revealing("own", "demo", ">= 1.0.0"))
	c.publishModule("sourcenet", "1.0.0", revealing("source", "demo", ">= 1.0.0"))
	c.publishModule("appnet", "1.0.0", c.textOf("source"))
	if c.has("git") {
		c.pushModule("gitnet", "# empty\n")
		c.pushModule("appnet", c.textOf("source"))
	}
}

func (c layoutCell) writeLayout() {
	c.initialize()
	c.write(".gitignore", c.read(".gitignore")+".terragrunt-stack\n")
	if c.has("local") {
		c.write(layoutSource+"/main.tf", c.textOf("source"))
	}
	for _, dir := range c.dirs() {
		if files := c.filesOf(dir); c.has("nested") {
			c.write(files+"/own.tf", moduletest.Call("nested", "./nested", ""))
			c.write(files+"/nested/main.tf", c.textOf("own"))
		} else if c.has("own") {
			c.write(files+"/own.tf", c.textOf("own"))
		}
		if c.has("root") {
			c.writeRoot(dir)
		} else {
			c.writeUnit(dir)
		}
	}
}

func (c layoutCell) writeRoot(dir string) {
	text := localBackend
	if c.has("local") {
		text += moduletest.Call("app", "../../"+layoutSource, "")
	}
	if c.has("older") {
		text += requiresTool("~> 1.5.0")
	}
	c.write(dir+"/main.tf", text)
}

func (c layoutCell) writeUnit(dir string) {
	unit, included := includesRoot, ""
	switch {
	case c.has("local"):
		unit += deploys("${get_repo_root()}/" + layoutSource)
	case c.has("remote") && c.has("git"):
		unit += deploys(taggedSource("appnet"))
	case c.has("remote"):
		unit += deploys(registrySource("appnet", "1.0.0"))
	}
	if c.has("inputs") {
		unit += "inputs = { own_release = \"~> 1.0\", source_release = \"~> 1.0\" }\n"
	}
	if c.has("dependency") {
		c.write("base/terragrunt.hcl", "")
		c.write("base/main.tf", needs("other", "~> 1.0"))
		unit += "dependency \"base\" {\nconfig_path = \"${get_repo_root()}/base\"\nmock_outputs = { id = 1 }\n}\n"
	}
	var generated string
	if c.place == "generated" {
		generated += demoLimit
	}
	if c.has("older") {
		generated += requiresTool("~> 1.5.0")
	}
	if generated != "" {
		included = generatesFile("versions.tf", "overwrite", generated)
	}
	c.write("live/root.hcl", included)
	c.write(c.filesOf(dir)+"/terragrunt.hcl", unit)
	if c.has("stack") {
		c.write(dir+"/terragrunt.stack.hcl", stackBlock("unit", "app", c.filesOf(dir)))
	}
}

// command returns the user's command for init or plan.
func (c layoutCell) command(name string) []string {
	switch {
	case c.has("root"):
		return []string{string(c.tool), name}
	case c.has("stack"):
		return []string{"terragrunt", "stack", "run", name}
	}
	return []string{"terragrunt", name}
}

func (c layoutCell) runPlain(dir string, command ...string) {
	script := c.toolScript
	if c.has("older") {
		script = c.olderScript()
	}
	tool := c.fetch("plain/"+string(c.tool), script)
	c.passes(dir, append([]string{"env", "TG_TF_PATH=" + tool, "PATH=" + filepath.Dir(tool) + ":" + c.env.Get("PATH")}, command...)...)
}

// mirrored returns the command that starts with_mirror --locked, from the target or from a bundle.
func (c layoutCell) mirrored() []string {
	var flags []string
	if !c.has("bundle") {
		if c.has("older") {
			c.fetch("older/bin/terraform", c.olderScript())
			flags = append(flags, olderFlags(c.fetch("older/package.json", "{}"), sumOf([]byte(c.contents[olderTool])))...)
		}
		return c.withMirror(append(flags, "--locked")...)
	}
	if c.has("older") {
		archive := []byte(c.contents[olderTool])
		flags = append(flags, olderFlags(c.fetchArchive(archive), sumOf(archive))...)
		flags = append(flags, "--program-stamp", c.fetchArchive([]byte(c.contents[defaultTool])))
	}
	dir := filepath.Join(c.outputBase, "bundles", sumOf([]byte(c.locked())))
	if !fsutil.Exists(dir) {
		c.passes(".", c.exportCommand(append(flags, dir)...)...)
	}
	tool := c.fetch("bin/"+string(c.tool), c.toolScript)
	return []string{"env", "PATH=" + filepath.Dir(tool) + ":" + c.env.Get("PATH"), filepath.Join(dir, "with_mirror"), "--locked"}
}

func olderFlags(stamp, sha256 string) []string {
	return []string{
		"--program-version=" + defaultTool, "--further-stamp", stamp,
		fmt.Sprintf(`--further-program={"name": "terraform", "version": %q, "file": "terraform", "sha256": %q}`, olderTool, sha256),
	}
}

func (c layoutCell) publishTools() {
	for version, script := range map[string]string{defaultTool: c.toolScript, olderTool: c.olderScript()} {
		release := c.reg.Tool("terraform").Version(version, []string{hostPlatform})
		release.Files(hostPlatform, registry.File{Name: "terraform", Mode: 0o755, Content: []byte(script)})
		c.contents[version] = string(c.download(release.URL(hostPlatform)))
	}
}

// lockLine returns the command of the lock target. It is a process of its own, so that Git gets the variables of this cell's registry.
func (c layoutCell) lockLine(helper string, flags ...string) []string {
	request := c.evaluate()
	if c.has("older") {
		request.ToolKey, request.ToolVersion = c.fetch("key.asc", c.reg.DefaultKey().Armored()), defaultTool
		request.Tools = []fact.Tool{{Name: "terraform", Version: defaultTool}, {Name: "terraform", Version: olderTool}}
	}
	manifest := filepath.Join(c.outputBase, "manifest.json")
	c.must(fsutil.SaveJSON(manifest, request))
	files := []string{"--manifest", manifest, "--lockfile", c.path(bazelLock), "--extension", teamExtension}
	return slices.Concat([]string{helper}, c.lockCommand(flags...), files)
}
