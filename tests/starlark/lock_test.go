package starlark_test

import (
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"go.starlark.net/starlark"

	"rules_tf_mirror/tests/starlark/fakebazel"
)

const (
	helperRunfile   = "rules_tf_mirror++tfmirror+tfmirror_host/tfmirror"
	manifestRunfile = "rules_tf_mirror++tf_repositories+tf_toolchains/manifest.json"
)

// analyze analyzes a target of lock.bzl in the package live. It returns the arguments, the name of the executable,
// and the runfiles.
func analyze(
	t *testing.T,
	rule, helper string,
	attrs fakebazel.Struct,
) (args l, executable string, runfiles []string, err error) {
	t.Helper()
	i := fakebazel.NewInterpreter(moduleRoot)
	globals, err := i.Load("//tf/private/rules:lock.bzl")
	if err != nil {
		t.Fatal(err)
	}
	file := func(shortPath string) fakebazel.Struct {
		return fakebazel.Struct{
			"short_path": shortPath, "extension": strings.TrimPrefix(path.Ext(shortPath), "."), "basename": path.Base(shortPath),
			"owner": fakebazel.Struct{"package": path.Dir(shortPath)},
		}
	}
	toolchains := new(starlark.Dict)
	_ = toolchains.SetKey( // cannot fail: it is neither frozen nor iterated
		fakebazel.Label("@@rules_tf_mirror+//tf:helper_toolchain_type"),
		fakebazel.ToStarlark(fakebazel.Struct{"tfmirror": file("../" + helper)}),
	)
	written := map[string]string{}
	all := fakebazel.Struct{
		"lock_files":   false,
		"mirror_json":  "",
		"requirements": l{},
		"repair":       "repair me",
	}
	maps.Copy(all, attrs)
	ctx := fakebazel.Struct{
		"actions": fakebazel.Struct{
			"declare_file": method("declare_file", func(args l, _ m) any { return file("live/" + args[0].(string)) }),
			"symlink": method("symlink", func(_ l, kwargs m) any {
				if kwargs["is_executable"] == true && kwargs["target_file"].(fakebazel.Struct)["short_path"] == "../"+helper {
					executable = kwargs["output"].(fakebazel.Struct)["basename"].(string)
				}
				return nil
			}),
			"write": method("write", func(args l, _ m) any {
				written[args[0].(fakebazel.Struct)["basename"].(string)] = args[1].(string)
				return nil
			}),
		},
		"attr":           all,
		"label":          fakebazel.Struct{"name": rule, "package": "live"},
		"workspace_name": "_main",
		"file": fakebazel.Struct{
			"_helper":     file("../" + helper),
			"_manifest":   file("../" + manifestRunfile),
			"_modules":    file("../hub/modules.json"),
			"mirror_json": file("live/providers.json"),
		},
		"toolchains": toolchains,
		"files":      fakebazel.Struct{"srcs": l{file("live/main.tf")}, "versions": l{file("live/locked.tfversions")}},
		"runfiles": method("runfiles", func(args l, _ m) any {
			for _, f := range args[0].(l) {
				runfiles = append(runfiles, f.(fakebazel.Struct)["short_path"].(string))
			}
			return fakebazel.Struct{"merge": method("merge", func(l, m) any { return nil })}
		}),
	}
	_, err = i.Call(globals[rule].(*fakebazel.Definition).Args["implementation"], ctx)
	var params struct{ Args l }
	_ = json.Unmarshal([]byte(written[executable+".params.json"]), &params)
	return params.Args, executable, runfiles, err
}

