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
