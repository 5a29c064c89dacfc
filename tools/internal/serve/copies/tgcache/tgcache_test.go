package tgcache_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

const (
	versionFile = "/.terragrunt-source-version"
	manifest    = "/net/.terragrunt-module-manifest"
	initMarker  = "/net/.terragrunt-init-required"
	replaced    = "/../.tfmirror-replaced"

	hookedUnit = `terraform {
  source = "` + gitSource + `"
  after_hook "add" {
    commands = ["init-from-module"]
    execute  = ["cp", "../hooked.tf", "."]
  }
}
`
)

func TestWhichUnitsAreFilled(t *testing.T) {
	const all = "app app/sub db other vpc"
	for _, c := range []struct{ dir, line, variable, want string }{
		{dir: "app", line: "plan", want: "app db vpc"},
		{dir: "app", line: "run --all -- plan", want: "app app/sub db vpc"},
		{dir: "app", line: "run --filter list --filter sub plan", want: "app app/sub db vpc"},
		{dir: "app", line: "run-all plan", want: "app app/sub db vpc"},
		{dir: "app", line: "plan", variable: "TG_ALL=1", want: "app app/sub db vpc"},
		{dir: "app", line: "plan --all=false", variable: "TG_ALL=1", want: "app db vpc"},
		{dir: "app", line: "run -- test -filter=a", want: "app db vpc"},
		{dir: ".", line: "plan", want: all},
		{dir: ".", line: "hcl validate --inputs", want: all},
		{dir: ".", line: "run --all plan --download-dir .terragrunt-cache", want: all},
		{dir: ".", line: "--working-dir other/ plan", want: "other"},
		{dir: ".", line: "plan --terragrunt-working-dir=other", variable: "TG_WORKING_DIR=app", want: "other"},
		{dir: ".", line: "run --all --queue-exclude-dir catalog plan", want: all},
		{dir: ".", line: "run --all --queue-include-units-reading catalog plan", want: all},
		{dir: ".", line: "run-all --terragrunt-exclude-dir catalog plan", want: all},
		{dir: "app", line: "stack run plan", want: "app app/sub db vpc"},
		{dir: "app", line: "stack output", want: "app app/sub db vpc"},
		{dir: "app", line: "workspace select stack", want: "app db vpc"},
		{dir: ".", line: "stack generate"},
		{dir: ".", line: "stack clean"},
		{dir: ".", line: "--version"},
		{dir: ".", line: "--log-level debug hcl fmt"},
		{dir: "app", line: "plan --source ../local"},
		{dir: "app", line: "plan --config other.hcl"},
		{dir: "app", line: "plan", variable: "TG_SOURCE_UPDATE=true"},
	} {
		b := newBed(t)
		b.lock(gitPackage, "", registry.Files{"net/main.tf": "1"})
		b.unit("app", gitSource, dependsOn("../db"))
		b.unit("db", gitSource, dependsOn("../vpc/terragrunt.hcl"))
		b.unit("vpc", gitSource, dependsOn("../db"))
		b.unit("app/sub", gitSource, dependsOn("../missing"))
		b.unit("other", gitSource)
		b.unit("unlocked", gitSource+".1")
		b.write("hooked/terragrunt.hcl", hookedUnit)
		b.write("invalid/terragrunt.hcl", "{")
		if command, usesSources := tgcache.ParseCommand(strings.Fields(c.line), b.path(c.dir), process.Env{c.variable}.Get); usesSources {
			b.must(b.cache().Fill(t.Context(), command))
		}
		var filled []string
		for _, top := range slices.Concat(b.glob("*"+copies), b.glob("*/*"+copies)) {
			filled = append(filled, fsutil.Relative(b.top, filepath.Join(top, "../../..")))
		}
		if slices.Sort(filled); strings.Join(filled, " ") != c.want {
			t.Errorf("%+v fills %q", c, filled)
		}
	}
}

