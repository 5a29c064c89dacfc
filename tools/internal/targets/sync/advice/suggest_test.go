package advice

import (
	"path"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/environment"
)

// module reads files as "PATH NAME=VALUE…; …". The value of key is the state.
func module(m Module, files string) (_ Module, paths []string) {
	for text := range strings.SplitSeq(strings.TrimSuffix(files, "; "), ";") {
		words := strings.Fields(text)
		f := File{Path: path.Join(m.Dir, strings.ReplaceAll(words[0], "␣", " ")), Values: map[string]string{}}
		for _, word := range words[1:] {
			name, value, _ := strings.Cut(word, "=")
			f.Values[name] = value
		}
		f.State = f.Values["key"]
		if environment.IsBackendFile(f.Path) {
			m.BackendFiles = append(m.BackendFiles, f)
		} else {
			m.VarFiles = append(m.VarFiles, f)
		}
		paths = append(paths, f.Path)
	}
	return m, paths
}

func listerOf(paths []string) environment.Lister {
	return func(dir string) (files, dirs []string) {
		for _, name := range paths {
			if path.Dir(name) == dir {
				files = append(files, path.Base(name))
			}
			for parent := path.Dir(name); parent != "."; parent = path.Dir(parent) {
				if path.Dir(parent) == dir && !slices.Contains(dirs, path.Base(parent)) {
					dirs = append(dirs, path.Base(parent))
				}
			}
		}
		return files, dirs
	}
}

func TestSuggest(t *testing.T) {
	const (
		values   = "dev.tfvars size=1; prod.tfvars size=2; "
		backends = "dev.s3.tfbackend key=a; prod.s3.tfbackend key=b; "
		both     = "var_files={env}.tfvars backend_files={env}.s3.tfbackend"
	)
	needs := func(name string) Module { return Module{Variables: []string{name}, Required: []string{name}} }
	for name, c := range map[string]struct {
		module Module
		files  string
		sample string
		want   string // empty for no directive
	}{
		"both kinds":          {module: needs("size"), files: values + backends, want: both},
		"backend files alone": {files: "backend-prod.conf key=a; backend-preprod.conf key=b", want: "backend_files=backend-{env}.conf"},
		"directories": {
			files: "e/qa/a.tfvars; e/live/a.tfvars; e/qa/backend.hcl key=a; e/live/backend.hcl key=b",
			want:  "var_files=e/{env}/a.tfvars backend_files=e/{env}/backend.hcl",
		},
		"one name begins with another": {
			files: "app-prod.tfvars; app-prod-eu.tfvars; prod.tfbackend key=a; prod-eu.tfbackend key=b",
			want:  "var_files=app-{env}.tfvars backend_files={env}.tfbackend",
		},
		"a space":  {files: "my␣env/a.tfbackend key=a; my␣env/b.tfbackend key=b", want: `backend_files="my env/{env}.tfbackend"`},
		"a sample": {files: values + backends, sample: "example.tfvars", want: "envs=dev,prod " + both},
		"a preset variable": {
			module: Module{Variables: []string{"stage"}, Preset: []string{"stage"}}, files: values + backends, want: both,
		},

		"one backend file":       {files: "dev.s3.tfbackend key=a"},
		"one for all":            {files: values + "remote.tfbackend key=a"},
		"values alone":           {files: values},
		"two parts differ":       {files: "dev.12.s3.tfbackend key=a; prod.34.s3.tfbackend key=b"},
		"two extensions":         {files: "backend.hcl key=a; backend.conf key=b"},
		"a common file":          {files: values + backends + "common.tfvars size=3"},
		"a common backend file":  {files: backends + "common.s3.tfbackend bucket=a"},
		"other names":            {files: backends + "development.tfvars; production.tfvars"},
		"one key":                {files: "dev.tfbackend key=a; prod.tfbackend key=a"},
		"workspaces":             {module: Module{HasWorkspaces: true}, files: values + backends},
		"a workspace prefix":     {files: "dev.tfbackend key=a workspace_key_prefix=p; prod.tfbackend key=b"},
		"a required variable":    {module: needs("zone"), files: values + backends},
		"one file lacks a value": {module: needs("size"), files: "dev.tfvars size=1; prod.tfvars; " + backends},
		"a default stage":        {module: Module{Variables: []string{"stage"}}, files: values + backends},
	} {
		for _, dir := range []string{".", "live/db"} {
			c.module.Dir = dir
			m, paths := module(c.module, c.files)
			if c.sample != "" {
				paths = append(paths, path.Join(dir, c.sample))
			}
			if got := Suggest([]Module{m}, listerOf(paths))[dir]; got != c.want {
				t.Errorf("%s, in %s:\ngot  %s\nwant %s", name, dir, got, c.want)
			}
		}
	}
}

func TestModulesWithOneState(t *testing.T) {
	const files = "dev.tfbackend key=a; prod.tfbackend key=b"
	a, ofA := module(Module{Dir: "a"}, files)
	b, ofB := module(Module{Dir: "b"}, files)
	if directives := Suggest([]Module{a, b}, listerOf(append(ofA, ofB...))); len(directives) > 0 {
		t.Errorf("got %q", directives)
	}
}

func TestPlace(t *testing.T) {
	list := func(texts []string) string { return strings.Join(texts, ",") }
	for _, c := range []struct{ dirs, others, want, absent string }{
		{"live/a live/b", "other", "live/BUILD.bazel", "other"},
		{"live/a live/b", "live/c", "each", "inherit"},
		{"live/a", "live/a/inner", "live/a/inner", "each"},
	} {
		got := place(strings.Fields(c.dirs), strings.Fields(c.dirs+" "+c.others), list)
		if !strings.Contains(got, c.want) || strings.Contains(got, c.absent) {
			t.Errorf("%s beside %s: %s", c.dirs, c.others, got)
		}
	}
}
