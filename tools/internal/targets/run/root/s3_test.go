package root

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/tfcli"
)

// Nested settings of the backend attribute reach terraform: as -backend-config with an empty block, and otherwise in an override.
func TestNestedBackendAttribute(t *testing.T) {
	testtools.SkipBefore(t, testtools.Terraform(t), "1.7", "nested settings of the s3 backend")
	const role = "arn:aws:iam::123456789012:role/deploy"
	for name, block := range map[string]string{"in place": backendBlock("s3", ""), "staged": ""} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			var isAssumed atomic.Bool
			server := httptest.NewServer(emptyBucket(role, &isAssumed))
			defer server.Close()
			for _, variable := range (&testtools.S3{URL: server.URL}).Environ() {
				key, value, _ := strings.Cut(variable, "=")
				t.Setenv(key, value)
			}
			p.write("live/backend.tf", block)
			p.Backend = encode(tfcli.Settings{"s3": tfcli.Settings{
				"bucket": testtools.S3Bucket, "key": "live", "region": "us-east-1", "use_path_style": true,
				"assume_role": tfcli.Settings{"role_arn": role}, "endpoints": tfcli.Settings{"s3": server.URL, "sts": server.URL},
				"skip_credentials_validation": true, "skip_metadata_api_check": true, "skip_requesting_account_id": true,
			}})
			p.want(0, "1 to add", "plan")
			if !isAssumed.Load() {
				t.Error("the role was not assumed")
			}
		})
	}
}

// emptyBucket mocks S3 and STS, and records whether a role is requested.
func emptyBucket(role string, isAssumed *atomic.Bool) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.FormValue("RoleArn") == role:
			isAssumed.Store(true)
			fmt.Fprintf(w, "<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>%s</AccessKeyId>"+
				"<SecretAccessKey>%s</SecretAccessKey><SessionToken>made-up</SessionToken><Expiration>2099-01-01T00:00:00Z</Expiration>"+
				"</Credentials></AssumeRoleResult></AssumeRoleResponse>", testtools.S3Key, testtools.S3Secret)
		case r.FormValue("list-type") != "":
			fmt.Fprint(w, "<ListBucketResult></ListBucketResult>")
		default:
			http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
		}
	}
}
