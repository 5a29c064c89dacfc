package stateaddr

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
)

// parse reads "TYPE WORKSPACE SETTINGS [VARIABLE…]", where the settings are JSON without spaces.
func parse(t *testing.T, checkout, text string) Address {
	fields := strings.Fields(text)
	b := tfcli.Backend{Type: fields[0]}
	if err := json.Unmarshal([]byte(fields[2]), &b.Config); err != nil {
		t.Fatal(err)
	}
	return Of(b, Context{Workspace: fields[1], Environ: fields[3:], Dir: filepath.Join(checkout, "live"), Checkout: checkout})
}

func TestOf(t *testing.T) {
	for _, c := range []struct{ backend, server, location string }{
		{`local default {}`, "", "live/terraform.tfstate"},
		{`local default {"path":"../a.tfstate"}`, "", "a.tfstate"},
		{`local prod {"path":"a.tfstate"}`, "", "live/terraform.tfstate.d/prod/terraform.tfstate"},
		{`s3 default {"bucket":"b","key":"k","secret_key":"hush"}`, "", "b/k"},
		{`s3 prod {"bucket":"b","key":"k","region":"cn-north-1"}`, "aws-cn", "b/env:/prod/k"},
		{`s3 prod {"bucket":"b","key":"k","workspace_key_prefix":"w","endpoints":{"s3":"http://u:hush@S3.test/"}}`, "s3.test", "b/w/prod/k"},
		{`s3 default {"bucket":"b","key":"k"} AWS_ENDPOINT_URL=https://a.test AWS_ENDPOINT_URL_S3=https://b.test`, "b.test", "b/k"},
		{`s3 default {"bucket":"b"}`, "", ""},
		{`gcs prod {"bucket":"b","prefix":"/p/"}`, "", "b/p/prod.tfstate"},
		{`azurerm prod {"storage_account_name":"a","container_name":"c","key":"k"} ARM_ENVIRONMENT=china`, "china", "a/c/kenv:prod"},
		{`consul prod {"path":"p"} CONSUL_HTTP_ADDR=c.test:8500`, "c.test:8500", "p-env:prod"},
		{`http default {} TF_HTTP_ADDRESS=https://u:hush@h.test/s`, "", "https://h.test/s"},
		{`http default {"address":"https://h.test/s?token=hush"}`, "", ""},
		{`pg prod {"conn_str":"postgres://u:hush@db.test/d?password=hush"}`, "db.test:5432", "d/terraform_remote_state.states/prod"},
		{`pg default {"conn_str":"password=hush"} PGDATABASE=d`, "", ""},
		{`cloud prod {"workspaces":{"tags":["a"]}} TF_CLOUD_ORGANIZATION=o`, "app.terraform.io", "o/prod"},
		{`cloud default {"organization":"o","workspaces":{"tags":["a"]}}`, "", ""},
		{`remote prod {"organization":"o","hostname":"t.test","workspaces":[{"prefix":"app-"}]}`, "t.test", "o/app-prod"},
		{`kubernetes default {"secret_suffix":"s"}`, "", ""},
	} {
		if got := parse(t, t.TempDir(), c.backend); got.Server != c.server || got.Location != c.location {
			t.Errorf("%s: got %q on %q", c.backend, got.Location, got.Server)
		}
	}
}

func TestComparison(t *testing.T) {
	const unknown = `kubernetes default {}`
	for _, c := range []struct {
		a, b          string
		same, differs bool
	}{
		{`s3 default {"bucket":"b","key":"k","profile":"a"}`, `s3 default {"bucket":"b","key":"k","profile":"b"}`, true, false},
		{`s3 default {"bucket":"b","key":"env:/prod/k"}`, `s3 prod {"bucket":"b","key":"k"}`, true, false},
		{`s3 dev {"bucket":"b","key":"k"}`, `s3 prod {"bucket":"b","key":"k"}`, false, true},
		{`s3 default {"bucket":"b","key":"k"}`, `s3 default {"bucket":"b","key":"k","endpoint":"s3.test"}`, false, true},
		{`cloud A {"organization":"o"}`, `remote default {"organization":"o","workspaces":{"name":"a"}}`, true, false},
		{`local default {"path":"./a"}`, `local default {"path":"../live/a"}`, true, false},
		{unknown, unknown, false, false},
		{unknown, `kubernetes prod {}`, false, true},
		{unknown, `local default {}`, false, true},
	} {
		checkout := t.TempDir()
		a := parse(t, checkout, c.a)
		b := parse(t, checkout, c.b)
		if a.Same(b) != c.same || a.Differs(b) != c.differs {
			t.Errorf("%s and %s: same %t, differs %t", a, b, a.Same(b), a.Differs(b))
		}
		if a.Differs(Address{}) {
			t.Errorf("%s differs from no address", a)
		}
	}
}