func TestRefill(t *testing.T) {
	b := newBed(t)
	b.unit("app", gitSource, generates("backend.tf", "overwrite", "generated"), generates("versions.tf", "skip", "generated"))
	b.write("app/supplied.tf", "supplied")
	b.lock(gitPackage, "", registry.Files{
		"net/main.tf": "1", "net/gone.txt": "1", "net/edited.tf": "1", "net/terraform.tfstate": "1", "net/read.tfstate.tf": "1",
	})
	b.fill("app")
	top := b.copyOf("app")
	kept := registry.Files{
		"terraform.tfstate": "1", "terraform.tfstate.d/dev/terraform.tfstate": "state", "key.pem": "key", ".terraform.lock.hcl": "lock",
		".terraform/modules/m/main.tf": "module", "data/modules/m/main.tf": "module", "backend.tf": "generated", "supplied.tf": "supplied",
	}
	displaced := registry.Files{"edited.tf": "edit", "trial.tf": "trial", "trial.auto.tfvars": "trial", "versions.tf": "generated"}
	for _, files := range []registry.Files{kept, displaced} {
		for name, text := range files {
			b.write(top+"/net/"+name, text)
		}
	}
	b.write(top+manifest, "names")

	before := digest.StatDir(b.top)
	if b.fill("app"); digest.StatDir(b.top) != before || fsutil.Exists(top+initMarker) {
		t.Error("a current copy was written to, or a new one asks for a second init")
	}
	b.lock(gitPackage, "", registry.Files{
		"net/main.tf": "2", "net/terraform.tfstate": "2", "net/backend.tf": "2", "net/versions.tf": "2", "net/.terraform.lock.hcl": "2",
	})
	var parallel errgroup.Group
	for range 4 {
		parallel.Go(func() error { return b.cache().Fill(t.Context(), tgcache.Command{WorkingDir: b.top}) })
	}
	b.must(parallel.Wait())
	b.expect(top+"/net", kept)
	b.expect(top+"/net", registry.Files{"main.tf": "2", "versions.tf": "2", "gone.txt": "", "read.tfstate.tf": "", "trial.tf": ""})
	b.expect(top+replaced+"/net", displaced)
	if fsutil.Exists(top+manifest) || !fsutil.Exists(top+initMarker) {
		t.Error("want no manifest, and the marker for init")
	}

	b.unit("app", gitSource)
	b.fill("app")
	b.expect(top, registry.Files{"net/backend.tf": "2"})
}

// Between a plan and its apply, a refill would undo the zip file that the module has rewritten.
func TestSavedPlanInTheUnitCausesNoRefill(t *testing.T) {
	b := newBed(t)
	b.unit("app", gitSource)
	b.lock(gitPackage, "", registry.Files{"net/main.tf": "1", "net/code.zip": "1"})
	b.fill("app")
	top := b.copyOf("app")
	b.write(top+manifest, "names")
	b.write(top+versionFile, fsutil.Load(top+versionFile)) // an artifact has lost its times
	b.fill("app")
	b.write(top+"/net/code.zip", "rewritten")
	b.write("app/tfplan", "plan")
	b.fill("app")
	b.must(os.Remove(b.path("app/tfplan")))
	b.fill("app")
	if b.expect(top, registry.Files{"net/code.zip": "rewritten"}); fsutil.Exists(top + initMarker) {
		t.Error("the copy asks for init")
	}
}

func TestDamagedPackageChangesNothing(t *testing.T) {
	b := newBed(t)
	b.unit("app", gitSource)
	b.lock(gitPackage, "", registry.Files{"net/main.tf": "1"})
	b.fill("app")
	b.lock(gitPackage, "", registry.Files{"net/main.tf": "2"})
	b.write(b.mirror.Modules[0].Archive, string(registry.Files{"net/main.tf": "other"}.TarGz()))
	stops := func(err error) {
		t.Helper()
		if err == nil || errors.Is(err, tgcache.ErrNotLocked) {
			t.Errorf("got %v", err)
		}
	}
	stops(b.cache().Fill(t.Context(), tgcache.Command{WorkingDir: b.top}))
	stops(b.cache().Check(t.Context(), b.path("app"), b.copyOf("app"), tfcli.UsesConfiguration))
	b.mirror = stage.Mirror{RefusedModules: []stage.RefusedModule{{Source: gitSource, Reason: "checksum mismatch"}}}
	stops(b.cache().Check(t.Context(), b.path("app"), b.copyOf("app"), tfcli.UsesConfiguration))
	b.expect(b.copyOf("app"), registry.Files{"net/main.tf": "1"})
}

