//go:build unix

package evaluation

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/serve/packages/store"
	"rules_tf_mirror/tools/internal/serve/start/evaluation/evaluationtest"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	gadget      = "registry.terraform.io/acme/gadget"
	ourFlag     = "--@rules_tf_mirror//tf:"
	otherSigner = "BBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBB"
)

type bed struct {
	*evaluationtest.Checkout
	bazel    string
	warnings []string
}

func newBed(t *testing.T) *bed {
	t.Parallel()
	b := &bed{Checkout: evaluationtest.New(t)}
	b.LockTool("terraform", "1.5.7")
	b.Download(`other_versions = ["1.5.7"]`)
	return b
}

func (b *bed) request() Request {
	return Request{
		Workspace: b.Dir, Bazel: b.bazel, Sources: b.Sources, Parse: parse, Warn: func(text string) { b.warnings = append(b.warnings, text) },
	}
}

// parse has the part of `tfmirror parse` that needs no command.
func parse(text []byte) ([]byte, error) {
	var request struct{ Escape, Unescape fact.Facts }
	err := json.Unmarshal(text, &request)
	return fact.Encode(map[string]any{
		"error": "", "rulesets": []string{}, "warnings": []string{},
		"escaped": request.Escape.Escaped(), "unescaped": request.Unescape.Unescaped(),
	}), err
}

func (b *bed) settings() wrapper.Settings {
	b.Helper()
	s, err := Settings(b.request())
	b.Must(err)
	return s
}

// summary has the tool's version, the further programs, the packages, and the flags that are not the default.
func summary(s wrapper.Settings) string {
	words := []string{s.Version}
	for _, p := range s.Programs {
		words = append(words, p.Name+":"+p.Version)
	}
	for _, p := range s.Mirror.Packages {
		words = append(words, filepath.Base(p.Source)+":"+p.Version)
	}
	for _, r := range s.Mirror.Refused {
		words = append(words, fmt.Sprintf("distrusted=%t", r.IsDistrusted))
	}
	if !s.FastPlans {
		words = append(words, "slow")
	}
	return strings.Join(words, " ")
}

const usual = "1.9.5 terraform:1.5.7 widget:1.0.0"

func appends(name, line string) func(*bed) { return func(b *bed) { b.Append(name, line) } }

func replaces(name, old, text string) func(*bed) { return func(b *bed) { b.Replace(name, old, text) } }

func downloads(attributes string) func(*bed) { return func(b *bed) { b.Download(attributes) } }

func all(edits ...func(*bed)) func(*bed) {
	return func(b *bed) {
		for _, edit := range edits {
			edit(b)
		}
	}
}

// scripts makes Bazel a script that passes some startup options, in which %s stands for the checkout.
func scripts(options string) func(*bed) {
	return func(b *bed) {
		b.bazel = b.Path("a.sh")
		b.Write("a.sh", "exec bazel "+strings.ReplaceAll(options, "%s", b.Dir)+` "$@"`)
	}
}

func locksGadget(b *bed) { b.LockProvider(gadget, "2.0.0") }

