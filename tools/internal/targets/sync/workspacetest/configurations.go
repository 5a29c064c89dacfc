package workspacetest

import (
	"fmt"
	"strings"
)

// Parts of BUILD files and configurations.
const (
	LoadRules = `load("@rules_tf_mirror//tf:defs.bzl", "tf_module", "tf_root_module")` + "\n"
	Directive = "# tf:environments "
	Inferring = "# gazelle:tf_infer_order\n"
	Partial   = "terraform {\n  backend \"s3\" {}\n}\n"
)

func StateAt(key string) string {
	return fmt.Sprintf("terraform {\n  backend \"gcs\" {\n    bucket = \"b\"\n    prefix = %q\n  }\n}\n", key)
}

// Reads returns a reference to StateAt. The key is an expression.
func Reads(name, key string, arguments ...string) string {
	return fmt.Sprintf("data \"terraform_remote_state\" %q {\n  backend = \"gcs\"\n  config = { bucket = \"b\", prefix = %s }\n%s\n}\n",
		name, key, strings.Join(arguments, "\n"))
}

// Two backends, and a directive that gives each root a key from its path.
const (
	InBucket = "terraform {\n  backend \"s3\" { bucket = \"b\" }\n}\n"
	OnDisk   = "terraform {\n  backend \"local\" {}\n}\n"
	ByPath   = "var_files={env}.tfvars backend_config=key={path}/{env}\n"
)

func Managing(name string) string {
	return fmt.Sprintf("variable \"name\" {}\nresource \"terraform_data\" %q {}\n", name)
}

const (
	ReadsWorkspace = `output "o" { value = terraform.workspace }`
	LocalState     = "terraform {\n  backend \"local\" {}\n}\n"
)