func TestCheck(t *testing.T) {
	source := func(text string) string { return "terraform {\n  source = " + text + "\n}\n" }
	local := registry.Files{versionFile: strings.Repeat("a", 64)}
	unknownPath := source(`"`+gitSource+`"`) + generates("${run_cmd()}", "overwrite", "")
	for name, c := range map[string]struct {
		unit         string
		isDownloaded bool
		files        registry.Files
		want         error
	}{
		"a hook's edit":      {files: registry.Files{"net/main.tf": "edit"}},
		"a local source":     {unit: source(`"../net"`), files: local},
		"an unknown path":    {unit: source(`get_env("S")`), files: local},
		"an unknown URL":     {unit: source(`get_env("S")`), want: tgcache.ErrNotLocked},
		"another ref":        {unit: source(`"` + gitSource + `.1"`), want: tgcache.ErrNotLocked},
		"--source":           {files: local, want: tgcache.ErrNotLocked},
		"an equal download":  {isDownloaded: true, files: registry.Files{"net/.terragrunt-null-vars.auto.tfvars.json": "{}"}},
		"a moved tag":        {isDownloaded: true, files: registry.Files{"net/main.tf": "moved"}, want: tgcache.ErrRefilled},
		"a leftover":         {isDownloaded: true, files: registry.Files{"net/old.tf": "old"}, want: tgcache.ErrRefilled},
		"a hook's own file":  {isDownloaded: true, unit: hookedUnit, files: registry.Files{"net/a.tf": "a"}, want: tgcache.ErrNotLocked},
		"an edited download": {isDownloaded: true, unit: hookedUnit, files: registry.Files{"net/main.tf": "2"}, want: tgcache.ErrNotLocked},
		"the files of variables blocks": {
			isDownloaded: true, unit: source(`"`+gitSource+`"`) + "variables { kind = \"tfvar\" }\nvariables { kind = \"json\" }\n",
			files: registry.Files{"net/terragrunt.auto.tfvars": "a = 1", "net/terragrunt.auto.tfvars.json": "{}"},
		},
		"such a file without its block": {
			isDownloaded: true, unit: source(`"`+gitSource+`"`) + "variables { kind = \"json\" }\n",
			files: registry.Files{"net/terragrunt.auto.tfvars": "a = 1"}, want: tgcache.ErrRefilled,
		},
		"an unknown own name": {
			isDownloaded: true, unit: strings.Replace(unknownPath, "${run_cmd()}", "label", 1),
			files: registry.Files{"net/a.tf": "# Generated by Terragrunt. Sig: nIlQXj57tbuaRZEa\n"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBed(t)
			b.unit("app", gitSource)
			b.lock(gitPackage, "", registry.Files{"net/main.tf": "1"})
			b.fill("app")
			top := b.copyOf("app")
			if c.unit != "" {
				b.write("app/terragrunt.hcl", c.unit)
			}
			if c.isDownloaded {
				b.write(top+versionFile, fsutil.Load(top+versionFile))
			}
			for file, text := range c.files {
				b.write(filepath.Join(top, file), text)
			}
			err := b.cache().Check(t.Context(), b.path("app"), top, tfcli.UsesConfiguration)
			if !errors.Is(err, c.want) {
				t.Fatalf("got %v, want %v", err, c.want)
			}
			if !errors.Is(err, tgcache.ErrRefilled) {
				b.expect(top, c.files)
				return
			}
			b.expect(top+replaced, c.files)
			b.expect(top, registry.Files{"net/main.tf": "1"})
			b.must(b.cache().Check(t.Context(), b.path("app"), top, tfcli.UsesConfiguration))
		})
	}
}

func TestOtherDefaultRegistryIsNotServed(t *testing.T) {
	t.Setenv("TG_TF_DEFAULT_REGISTRY_HOST", "registry.acme.test")
	b := newBed(t)
	b.unit("app", "tfr:///acme/net/aws?version=1.0.0")
	b.lock("registry.terraform.io/acme/net/aws", "1.0.0", registry.Files{"main.tf": "public"})
	if b.fill("app"); len(b.glob("app"+copies)) > 0 {
		t.Error("a private name got the public module")
	}
}

// try is what the shim does for a command line in a directory.
func (b *bed) try(cache tgcache.Cache, dir, line string) error {
	command, _ := tgcache.ParseCommand(strings.Fields(line), b.path(dir), process.Env{}.Get)
	return cache.Fill(b.Context(), command)
}

