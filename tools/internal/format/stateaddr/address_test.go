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
		{`pg default {"conn_str":"password=hush"} PGDATABASE=d`, "localhost:5432", "d/terraform_remote_state.states/default"},
		{`pg default {"conn_str":"password='hush\u0020dbname=x'\u0020host=DB.test\u0020dbname\u0020=\u0020'd'"}`,
			"db.test:5432", "d/terraform_remote_state.states/default"},
		{`pg default {"conn_str":"postgres://app:hush@db.test"}`, "db.test:5432", "app/terraform_remote_state.states/default"},
		{`pg default {"conn_str":"postgres://db.test"} PGUSER=app`, "db.test:5432", "app/terraform_remote_state.states/default"},
		{`pg default {"conn_str":"postgres://db.test"}`, "", ""},
		{`pg default {"conn_str":"dbname=d\u0020service=prod"}`, "", ""},
		{`pg default {"conn_str":"hush"} PGDATABASE=d`, "", ""},
		{`s3 prod {"bucket":"b","key":"k","workspace_key_prefix":""}`, "", "b/prod/k"},
		{`s3 prod {"bucket":"b","key":"k","workspace_key_prefix":null}`, "", "b/env:/prod/k"},
		{`s3 default {"bucket":"b","key":"k"} AWS_REGION=eusc-de-east-1`, "aws-eusc", "b/k"},
		{`s3 default {"bucket":"b","key":"k","region":"us-isob-east-1"}`, "aws-iso-b", "b/k"},
		{`s3 default {"bucket":"b","key":"k","endpoint":"s3-fips.us-gov-west-1.amazonaws.com"}`, "aws-us-gov", "b/k"},
		{`s3 default {"bucket":"b","key":"k","endpoint":"https://s3.eu-west-1.amazonaws.com"}`, "", "b/k"},
		{`azurerm default {"storage_account_name":"a","container_name":"c","key":"k","metadata_host":"m.test"}`, "m.test", "a/c/k"},
		{`consul default {"path":"p","address":"c.test"} CONSUL_NAMESPACE=a`, "c.test/namespace=a", "p"},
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
		{`s3 prod {"bucket":"b","key":"k"}`, `s3 prod {"bucket":"b","key":"k","workspace_key_prefix":""}`, false, true},
		{`s3 default {"bucket":"b","key":"prod/k"}`, `s3 prod {"bucket":"b","key":"k","workspace_key_prefix":""}`, true, false},
		{`s3 default {"bucket":"b","key":"k"}`, `s3 default {"bucket":"b","key":"k","region":"us-iso-east-1"}`, false, true},
		{`pg default {"conn_str":"postgres://a@h"}`, `pg default {"conn_str":"postgres://b@h"}`, false, true},
		{`pg default {"conn_str":"postgres://a@h/d"}`, `pg default {"conn_str":"postgres://b@h/d"}`, true, false},
		{`pg default {"conn_str":"postgres://postgres.dev@h/d"}`, `pg default {"conn_str":"postgres://h/d"} PGUSER=postgres.prod`, false, true},
		{`pg default {"conn_str":"postgres://ci.plan@h/d"}`, `pg default {"conn_str":"postgres://ci.apply@h/d"}`, true, false},
		{`pg default {} PGDATABASE=d PGUSER=a@one.test`, `pg default {} PGDATABASE=d PGUSER=b@two.example`, true, false},
		{`pg default {} PGDATABASE=d PGUSER=admin@one`, `pg default {} PGDATABASE=d PGUSER=admin@two`, false, true},
		{`pg default {} PGDATABASE=d PGUSER=u.abcdefghijklmnopqrst`, `pg default {} PGDATABASE=d PGUSER=u.bcdefghijklmnopqrstu`, false, true},
		{`pg default {"conn_str":"postgres://u.a@x.psdb.cloud/d"}`, `pg default {"conn_str":"postgres://u.b@x.psdb.cloud/d"}`, false, true},
		{`pg default {"conn_str":"postgres://a.dev@h/d"}`, `pg default {"conn_str":"postgres://b.dev@h/d"}`, true, false},
		{`pg default {"conn_str":"postgres://jane.doe@h/d"}`, `pg default {"conn_str":"postgres://ci@h/d"}`, true, false},
		{`pg default {"conn_str":"postgres://h/d?options=endpoint%3Da"}`, `pg default {} PGHOST=h PGDATABASE=d PGOPTIONS=endpoint=b`,
			false, true},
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

