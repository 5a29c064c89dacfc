package check

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/process"
)

// nowhere is an address that refuses every connection, since nothing can listen on port 0.
const nowhere = "127.0.0.1:0"

// metadataOff keeps the clouds' SDKs from the metadata service of the machine. Google's and Azure's have no switch, only an address.
var metadataOff = []string{
	"ALIBABA_CLOUD_ECS_METADATA_DISABLED=true",
	"AWS_EC2_METADATA_DISABLED=true",
	"GCE_METADATA_HOST=" + nowhere,
	"GCE_METADATA_IP=" + nowhere,         // Python
	"GCE_METADATA_ROOT=" + nowhere,       // gcloud
	"ARM_MSI_ENDPOINT=http://" + nowhere, // azurerm and azuread
	"MSI_ENDPOINT=http://" + nowhere,     // azidentity, which azapi uses
	"AZURE_POD_IDENTITY_AUTHORITY_HOST=http://" + nowhere,
}

// roleVariables are the prefixes of the variables by which a container, a pod or a CI job gets its role.
var roleVariables = []string{
	"ACTIONS_ID_TOKEN_REQUEST_", "ARM_OIDC_", "ARM_USE_AKS_WORKLOAD_IDENTITY=", "AWS_CONTAINER_", "AWS_ROLE_ARN=",
	"AWS_WEB_IDENTITY_TOKEN_FILE=", "AZURE_FEDERATED_TOKEN_FILE=", "IDENTITY_ENDPOINT=", "IDENTITY_HEADER=", "IMDS_ENDPOINT=",
	"MSI_SECRET=", "SYSTEM_OIDCREQUESTURI=",
}

// withoutCloudRole is for a test that should have no network. Bazel silently gives it one where the system forbids its sandbox, and a
// forgotten mock would then create real resources. The variables in own are those that the test's attributes set, and stay.
func withoutCloudRole(environ process.Env, own []string) process.Env {
	var kept process.Env
	for _, name := range own {
		kept = append(kept, environ.Only(name+"=")...)
	}
	environ = environ.Without(roleVariables...)
	for _, variable := range slices.Concat(metadataOff, kept) {
		name, value, _ := strings.Cut(variable, "=")
		environ = environ.With(name, value)
	}
	return environ
}