func TestWhichCommandsRefill(t *testing.T) {
	for _, c := range []struct {
		lines []string
		want  string
		err   error
	}{
		{lines: []string{"plan", "show", "state rm a.b", "apply -var a=b", "apply --tf-path tofu", "run -- apply -target a.b"}, want: "2"},
		{lines: []string{"state pull", "state list", "output -json", "show -json tfplan", "--non-interactive force-unlock 1"}, want: "1"},
		{lines: []string{"run --filter ./other apply tfplan"}, want: "1"},
		{
			lines: []string{"apply tfplan", "run --all -- apply tfplan", "run --all --out-dir plans apply"},
			want:  "1", err: tgcache.ErrPlanOutdated,
		},
	} {
		for _, line := range c.lines {
			t.Run(line, func(t *testing.T) {
				b := newBed(t)
				b.unit("app", gitSource)
				b.lock(gitPackage, "", registry.Files{"net/main.tf": "1"})
				b.must(b.try(b.cache(), "app", line)) // every command fills a missing copy
				b.lock(gitPackage, "", registry.Files{"net/main.tf": "2"})
				if err := b.try(b.cache(), "app", line); !errors.Is(err, c.err) {
					t.Errorf("got %v, want %v", err, c.err)
				}
				b.expect(b.copyOf("app"), registry.Files{"net/main.tf": c.want})

				b.unit("app", gitSource+".1") // Terragrunt would download that
				b.lock(gitPackage+".1", "", registry.Files{"net/main.tf": "3"})
				b.must(b.try(b.cache(), "app", "state pull"))
				b.expect(b.copyOf("app"), registry.Files{"net/main.tf": "3"})
			})
		}
	}
}

func TestWhatLockedRefusesBeforeTerragruntStarts(t *testing.T) {
	b := newBed(t)
	b.lock(gitPackage, "", registry.Files{"net/main.tf": "1"})
	b.unit("locked", gitSource)
	b.unit("local", "../net")
	b.unit("unlocked", gitSource+".1")
	b.unit("computed", `${get_env("SOURCE")}`)
	b.unit("dependent", gitSource, dependsOn("../unlocked"))
	cache := b.cache()
	cache.OnlyLocked = true
	for want, commands := range map[error][]string{
		nil: {"locked plan", "local plan", "unlocked state pull", "unlocked force-unlock 1", ". run --all plan"},
		tgcache.ErrNotLocked: {
			"unlocked init", "unlocked apply tfplan", "unlocked plan --source-update", "computed plan", "dependent plan",
			"locked plan --source " + gitSource + ".1",
		},
	} {
		for _, command := range commands {
			dir, line, _ := strings.Cut(command, " ")
			if err := b.try(cache, dir, line); !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v", command, err, want)
			}
		}
	}
}

// Without the present lock, or without its unit, a download cannot be compared with a locked source.
func TestDownloadThatCannotBeComparedIsNotLocked(t *testing.T) {
	b := newBed(t)
	b.lock(gitPackage, "", registry.Files{"net/main.tf": "1"})
	b.unit("app", gitSource)
	b.fill("app")
	top, stale := b.copyOf("app"), b.cache()
	stale.Stale = errors.New("stale")
	b.must(stale.Check(t.Context(), b.path("app"), top, tfcli.AppliesPlan))

	b.write(top+versionFile, fsutil.Load(top+versionFile)) // as a download does
	for name, err := range map[string]error{
		"a stale shell": stale.Check(t.Context(), b.path("app"), top, tfcli.AppliesPlan),
		"no unit":       b.cache().Check(t.Context(), "", top, tfcli.UsesConfiguration),
	} {
		if !errors.Is(err, tgcache.ErrNotLocked) {
			t.Errorf("%s: got %v, want %v", name, err, tgcache.ErrNotLocked)
		}
	}
}

func TestStaleShellDownloadsNothingForASavedPlan(t *testing.T) {
	b := newBed(t)
	b.lock(gitPackage, "", registry.Files{"net/main.tf": "1"})
	b.unit("app", gitSource)
	b.fill("app")
	cache := b.cache()
	cache.Stale = errors.New("stale")
	b.must(b.try(cache, "app", "apply tfplan"))

	b.unit("app", gitSource+".1")
	if err := b.try(cache, "app", "apply tfplan"); !errors.Is(err, cache.Stale) {
		t.Errorf("another ref: got %v", err)
	}
	b.must(b.try(cache, ".", "run --filter ./other apply tfplan"))

	b.unit("new", gitSource+".1")
	cache.OnlyLocked = true
	if err := b.try(cache, "new", "apply tfplan"); !errors.Is(err, cache.Stale) {
		t.Errorf("no copy: got %v", err)
	}
}