// The JSON is what format generation 4 has stored for the backend.
func TestStoredAddresses(t *testing.T) {
	for backend, text := range map[string]string{
		`s3 prod {"bucket":"b","key":"k","workspace_key_prefix":""}`:        `{"backend":"s3","location":"b/env:/prod/k"}`,
		`s3 default {"bucket":"b","key":"k","region":"us-iso-east-1"}`:      `{"backend":"s3","location":"b/k"}`,
		`s3 default {"bucket":"b","key":"k","region":"cn-north-1"}`:         `{"backend":"s3","server":"aws-cn","location":"b/k"}`,
		`s3 default {"bucket":"b","key":"k","endpoint":"s3.amazonaws.com"}`: `{"backend":"s3","server":"s3.amazonaws.com","location":"b/k"}`,
		`consul default {"path":"p"} CONSUL_NAMESPACE=a`:                    `{"backend":"consul","location":"p"}`,
		`pg w {"conn_str":"postgres://u.a@H/d","schema_name":"s"}`:          `{"backend":"pg","server":"H:5432","location":"d/s.states/w"}`,
	} {
		var stored Address
		if err := json.Unmarshal([]byte(text), &stored); err != nil {
			t.Fatal(err)
		}
		now := parse(t, t.TempDir(), backend)
		if !stored.Same(now) || !now.Same(stored) {
			t.Errorf("%s is no longer %s", now, stored)
		}
		stored.Location += "2"
		if !stored.Differs(now) {
			t.Errorf("%s is taken for %s", now, stored)
		}
	}
}

func TestNoCredential(t *testing.T) {
	address := parse(t, t.TempDir(), `pg default {"conn_str":"postgres://hush.hush:hush@h/d?options=endpoint%3Dhush"}`)
	if text, _ := json.Marshal(address); address.Tenant == "" || strings.Contains(string(text)+address.String(), "hush") {
		t.Errorf("got %s", text)
	}
}

// The flag of a migration leads back to the state, whatever the settings of the new backend are.
func TestReach(t *testing.T) {
	inherited := tfcli.Settings{"key": "new", "prefix": "new", "workspace_key_prefix": "new", "conn_str": "postgres://h/d"}
	for _, backend := range []string{
		`local default {"path":"../a b.tfstate"}`, `local prod {}`, `s3 default {"bucket":"b","key":"a/k"}`,
		`s3 prod {"bucket":"b","key":"a/k"}`, `s3 prod {"bucket":"b","key":"k","workspace_key_prefix":""}`, `gcs prod {"bucket":"b"}`,
		`gcs default {"bucket":"b","prefix":"p/q"}`, `azurerm prod {"storage_account_name":"a","container_name":"c","key":"d/k"}`,
		`consul prod {"path":"p"}`, `http default {"address":"https://h.test/s"}`, `pg prod {"conn_str":"postgres://h/d"}`,
		`cloud prod {"organization":"o"}`,
	} {
		checkout := t.TempDir()
		old := parse(t, checkout, strings.ReplaceAll(backend, "a b", `a\u0020b`))
		b, workspace, err := Reach(old.Reference(), checkout)
		b.Config = inherited.With(b.Config)
		if got := Of(b, Context{Workspace: workspace, Dir: t.TempDir(), Checkout: checkout}); err != nil || !got.Same(old) {
			t.Errorf("%s leads to %s, %v", old.Reference(), got, err)
		}
	}
	for _, reference := range []string{"", "s3", "s3:", "s3:bucket", "gcs:b/name", "azurerm:a/c", "pg:d/s", "kubernetes:a/b"} {
		if _, _, err := Reach(reference, t.TempDir()); err == nil {
			t.Errorf("%q is accepted", reference)
		}
	}
}
