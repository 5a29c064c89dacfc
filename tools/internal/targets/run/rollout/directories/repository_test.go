package directories

import (
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/format/survey"
	"rules_tf_mirror/tools/internal/support/process"
)

func expectSame(t *testing.T, what string, got, want any) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s: -want +got:\n%s", what, diff)
	}
}

var example = newRepository(survey.Survey{Directories: []survey.Directory{
	{Name: "global/dns"},
	{Name: "global/mail", Upstream: []string{"global/dns"}, Reads: []string{"global/dns"}},
	{Name: "dev/net", IsInRoot: true, Upstream: []string{"global/dns"}, Reads: []string{"global/dns"}},
	{Name: "dev/db", IsInRoot: true, Upstream: []string{"dev/net"}, Reads: []string{"dev/net"}},
	{Name: "dev/after", IsInRoot: true, Upstream: []string{"dev/db"}}, // as by a dependencies block
	{Name: "dev/mailer", IsInRoot: true, Upstream: []string{"global/mail"}, Reads: []string{"global/mail"}},
	{Name: "dev/target", IsInRoot: true, Targets: []string{"//dev/target:tf"}, Upstream: []string{"dev/net"}, Reads: []string{"dev/net"}},
	{Name: "prod/net", IsInRoot: true, IsProduction: true},
	{
		Name: "prod/app", IsInRoot: true, IsProduction: true,
		Unordered: []string{"dev/db", "global/mail", "prod/net"}, Likely: []string{"dev/db", "global/mail", "prod/net"},
	},
}})

func TestSelection(t *testing.T) {
	upstream, _ := example.order()
	for name, c := range map[string]struct {
		pending, changedOutside []string
		want                    map[string][]string // the selected directories, each with those that it follows
	}{
		"nothing":             {want: map[string][]string{}},
		"deleted since":       {pending: []string{"dev/gone"}, want: map[string][]string{}},
		"pending and readers": {pending: []string{"dev/net"}, want: map[string][]string{"dev/net": {}, "dev/db": {"dev/net"}, "prod/app": {}}},
		"likely upstream":     {pending: []string{"prod/net"}, want: map[string][]string{"prod/net": {}, "prod/app": {"prod/net"}}},
		"state outside": {
			changedOutside: []string{"global/dns"}, want: map[string][]string{"dev/net": {}, "dev/db": {"dev/net"}, "prod/app": {}},
		},
	} {
		got := map[string][]string{}
		for _, root := range example.roots(example.reasons(c.pending, c.changedOutside), upstream) {
			got[root.Label] = root.After
		}
		expectSame(t, name, got, c.want)
	}
	expectSame(t, "outside", example.outside(), []string{"global/dns", "global/mail"})
	expectSame(t, "the record's roots", slices.Sorted(maps.Keys(example.snapshot().Addresses)),
		[]string{"dev/after", "dev/db", "dev/mailer", "dev/net", "prod/app", "prod/net"})
}

func TestSettings(t *testing.T) {
	checkout := t.TempDir()
	environ := process.Env{
		"TF_WORKSPACE=prod", "TF_VAR_token=secret", "TF_CLI_ARGS_init=-backend-config=password=secret -backend-config=prod.tfbackend",
		"TF_CLI_ARGS_plan=-var=token=secret -var-file='" + filepath.Join(checkout, "prod/values.tfvars") + "' -var-file='" +
			filepath.Join(t.TempDir(), "made.tfvars") + "'",
	}
	expectSame(t, "settings", Settings(checkout, environ),
		[]string{DefaultName, "TF_WORKSPACE=prod", "prod.tfbackend", "//prod/values.tfvars", "made.tfvars"})
}
