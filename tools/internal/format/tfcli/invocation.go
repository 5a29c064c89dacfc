package tfcli

// InvocationVariable names a file in which the wrapper notes the Invocation of a plan or an apply. That tells tfdeploy where Terragrunt has
// started Terraform, and which flags and variables it has added.
const InvocationVariable = "TFMIRROR_INVOCATION"

// Invocation is how Terraform was started. It may have secrets.
type Invocation struct {
	Dir     string
	Args    []string
	Environ []string
}