func TestDataFileThatIsNamedAfterAStateIsReplaced(t *testing.T) {
	b := newBed(t)
	b.unit("app", gitSource)
	state := func(serial string) string { return `{"serial": ` + serial + `, "lineage": "a"}` }
	for _, revision := range []string{"1", "2"} {
		b.lock(gitPackage, "", registry.Files{
			"net/main.tf": "", "net/s3.tfstate.policy.json": revision, "net/a.tfstate.json": state(revision), "net/a.tfstate.17.backup": revision,
		})
		b.fill("app")
	}
	b.expect(b.copyOf("app"), registry.Files{
		"net/s3.tfstate.policy.json": "2", "net/a.tfstate.json": state("1"), "net/a.tfstate.17.backup": "1",
	})
}

// The registry has named another directory of the same files, and an upgrade has accepted that.
func TestCopyFollowsTheLockedDirectory(t *testing.T) {
	b := newBed(t)
	b.unit("app", gitSource)
	locked := b.lock(gitPackage, "", registry.Files{"a/net/main.tf": "# a", "b/net/main.tf": "# b"})
	for _, dir := range []string{"a", "b"} {
		locked.Subdir = dir
		b.fill("app")
		b.expect(b.copyOf("app"), registry.Files{"net/main.tf": "# " + dir})
	}
}

func TestUnitGetsItsOwnCommitOfABranch(t *testing.T) {
	b := newBed(t)
	own, plain := strings.Repeat("a", 40), strings.Repeat("b", 40)
	b.lockCommit(gitPackage, plain, registry.Files{"net/main.tf": "# shared"})
	b.lockCommit(module.AtCommit(gitPackage, own), own, registry.Files{"net/main.tf": "# pinned"})
	recordstest.Write(t, b.path("live/dev"), recordstest.Module(gitPackage, own))
	recordstest.Write(t, b.path("live/prod"), recordstest.Module(gitPackage, plain))
	for dir, want := range map[string]string{"live/dev": "# pinned", "live/prod": "# shared"} {
		b.unit(dir, gitSource)
		b.fill(dir)
		b.expect(b.copyOf(dir), registry.Files{"net/main.tf": want})
	}
}

func TestExactVersionAttributeIsServedLikeTheArgument(t *testing.T) {
	copies := map[string]string{}
	for name, lines := range map[string]string{
		"argument":  `source = "tfr:///acme/net/aws?version=1.0.0"`,
		"attribute": `source = "tfr:///acme/net/aws"` + "\nversion = \"= 1.0\"",
		"range":     `source = "tfr:///acme/net/aws"` + "\nversion = \"~> 1.0\"",
	} {
		b := newBed(t)
		b.lock("registry.terraform.io/acme/net/aws", "1.0.0", registry.Files{"main.tf": ""})
		b.write("app/terragrunt.hcl", "terraform {\n"+lines+"\n}\n")
		b.fill("app")
		for _, file := range b.glob("app/.terragrunt-cache/*/*" + versionFile) {
			copies[name] = filepath.Base(filepath.Dir(file)) + " " + fsutil.Load(file)
		}
	}
	if copies["argument"] == "" || copies["attribute"] != copies["argument"] || copies["range"] != "" {
		t.Errorf("got the copies %q", copies)
	}
}

// Terragrunt hashes the release as the registry lists it, however the unit spells it.
func TestVersionAttributeRunsTheLockInEitherSpelling(t *testing.T) {
	for _, attribute := range []string{"1.0.0", "v1.0.0", "= 1.0", "= v1.0.0"} {
		for _, listed := range []string{"1.0.0", "v1.0.0"} {
			t.Run(attribute+" for "+listed, func(t *testing.T) {
				b := newBed(t)
				b.lock("registry.terraform.io/acme/net/aws", "1.0.0", registry.Files{"main.tf": "# locked"})
				b.write("app/terragrunt.hcl", "terraform {\nsource = \"tfr:///acme/net/aws\"\nversion = \""+attribute+"\"\n}\n")
				b.fill("app")
				top, hash := b.copyOf("app"), locate.Hash("version="+listed)
				check := func() error { return b.cache().Check(t.Context(), b.path("app"), top, tfcli.UsesConfiguration) }

				b.write(top+versionFile, hash) // a download
				b.write(top+"/main.tf", "# replaced")
				if err := check(); !errors.Is(err, tgcache.ErrRefilled) {
					t.Errorf("got %v, want %v", err, tgcache.ErrRefilled)
				}
				b.fill("app")
				b.expect(top, registry.Files{"main.tf": "# locked", versionFile: hash})
				b.must(check())

				b.write(top+versionFile, locate.Hash("version=v1.0.1"))
				if err := check(); !errors.Is(err, tgcache.ErrNotLocked) {
					t.Errorf("another release: got %v, want %v", err, tgcache.ErrNotLocked)
				}
			})
		}
	}
}