func TestProvidersLock(t *testing.T) {
	t.Parallel()
	manifest, lock := m{"runfile": manifestRunfile}, m{"workspace": "MODULE.bazel.lock"}
	plain := l{
		"lock",
		"--manifest",
		manifest,
		"--lockfile",
		lock,
		"--extension",
		extensionID,
		"--target",
		"//live:providers_lock",
	}
	args, executable, runfiles, err := analyze(t, "providers_lock", helperRunfile, nil)
	if err != nil {
		t.Fatal(err)
	}
	same(t, "arguments", plain, args)
	same(t, "executable", "providers_lock", executable)
	// No package is among them, so the target runs whatever packages are refused.
	same(
		t,
		"runfiles",
		[]string{"live/providers_lock", "live/providers_lock.params.json", "../" + manifestRunfile},
		runfiles,
	)

	args, executable, _, err = analyze(t, "providers_lock", helperRunfile+".exe", fakebazel.Struct{
		"lock_files":   true,
		"mirror_json":  "x/providers.json",
		"requirements": l{".", "a b", "a b/main.tf", "main.tf.json"},
	})
	if err != nil {
		t.Fatal(err)
	}
	same(t, "executable on Windows", "providers_lock.exe", executable)
	same(t, "arguments", append(
		plain,
		"--gather",
		m{"workspace": "live/x/providers.json"},
		"--requirement",
		m{"workspace": "live"},
		"--requirement",
		m{"workspace": "live/a b"},
		"--requirement",
		m{"workspace": "live/a b/main.tf"},
		"--requirement",
		m{"workspace": "live/main.tf.json"},
		"--dependency-lock",
		m{"workspace": "live/.terraform.lock.hcl"},
		"--dependency-lock",
		m{"workspace": "live/a b/.terraform.lock.hcl"},
	), args)

	// Nothing is gathered without a file for it.
	args, _, _, err = analyze(t, "providers_lock", helperRunfile, fakebazel.Struct{
		"lock_files": true, "requirements": l{"prod"},
	})
	if err != nil {
		t.Fatal(err)
	}
	same(t, "arguments", append(plain, "--dependency-lock", m{"workspace": "live/prod/.terraform.lock.hcl"}), args)

	// A pattern alone is no mistake: it stays behind when MODULE.bazel gets a hand-written mirror.
	args, _, _, err = analyze(t, "providers_lock", helperRunfile, fakebazel.Struct{"requirements": l{"...", "prod/..."}})
	if err != nil {
		t.Fatal(err)
	}
	same(t, "arguments", plain, args)
	_, _, _, err = analyze(t, "requirements_test", helperRunfile, fakebazel.Struct{"requirements": l{"prod/..."}, "srcs": l{}})
	fails(t, err, `the pattern "prod/..."`)

	for want, attrs := range map[string]fakebazel.Struct{
		`requirements = ["live/prod"],`:  {"lock_files": true},
		"mirror_json needs root modules": {"mirror_json": "providers.json"},
		"lock_files = True,":             {"requirements": l{"prod"}},
		`"../x" must be a path below`:    {"lock_files": true, "requirements": l{"../x"}},
		`"/x" must be a path below`:      {"lock_files": true, "requirements": l{"/x"}},
		`"//a:b" must be a path below`:   {"lock_files": true, "requirements": l{"//a:b"}},
		`"a\b" must be a path below`:     {"lock_files": true, "requirements": l{`a\b`}},
	} {
		_, _, _, err := analyze(t, "providers_lock", helperRunfile, attrs)
		fails(t, err, want)
	}
}

func TestRequirementsTest(t *testing.T) {
	t.Parallel()
	args, _, runfiles, err := analyze(
		t,
		"requirements_test",
		helperRunfile,
		fakebazel.Struct{"requirements": l{".", "prod"}, "srcs": l{}},
	)
	if err != nil {
		t.Fatal(err)
	}
	same(t, "arguments", l{
		"gather",
		"--check",
		"--repair",
		"repair me",
		"--manifest",
		m{"runfile": manifestRunfile},
		"--modules",
		m{"runfile": "hub/modules.json"},
		"--input-name", "live/providers.json", "--input", m{"runfile": "_main/live/providers.json"},
		"--input-name", "live/main.tf", "--input", m{"runfile": "_main/live/main.tf"},
		"--input-name", "live/locked.tfversions", "--input", m{"runfile": "_main/live/locked.tfversions"},
		"--out", "live/providers.json", "live", "live/prod",
	}, args)
	if !slices.Contains(runfiles, "live/providers.json") || !slices.Contains(runfiles, "live/main.tf") {
		t.Errorf("runfiles %v, want the file and the sources", runfiles)
	}
}

// What users load must be there.
func TestDefs(t *testing.T) {
	t.Parallel()
	globals, err := fakebazel.NewInterpreter(moduleRoot).Load("//tf:defs.bzl")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"TfMirrorInfo", "TfPackageInfo", "tf_providers_lock", "tf_requirements_test"} {
		if globals[name] == nil {
			t.Errorf("%s is missing", name)
		}
	}
}