func TestSettingsLeadToTheStore(t *testing.T) {
	b := newBed(t)
	s := b.settings()
	widget := s.Mirror.Packages[0]
	b.Must(s.Fetcher().Packages(t.Context(), s.Mirror.Packages, nil))
	if version, err := exec.Command(s.Program).Output(); string(version) != "1.9.5\n" || !fsutil.Exists(widget.Stamp) {
		t.Errorf("the tool prints %q (%v), and the provider has the stamp %s", version, err, widget.Stamp)
	}
	want := "rules_tf_mirror++tf_repositories+terraform_1.9.5_" + evaluationtest.Platform
	if diff := cmp.Diff([]string{want, widget.SHA256}, append([]string{s.OnDemand.Tool.Repository}, widget.Signed...)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestSetupsThatNeedNoBazel(t *testing.T) {
	const forced = "1.5.7 widget:1.0.0"
	for name, c := range map[string]struct {
		edit func(*bed)
		want string
	}{
		"as installed": {all(), usual},
		"CRLF": {func(b *bed) {
			for _, name := range []string{"MODULE.bazel", "tf.MODULE.bazel", "MODULE.bazel.lock", ".bazelrc"} {
				b.Write(name, strings.ReplaceAll(fsutil.Load(b.Path(name)), "\n", "\r\n"))
			}
		}, usual},
		"a hosted archive": {func(b *bed) {
			archive := fsutil.Load(b.Path(evaluationtest.Archive))
			b.Write(store.ArchivePath(b.Cache, fmt.Sprintf("%x", sha256.Sum256([]byte(archive)))), archive)
			b.Write(evaluationtest.Archive, "replaced")
		}, usual},
		"computed tags": {all(locksGadget, appends("tf.MODULE.bazel", `[tf.download(mirror = ("acme/%s:2.0.0" % n,)) for n in ["gadget"]]`),
			appends("tf.MODULE.bazel", `tf.download(mirror_json = "providers.json", tool_key = None)`)),
			"1.9.5 terraform:1.5.7 gadget:2.0.0 widget:1.0.0"},
		"another repo_name": {all(replaces("MODULE.bazel", `dep(name = "rules_tf_mirror"`, `dep(name = "rules_tf_mirror", repo_name = "a"`),
			replaces("tf.MODULE.bazel", "@rules_tf_mirror", "@a"), appends(".bazelrc", "build --@a//tf:version=1.5.7")), forced},
		"other languages": {appends("MODULE.bazel", `bazel_dep(name = "rules_go")
git_override(module_name = "rules_go", commit = "a")
go = use_extension("@rules_go//go:extensions.bzl", "go_sdk")
go.download(version = "1")
use_repo(go, "a", b = "c")
register_toolchains("@a//:all", dev_dependency = True)
override_repo(go, "a")
use_repo_rule("//:a.bzl", "a")(name = "a")`), usual},
		"a surplus fact":   {locksGadget, usual},
		"a non-ASCII fact": {func(b *bed) { b.Facts["signer/a/b/c"] = map[string]string{"tier": "{U+00E9}"}; b.SaveFacts() }, usual},
		"tflint_config": {func(b *bed) {
			b.LockTool("tflint", "0.64.0")
			b.Write(".tflint.hcl", "")
			b.Download(`tflint_version = "0.64.0", tflint_config = "//:.tflint.hcl"`)
		}, "1.9.5 tflint:0.64.0 widget:1.0.0"},
		"tf.local": {func(b *bed) {
			b.Write("own/tf-1.5", "")
			b.Append("tf.MODULE.bazel", fmt.Sprintf("tf.local(terraform = %q)", b.Path("own/tf-1.5")))
		}, " widget:1.0.0"},
		"another signer":   {downloads(`signers = {"acme/widget": ["` + otherSigner + `"]}`), "1.9.5 distrusted=true"},
		"a forged package": {replaces("MODULE.bazel.lock", `"sha256": "`, `"sha256": "0`), "1.9.5 terraform:1.5.7 distrusted=true"},
		"a version":        {appends(".bazelrc", "common '"+ourFlag+"version=1.5.7' # why"), forced},
		"the more specific line": {
			appends(".bazelrc", "build "+ourFlag+"version=1.5.7\ncommon "+ourFlag+"version=1.9.5\ntest "+ourFlag+"version=1.9.5"), forced,
		},
		"an import": {
			all(appends("a.rc", "build "+ourFlag+"fast_plans=false"), appends(".bazelrc", "import %workspace%/a.rc")), usual + " slow",
		},
		"a negation":    {appends(".bazelrc", "build --no@rules_tf_mirror//tf:fast_plans "+ourFlag+"on_demand"), usual + " slow"},
		"a comment":     {appends(".bazelrc", "build -k # "+ourFlag+"version=1.5.7"), usual},
		"unused config": {appends(".bazelrc", "build:old "+ourFlag+"version=1.5.7 --platforms=//:a --vendor_dir=a"), usual},
		"a script's rc file": {
			all(scripts(`--nosystem_rc --bazelrc="%s/a.rc"`), appends("a.rc", "build -k"), appends(".bazelrc", "build "+ourFlag+"version=1.5.7")),
			forced,
		},
		"a wrapper":       {appends("tools/bazel", `exec "$BAZEL_REAL" "$@"`), usual},
		"other platforms": {all(scripts("--platforms=//:a"), appends(".bazelrc", "build --host_platform=//:a --platforms //:b")), usual},
		"other overrides": {appends(".bazelrc", "common --override_module=a=/a --override_repository b=/b --inject_repository=c=/c"), usual},
		"a config that is only a word of a script": {
			all(scripts("--config=a # specific --config=ci"), appends("a.sh", "\necho ci"), appends(".bazelrc", "build:ci --nofetch")), usual,
		},
		"a missing relative import":  {appends(".bazelrc", "try-import user.bazelrc"), usual},
		"a harmless relative import": {all(appends("a.rc", "build -k"), appends(".bazelrc", "import a.rc")), usual},
		"a quoted import": {
			all(appends("a b", "build "+ourFlag+"version=1.5.7"), appends(".bazelrc", `import "%workspace%/a b"`)), forced,
		},
		"parameters of a later Bazel": {appends("MODULE.bazel", `bazel_dep(name = "a", later = 1)
use_extension("@a//:a.bzl", "a", later = 1)
register_toolchains("@a//:all", later = 1)`), usual},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBed(t)
			c.edit(b)
			if got := summary(b.settings()); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestBazelDecides(t *testing.T) {
	module := func(line string) func(*bed) { return appends("MODULE.bazel", line) }
	tags := func(line string) func(*bed) { return appends("tf.MODULE.bazel", line) }
	rc := func(lines string) func(*bed) { return appends(".bazelrc", lines) }
	removes := func(name string) func(*bed) { return func(b *bed) { b.Must(os.Remove(b.Path(name))) } }
	for name, edit := range map[string]func(*bed){
		"invalid syntax":        module("("),
		"an unknown function":   module("later()"),
		"a later parameter":     replaces("MODULE.bazel", `dep(name = "rules_tf_mirror"`, `dep(name = "rules_tf_mirror", later = 1`),
		"a function":            module("f = lambda: 1"),
		"an endless loop":       module("[0 for a in range(9999) for b in range(9999) for c in range(9999) if False]"),
		"an endless built-in":   module("max(range(1 << 60))"),
		"a cycle of includes":   tags(`include("//:tf.MODULE.bazel")`),
		"an include outside":    module(`include("//..:a.MODULE.bazel")`),
		"no package":            removes("BUILD.bazel"),
		"patches":               replaces("MODULE.bazel", "urls =", `patches = ["//:a.patch"], urls =`),
		"a local override":      module(`local_path_override(module_name = "rules_tf_mirror", path = "a")`),
		"a replaced archive":    appends(evaluationtest.Archive, ""),
		"another spelling":      module(`use_extension("@@rules_tf_mirror+//tf:extensions.bzl", "tf_repositories").download(use_tofu = True)`),
		"an isolated extension": replaces("tf.MODULE.bazel", `"tf_repositories"`, `"tf_repositories", isolate = True`),
		"override_repo":         tags(`override_repo(tf, "tf_toolchains")`),
		"an alias of a flag":    module(`flag_alias(name = "v", starlark_flag = "@rules_tf_mirror//tf:version")`),
		"an unknown tag":        tags("tf.later()"),
		"an unknown attribute":  downloads("later = 1"),
		"a wrong type":          downloads(`use_tofu = "yes"`),
		"a wrong value":         downloads(`installation = "other"`),
		"no mandatory value":    tags("tf.module()"),
		"a list that changes":   tags("a = []\ntf.download(exclude_versions = a)\na.append('acme/widget:1.0.0')"),
		"another repository":    downloads(`mirror_json = "@a//:a.json"`),
		"a label in tf.local":   tags(`tf.local(terraform = "//:terraform")`),
		"another helper": module(`use_extension("@rules_tf_mirror//tf:extensions.bzl", "tfmirror").local(` +
			`binary = "//:BUILD.bazel", platform = "` + evaluationtest.Platform + `")`),
		"an unlocked provider":   replaces("providers.json", "1.0.0", "1.1.0"),
		"an unlocked tool":       downloads(`other_versions = ["1.6.6"]`),
		"an unlocked module":     tags(`tf.module(source = "acme/net/aws")`),
		"another platform":       replaces("tf.MODULE.bazel", evaluationtest.Platform, "plan9_386"),
		"a dependency's package": all(locksGadget, module(`bazel_dep(name = "dep")`)),
		"a conflict":             appends("providers.json", "\n<<<<<<< a\n=======\n>>>>>>> b"),
		"no lock file":           removes("MODULE.bazel.lock"),
		"a cut-off lock file":    replaces("MODULE.bazel.lock", "\n}", ""),
		"a fact that would change": func(b *bed) {
			b.Write("providers.json", `["acme/widget:~> 1.0", {"locked": "resolve/`+evaluationtest.Widget+`/~> 1.0", "version": "1.0.0"}]`)
		},
		"a deleted lock file": func(b *bed) {
			id, _ := lockfile.ParseID(evaluationtest.Extension)
			b.Must(os.Remove(b.Path("MODULE.bazel.lock")))
			lockfile.NoteIfMissing(b.Context(), b.Path("MODULE.bazel.lock"), id, b.TempDir()+"/modextwd/extension")
			b.SaveFacts() // as Bazel does
		},
		"an undeclared version": rc("build " + ourFlag + "version=1.6.6"),
		"a config in use":       rc("common --config a\nbuild:a --config=b\nbuild:b " + ourFlag + "version=1.5.7"),
		"a config and a wrapper": all(rc("build:b "+ourFlag+"fast_plans=false"),
			appends("tools/bazel", `exec "$BAZEL_REAL" --config=$A "$@"`)),
		"a wrapper's vendor directory": all(rc("common:b --vendor_dir=a"), appends("tools/bazel", `exec "$REAL" $OPTIONS`)),
		"a conditional import": all(appends("a.rc", "build "+ourFlag+"version=1.5.7"),
			rc("try-import-if-bazel-version >=9 %workspace%/a.rc")),
		"a flag in a relative import":  all(appends("a.rc", "build "+ourFlag+"version=1.5.7"), rc("import a.rc")),
		"an import from here":          rc("try-import options.go"),
		"a script's config":            all(scripts(`--config "ci"`), rc("build:ci --nofetch")),
		"an injected module":           rc("common --inject_module rules_tf_mirror=/a"),
		"an injected module's package": all(locksGadget, rc("common --inject_module=a=/a")),
		"an overridden hub":            all(tags(`use_repo(tf, a = "tf_toolchains")`), rc("common --override_repository=a=/a")),
		"an overridden package":        rc("common --override_repository=@@rules_tf_mirror++tf_repositories+a=/a"),
		"a computed override":          scripts("--override_module=$A=/a"),
		"a wrapper elsewhere":          all(appends(".bazeliskrc", "BAZELISK_WRAPPER_DIRECTORY=a"), appends("a/bazel", "exec bazel --nofetch")),
		"a vendor directory":           rc("common --vendor_dir=vendor"),
		"an overridden module":         rc("common --override_module=rules_tf_mirror=/a"),
		"a script's computed rc file":  scripts(`--bazelrc="%s/$SITE.rc"`),
		"a flag in a script's rc file": all(scripts("--bazelrc=%s/a.rc"), appends("a.rc", "build "+ourFlag+"version=1.5.7")),
		"a flag that a script skips":   all(scripts("--noworkspace_rc"), rc("build "+ourFlag+"version=1.5.7")),
	} {
		t.Run(name, func(t *testing.T) {
			b := newBed(t)
			edit(b)
			if s, err := Settings(b.request()); err == nil {
				t.Errorf("got %q and %v, want to give up", summary(s), err)
			} else {
				t.Log(err)
			}
		})
	}
}

// Jobs prune their caches by age, as Bazel touches what it uses.
func TestLockedArchivesAreTouched(t *testing.T) {
	b := newBed(t)
	b.warnAtEachEvaluation()
	const helper = otherSigner + "000000000000000000000000"
	cached := store.ArchivePath(b.Cache, strings.ToLower(helper))
	b.Write(cached, "")
	b.Append("MODULE.bazel", fmt.Sprintf(`use_extension("@rules_tf_mirror//tf:extensions.bzl", "tfmirror").cached(sha256 = {%q: %q})`,
		evaluationtest.Platform, strings.ToLower(helper)))
	isUsed := map[string]bool{
		cached: true, b.LockTool("terraform", "1.9.5"): true, b.LockProvider(evaluationtest.Widget, "1.0.0"): true,
		b.LockProvider(gadget, "2.0.0"): false,
	}
	archive := fsutil.Load(b.Path(evaluationtest.Archive))
	rules := store.ArchivePath(b.Cache, fmt.Sprintf("%x", sha256.Sum256([]byte(archive))))
	b.Write(rules, archive)
	isUsed[rules] = true
	wantTouch := func(when string, isDue bool) {
		old := time.Unix(1, 0)
		for file := range isUsed {
			b.Must(os.Chtimes(file, old, old))
		}
		b.settings()
		for file, isUsed := range isUsed {
			if info, err := os.Stat(file); err != nil || info.ModTime().After(old) != (isUsed && isDue) {
				t.Errorf("%s: %s: want touched: %t (%v)", when, file, isUsed && isDue, err)
			}
		}
	}
	wantTouch("at first", true)

	b.settle()
	synctest.Test(t, func(*testing.T) {
		wantTouch("on another day", true)
		wantTouch("on the same day", false)
		time.Sleep(24 * time.Hour)
		wantTouch("on the next day", true)
	})
}

func TestHelperOfOtherSourcesDoesNotEvaluate(t *testing.T) {
	b := newBed(t)
	for _, b.Sources = range []string{"", strings.Repeat("0", 64)} {
		if _, err := Settings(b.request()); !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("with the digest %q: %v", b.Sources, err)
		}
	}
}

// warnAtEachEvaluation makes a warning show that the extension has run.
func (b *bed) warnAtEachEvaluation() {
	b.Download(`signers = {"acme/unused": ["` + otherSigner + `"], "acme/widget": ["` + evaluationtest.Signer + `"]}`)
}

func (b *bed) isRemembered() bool {
	b.warnings = nil
	b.settings()
	return len(b.warnings) == 0
}

func (b *bed) settle() {
	for deadline := time.Now().Add(time.Minute); !b.isRemembered(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			b.Fatal("the result is never remembered")
		}
	}
}

func TestResultIsRememberedUntilAFileChanges(t *testing.T) {
	b := newBed(t)
	b.warnAtEachEvaluation()
	for _, name := range []string{"MODULE.bazel", "MODULE.bazel.lock", "providers.json", ".bazelrc", "tools/bazel"} {
		b.settle()
		if b.Append(name, ""); b.isRemembered() {
			t.Errorf("%s has changed, and the result is remembered", name)
		}
	}

	b.settle()
	file := b.Path("tf.MODULE.bazel")
	before, err := os.Stat(file)
	b.Must(err)
	b.Must(os.WriteFile(file, []byte(strings.Replace(fsutil.Load(file), evaluationtest.Signer, otherSigner, 1)), 0o644))
	b.Must(os.Chtimes(file, before.ModTime(), before.ModTime()))
	if got := summary(b.settings()); got != "1.9.5 distrusted=true" {
		t.Errorf("after an edit with the same size and time: %q", got)
	}
}

func TestOnlyAVendorDirectoryKeepsBazelsRepositories(t *testing.T) {
	b := newBed(t)
	if b.Append(".bazelrc", "common --override_module=a=/a"); !slices.Contains(Caches(b.request()), b.Cache) {
		t.Errorf("got %q, want %s among them", Caches(b.request()), b.Cache)
	}
	if b.Append(".bazelrc", "common --vendor_dir=vendor"); Caches(b.request()) != nil {
		t.Errorf("got %q, want none", Caches(b.request()))
	}
}

func commits(b *bed) {
	commit := exec.Command("sh", "-c",
		"git init -q && git add -A && git -c user.name=a -c user.email=a@example.com commit -qm a --allow-empty")
	commit.Dir = b.Dir
	b.Must(commit.Run())
}

// forgets deletes the facts whose keys contain a text.
func forgets(text string) func(*bed) {
	return func(b *bed) {
		maps.DeleteFunc(b.Facts, func(key string, _ any) bool { return strings.Contains(key, text) })
		b.SaveFacts()
	}
}

func TestWhichRunsOfTheLockTargetNeedNoBazel(t *testing.T) {
	const every, noBase, noCheck = "view preview check base", "view preview check", "view preview"
	runs := map[string]LockRun{
		"view": {IsView: true}, "preview": {}, "check": {IsCheck: true}, "base": {IsCheck: true, Base: "refs/tags/base"},
	}
	hasDep := appends("MODULE.bazel", `bazel_dep(name = "dep")`)
	upgrades := all(func(b *bed) { b.LockProvider(evaluationtest.Widget, "1.1.0") }, forgets("/1.0.0"),
		replaces("providers.json", "1.0.0", "1.1.0"))
	selects := func(b *bed) {
		b.Facts["resolve/"+evaluationtest.Widget+"/~> 1.0"] = map[string]string{"version": "1.0.0"}
		b.SaveFacts()
	}
	wraps := func(b *bed) { b.Write("tools/bazel", "") }
	enables := func(b *bed) { b.Must(os.Chmod(b.Path("tools/bazel"), 0o755)) }
	links := func(b *bed) {
		b.Write("tools/a.sh", "")
		b.Must(os.Symlink("a.sh", b.Path("tools/bazel")))
	}
	for name, c := range map[string]struct {
		before, after func(*bed)
		want          string
	}{
		"other files differ":       {all(), appends("providers.json", ""), every},
		"CRLF":                     {all(), replaces("MODULE.bazel", "\n", "\r\n"), every},
		"an upgrade":               {all(), all(upgrades, commits), every},
		"an uncommitted upgrade":   {all(), upgrades, every},
		"an upgrade beside a dep":  {hasDep, all(upgrades, commits), every},
		"a dep's deleted package":  {all(hasDep, locksGadget), all(forgets(gadget), commits), noBase},
		"a dep's deleted choice":   {all(hasDep, selects), all(forgets("resolve/"), commits), noBase},
		"facts that a build added": {replaces("providers.json", "]", `, "acme/gadget:2.0.0"]`), locksGadget, noCheck},
		"MODULE.bazel":             {all(), appends("MODULE.bazel", ""), noBase},
		"an include":               {all(), appends("tf.MODULE.bazel", ""), noBase},
		"the BUILD file":           {all(), appends("BUILD.bazel", ""), noBase},
		"the choice of Bazel":      {all(), appends(".bazelversion", "7.0.0"), noBase},
		"an rc file":               {all(), appends(".bazelrc", "common --later"), noBase},
		"the same wrapper":         {all(links, enables), all(), every},
		"an empty wrapper":         {all(), all(wraps, enables), noBase},
		"a wrapper's mode":         {wraps, all(enables, commits), noBase},
		"a linked wrapper's mode":  {links, all(enables, commits), noBase},
		"a local module":           {appends("MODULE.bazel", `local_path_override(module_name = "a", path = "a")`), all(), "view"},
		"an overridden module":     {appends(".bazelrc", "common --override_module=a=/a"), all(), "view"},
		"an attribute":             {replaces("BUILD.bazel", "(name", "(lock_files = True, name"), all(), ""},
		"a macro of the team":      {replaces("BUILD.bazel", "@rules_tf_mirror//tf:", "//:"), all(), ""},
		"another name":             {replaces("BUILD.bazel", `"providers_lock"`, `"other"`), all(), ""},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBed(t)
			all(c.before, commits)(b)
			b.Must(exec.Command("git", "-C", b.Dir, "tag", "base").Run())
			c.after(b)
			for kind, run := range runs {
				run.Target = "//:providers_lock"
				command, err := ForLockTarget(t.Context(), b.request(), run)
				if slices.Contains(command.Args, b.Path("providers.json")) != strings.Contains(c.want, kind) {
					t.Errorf("%s: got %q and %v", kind, command.Args, err)
				}
			}
		})
	}
}
