package advice

import (
	"path"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/environment"
)

// file reads "PATH NAME=VALUE…". A path that begins with "~" is shared. The value of key is the state.
func file(text string) File {
	words := strings.Fields(text)
	f := File{Values: map[string]string{}}
	f.Path, f.IsShared = strings.CutPrefix(strings.ReplaceAll(words[0], "␣", " "), "~")
	for _, word := range words[1:] {
		name, value, _ := strings.Cut(word, "=")
		f.Values[name] = value
	}
	f.State = f.Values["key"]
	return f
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
		values   = "db/dev.tfvars size=1; db/prod.tfvars size=2; "
		backends = "db/dev.s3.tfbackend key=a; db/prod.s3.tfbackend key=b; "
		both     = "var_files={env}.tfvars backend_files={env}.s3.tfbackend"
		listed   = "envs=dev,prod " + both
	)
	partial := Module{IsPartial: true}
	for name, c := range map[string]struct {
		module        Module
		files, script string
		samples       []string
		want          string
	}{
		"proven": {module: partial, files: values + backends, want: both},
		"an account in the name": {
			module: partial, files: "db/dev.12.s3.tfbackend key=a; db/prod.34.s3.tfbackend key=b", want: "backend_files={env}.*.s3.tfbackend",
		},
		"one backend file":     {module: partial, files: "db/dev.s3.tfbackend key=a", want: "backend_files={env}.s3.tfbackend"},
		"one file of any name": {module: partial, files: "db/remote.tfbackend key=a", want: "envs=<NAMES> backend_files=<FILE>"},
		"one for all":          {module: partial, files: values + "db/remote.tfbackend key=a", want: "var_files={env}.tfvars backend_files=<FILE>"},
		"the name twice": {
			module: partial,
			files:  "db/qa/qa.tfvars size=1; db/live/live.tfvars size=2; db/qa/backend-qa.conf key=a; db/live/backend-live.conf key=b",
			want:   "var_files={env}/{env}.tfvars backend_files={env}/backend-{env}.conf",
		},
		"one name begins with another": {
			module: partial, files: "db/app-prod.tfvars; db/app-prod-eu.tfvars; db/prod.tfbackend key=a; db/prod-eu.tfbackend key=b",
			want: "var_files=app-{env}.tfvars backend_files={env}.tfbackend",
		},
		"a space": {
			module: partial, files: "db/my␣env/a.tfbackend key=a; db/my␣env/b.tfbackend key=b", want: `backend_files="my env/{env}.tfbackend"`,
		},
		"backend settings in a variable file": {
			module: partial, files: "db/dev/remote.tfvars key=a; db/prod/remote.tfvars key=b", want: "backend_files={env}/remote.tfvars",
		},
		"a sample": {module: partial, files: values + backends, samples: []string{"db/example.tfvars"}, want: listed},
		"terraform.workspace": {
			module: Module{IsPartial: true, UsesWorkspace: true}, files: values + backends, want: both + " workspace=<WORKSPACE>",
		},
		"nothing but that":    {module: Module{UsesWorkspace: true}, want: "envs=<NAMES> workspace=<WORKSPACE>"},
		"nothing but a block": {module: partial, want: "envs=<NAMES> " + settingBlank},
		"tags":                {module: Module{IsTagged: true}, files: values, want: "var_files={env}.tfvars workspace=<WORKSPACE>"},
		"values alone":        {files: values, want: "var_files={env}.tfvars <STATE>"},
		"one variable file":   {files: "db/dns.tfvars size=1", want: "envs=<NAMES> var_files=<FILE> <STATE>"},
		"parts of one":        {files: "db/dns.tfvars zone=1; db/net.tfvars size=1", want: "envs=<NAMES> var_files=<FILE> <STATE>"},
		"a common file": {
			module: partial, files: values + backends + "db/common.tfvars size=3", want: "envs=dev,prod var_files=<FILE> " + both,
		},
		"a common backend": {
			module: partial, files: values + backends + "db/common.s3.tfbackend bucket=a",
			want: "envs=dev,prod var_files={env}.tfvars backend_files=<FILE> backend_files={env}.s3.tfbackend",
		},
		"other names": {
			module: partial, files: backends + "db/development.tfvars; db/production.tfvars",
			want: "backend_files={env}.s3.tfbackend var_files=<FILE>",
		},
		"an unknown order": {
			module: partial, files: values + backends + "db/dev.eu.tfvars size=3; db/prod.eu.tfvars size=4",
			want: "backend_files={env}.s3.tfbackend var_files=<FILE>",
		},
		"files without a key": {
			module: partial, files: values + "db/dev.s3.tfbackend; db/prod.s3.tfbackend", want: both + " " + settingBlank,
		},
		"one key": {
			module: partial, files: values + "db/dev.s3.tfbackend key=a; db/prod.s3.tfbackend key=a", want: both + " <STATE>",
		},
		"shared files alone": {
			module: partial, files: "~v/dev/dev.tfvars size=1; ~v/qa/qa.tfvars size=2",
			want: "var_files=../v/{env}/{env}.tfvars envs=<NAMES> " + settingBlank,
		},
		"a shared file that may be passed": {
			module: partial, files: values + backends + "~v/dev.tfvars zone=1", want: "var_files=<FILE> " + both,
		},
		"a shared file of another module": {module: partial, files: values + backends + "~v/dev.tfvars other=1", want: both},
		"shared files that it needs": {
			module: Module{IsPartial: true, Required: []string{"zone"}}, files: backends + "~v/dev.tfvars zone=1; ~v/prod.tfvars zone=2",
			want: "backend_files={env}.s3.tfbackend var_files=<FILE>",
		},
		"shared files and an export": {
			module: Module{IsPartial: true, Required: []string{"zone"}},
			files:  backends + "~v/net-dev.tfvars zone=1; ~v/net-prod.tfvars zone=2",
			script: "export TF_VAR_zone=3", want: "backend_files={env}.s3.tfbackend var_files=<FILE> tfvars=zone=<VALUE>",
		},
		"shared backend files": {
			module: partial, files: values + "~v/net-dev.tfbackend key=a; ~v/net-prod.tfbackend key=b",
			want: "var_files={env}.tfvars backend_files=<FILE>",
		},
		"a required variable": {
			module: Module{IsPartial: true, Required: []string{"zone"}}, files: values + backends, want: both + " tfvars=zone=<VALUE>",
		},
		"a default stage": {
			module: Module{IsPartial: true, Variables: []string{"stage"}}, files: values + backends, want: both + " tfvars=stage=<VALUE>",
		},

		"a script that agrees": {
			module: partial, files: values + backends, want: both,
			script: `TF_VAR_size=1 terraform plan -var-file="$PWD/${{ matrix.env }}.tfvars" -var other=1 -backend-config=access_key=$KEY`,
		},
		"a script's directory for each environment": {
			module: partial, files: backends + "db/dev/a.tfvars size=1; db/prod/a.tfvars size=2", script: "tofu plan -var-file=$E/a.tfvars",
			want: "var_files={env}/a.tfvars backend_files={env}.s3.tfbackend",
		},
		"a script's workspace": {
			module: partial, files: values + backends, script: "tofu workspace select $1", want: both + " workspace=<WORKSPACE>",
		},
		"a script's flag": {
			module: partial, files: values + backends, script: `terraform plan -var-file=$E.tfvars -var="size=$N"`,
			want: both + " tfvars=size=<VALUE>",
		},
		"a script's export": {module: partial, files: values + backends, script: "TF_VAR_zone: a", want: both + " tfvars=zone=<VALUE>"},
		"a script's file": {
			module: partial, files: values + backends, script: "terraform -var-file ci.json", want: "var_files=<FILE> " + both,
		},
		"a script's key": {
			module: partial, files: values + backends, script: `terraform init -backend-config="key=$K"`, want: both + " backend_config=key=<VALUE>",
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := c.module
			m.Dir = "db"
			m.Variables = append(m.Variables, "size", "zone")
			for text := range strings.SplitSeq(strings.TrimSuffix(c.files, "; "), ";") {
				if text != "" {
					m.Files = append(m.Files, file(text))
				}
			}
			if s, ok := ReadScript("deploy.sh", []byte(c.script)); ok {
				m.Scripts = []Script{s}
			}
			s := Suggest([]Module{m}, listerOf(append(pathsOf(m.Files), c.samples...)))[0]
			if s.Directive != c.want {
				t.Errorf("got  %s\nwant %s", s.Directive, c.want)
			}
			if _, err := environment.Parse(".", s.Directive); (err == nil) != (len(s.Questions) == 0) {
				t.Errorf("%d questions, and pasting it gives: %v", len(s.Questions), err)
			}
		})
	}
}

func TestModulesWithOneState(t *testing.T) {
	modules := []Module{{Dir: "a", Files: []File{file("a/dev.tfbackend key=k")}}, {Dir: "b", Files: []File{file("b/dev.tfbackend key=k")}}}
	for _, s := range Suggest(modules, listerOf([]string{"a/dev.tfbackend", "b/dev.tfbackend"})) {
		if len(s.Questions) == 0 {
			t.Errorf("%s: %s is complete", s.Dir, s.Directive)
		}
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
