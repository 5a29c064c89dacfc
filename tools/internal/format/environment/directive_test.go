package environment

import (
	"strings"
	"testing"
)

func TestInvalidDirectives(t *testing.T) {
	for text, cause := range map[string]string{
		"workspace={env}":                               "envs=",
		"var_files=common.tfvars":                       "{env}",
		"envs=dev, prod":                                "envs",
		`envs=a workspace="b`:                           "quote",
		`envs=a workspace="<WORKSPACE>"`:                "<WORKSPACE>",
		`envs=a workspace="a {evn}"`:                    "{evn}",
		`envs=a tfvars=b={c="d"}`:                       "placeholder",
		`envs=a tfvars=b=["c"]`:                         "strings",
		"envs=a workspace=${env}":                       "${env}",
		`envs=a workspace="db-$TF_ENV"`:                 "$TF_ENV",
		"envs=<NAMES>":                                  "<NAMES>",
		"envs=a <STATE>":                                "<STATE>",
		"envs=a workspace={path[x]}":                    "{path[x]}",
		"envs=a/b":                                      "a/b",
		"envs=a workspace":                              "workspace",
		"envs=a workspace=a workspace=b":                "workspace",
		"envs=a workspace={environment}":                "{environment}",
		"envs=a tfvars=stage":                           "NAME=VALUE",
		"backend_files={env}.<account>.tfbackend":       "<account>",
		"backend_files=/etc/{env}.hcl":                  "/etc/",
		`backend_files=state\{env}.hcl`:                 "state",
		"var_files={env}.yaml":                          ".yaml",
		"var_files=common.tfvars,{env}.tfvars":          "common.tfvars,",
		"var_files=**/{env}.tfvars":                     "**",
		"var_files={env}.tfvars backend=s3 secret=hush": "backend",
	} {
		if _, err := Parse(".", text); err == nil || !strings.Contains(err.Error(), cause) || strings.Contains(err.Error(), "hush") {
			t.Errorf("%s: got %v, want an error with %q", text, err, cause)
		}
	}
}

func TestValues(t *testing.T) {
	const defect = "incomplete"
	for word, want := range map[string]string{
		`backend_config=key="West Europe/{env}"`:       "West Europe/dev",
		`backend_config="key=West Europe/{env}"`:       "West Europe/dev",
		`'backend_config=key=say "a"'`:                 `say "a"`,
		`backend_config=key="Ops <ops@example.com>"`:   "Ops <ops@example.com>",
		`backend_config=key='$'{env}-a$b`:              "$dev-a$b",
		`backend_config=key='[a]=[b]'`:                 "[a]=[b]",
		`backend_config=key='{"a": {}, "b": "{env}"}'`: `{"a": {}, "b": "dev"}`,
		`backend_config=key=""`:                        "",
		`backend_config=key=a\b`:                       `a\b`,
		"backend_config=key=" + Quote(`it's "a b"`):    `it's "a b"`,
		"backend_config=key={parent}-{dir}":            "eu-db",
		"backend_config=key={path[0]}/{path[2]}":       "shop/db",
		"backend_config=key={path}":                    "shop/eu/db",
		"backend_config=key={path[3]}":                 defect,
	} {
		d, err := Parse("live", "envs=dev "+word)
		if err != nil {
			t.Fatalf("%s: %v", word, err)
		}
		env := d.Expand("live/shop/eu/db", nil)[0]
		if env.Defect != "" {
			if want != defect {
				t.Errorf("%s: %s", word, env.Defect)
			}
			continue
		}
		if got := env.BackendConfig["key"]; got != want {
			t.Errorf("%s: got %q, want %q", word, got, want)
		}
	}
}
