package check

import (
	"testing"

	"rules_tf_mirror/tools/internal/support/process"
)

func TestCloudRole(t *testing.T) {
	machine := map[string]string{
		"AWS_EC2_METADATA_DISABLED": "false", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": "/role", "AWS_WEB_IDENTITY_TOKEN_FILE": "/token",
		"GCE_METADATA_HOST": "", "ARM_MSI_ENDPOINT": "", "MSI_ENDPOINT": "/msi", "IDENTITY_ENDPOINT": "/identity", "AWS_REGION": "eu-west-1",
	}
	for name, value := range machine {
		t.Setenv(name, value)
	}
	isolated := map[string]string{
		"AWS_EC2_METADATA_DISABLED": "true", "GCE_METADATA_HOST": nowhere, "ARM_MSI_ENDPOINT": "http://" + nowhere,
		"MSI_ENDPOINT": "http://" + nowhere, "AWS_REGION": "eu-west-1",
	}
	declared := map[string]string{"AWS_EC2_METADATA_DISABLED": "false", "IDENTITY_ENDPOINT": "/identity"}
	plain := process.Env((&session{}).environment())
	tagged := process.Env((&session{RequiresNetwork: true}).environment())
	own := process.Env((&session{Env: []string{"AWS_EC2_METADATA_DISABLED", "IDENTITY_ENDPOINT"}}).environment())
	for name, value := range machine {
		if got := plain.Get(name); got != isolated[name] {
			t.Errorf("a test has %s=%s", name, got)
		}
		if got := tagged.Get(name); got != value {
			t.Errorf("a test with a network has %s=%s", name, got)
		}
		if want, isDeclared := declared[name]; isDeclared && own.Get(name) != want {
			t.Errorf("a test that sets %s has %s", name, own.Get(name))
		}
	}
}
