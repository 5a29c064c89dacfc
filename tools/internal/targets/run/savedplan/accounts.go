package savedplan

import (
	"strings"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// accountVariables select the account, region or cluster of common providers. A plan file does not record them.
var accountVariables = strings.Fields(`
	ALICLOUD_PROFILE ALICLOUD_REGION ARM_CLIENT_ID ARM_ENVIRONMENT ARM_SUBSCRIPTION_ID ARM_TENANT_ID
	AWS_ACCESS_KEY_ID AWS_CONFIG_FILE AWS_DEFAULT_PROFILE AWS_DEFAULT_REGION AWS_PROFILE AWS_REGION AWS_ROLE_ARN AWS_SHARED_CREDENTIALS_FILE
	AWS_VAULT AZURE_CONFIG_DIR CLOUDFLARE_ACCOUNT_ID CLOUDSDK_ACTIVE_CONFIG_NAME CLOUDSDK_CORE_PROJECT DATABRICKS_CONFIG_PROFILE
	GCLOUD_PROJECT GITHUB_OWNER GOOGLE_APPLICATION_CREDENTIALS GOOGLE_CLOUD_PROJECT GOOGLE_IMPERSONATE_SERVICE_ACCOUNT GOOGLE_PROJECT
	GOOGLE_REGION KUBECONFIG KUBE_CONFIG_PATH KUBE_CTX OCI_CONFIG_FILE_PROFILE OS_CLOUD VAULT_ADDR VAULT_NAMESPACE`)

// Accounts has a digest of each of those variables that is set.
type Accounts map[string]string

// AccountsOf returns the accounts that an environment selects.
func AccountsOf(environ process.Env) Accounts {
	accounts := Accounts{}
	for _, name := range accountVariables {
		if value := environ.Get(name); value != "" {
			accounts[name] = digest.Of(name, value)
		}
	}
	return accounts
}

// ChangedAccounts names the variables that select another account now. They make no plan stale: CI often plans with one
// role and applies with another.
func (r Description) ChangedAccounts(now Accounts) string {
	if r.IsOld() {
		return ""
	}
	names := xslices.Filter(accountVariables, func(name string) bool { return r.Accounts[name] != now[name] })
	return strings.Join(names, ", ")
}
