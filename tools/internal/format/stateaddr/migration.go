package stateaddr

import (
	"cmp"
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Reference returns the address as the -from flag of a root's init takes it, such as "s3:acme-state/app".
func (a Address) Reference() string { return a.Backend + ":" + a.Location }

// SharesServer reports whether the settings that reach one address also reach another.
func (a Address) SharesServer(b Address) bool {
	return a.service() == b.service() && a.Server == b.Server && a.Tenant == b.Tenant
}

// locationForms undo the locators. A group is named after the setting that it has, or is the workspace. The first match counts.
var locationForms = map[string][]*lazyregexp.Regexp{
	tfcli.Local:  forms(`(?P<workspace_dir>.+\.d)/(?P<workspace>[^/]+)/terraform\.tfstate`, `(?P<path>.+)`),
	tfcli.Cloud:  forms(`(?P<organization>[^/]+)/(?P<name>[^/]+)`),
	tfcli.Remote: forms(`(?P<organization>[^/]+)/(?P<name>[^/]+)`),
	"azurerm":    forms(`(?P<storage_account_name>[^/]+)/(?P<container_name>[^/]+)/(?P<key>.+?)(?:env:(?P<workspace>[^/]+))?`),
	"consul":     forms(`(?P<path>.+?)(?:-env:(?P<workspace>[^/]+))?`),
	"gcs":        forms(`(?P<bucket>[^/]+)/(?:(?P<prefix>.+)/)?(?P<workspace>[^/]+)\.tfstate`),
	"http":       forms(`(?P<address>https?://.+)`),
	postgres: forms(`[^/]+/(?P<schema_name>.+)\.states/(?P<workspace>[^/]+)`,
		`[^/]+/(?P<schema_name>.+)\.(?P<table_name>[^./]+)/(?P<workspace>[^/]+)`),
	"s3": forms(`(?P<bucket>[^/]+)/(?P<workspace_key_prefix>env:)/(?P<workspace>[^/]+)/(?P<key>.+)`, `(?P<bucket>[^/]+)/(?P<key>.+)`),
}

func forms(patterns ...string) (compiled []*lazyregexp.Regexp) {
	return xslices.Map(patterns, func(pattern string) *lazyregexp.Regexp { return lazyregexp.New("^" + pattern + "$") })
}

// Reach returns a backend and a workspace that have the state of a Reference. The backend has only the settings that locate the
// state on its server.
func Reach(reference, checkout string) (b tfcli.Backend, workspace string, err error) {
	kind, location, _ := strings.Cut(reference, ":")
	settings := parseLocation(kind, location)
	if settings == nil {
		return b, "", fmt.Errorf("invalid state address: expected a backend's type and the location that plan prints, such as %s",
			"s3:BUCKET/KEY or local:stacks/db/prod.tfstate")
	}
	workspace = cmp.Or(settings.Text("workspace"), tfcli.DefaultWorkspace)
	delete(settings, "workspace")
	b = tfcli.Backend{Type: kind, Config: settings}
	switch {
	case b.IsHosted(): // the remote backend reaches the workspaces of a cloud block too
		workspaces := map[string]any{"name": settings["name"]}
		b = tfcli.Backend{Type: tfcli.Remote, Config: tfcli.Settings{"organization": settings["organization"], "workspaces": workspaces}}
	case kind == tfcli.Local:
		for name := range settings {
			settings[name] = fsutil.Absolute(checkout, settings.Text(name))
		}
	}
	return b, workspace, nil
}

// parseLocation returns the groups of the first form that matches, or nil.
func parseLocation(kind, location string) tfcli.Settings {
	for _, form := range locationForms[kind] {
		match := form.FindStringSubmatch(location)
		if match == nil {
			continue
		}
		settings := tfcli.Settings{}
		for i, name := range form.SubexpNames()[1:] {
			settings[name] = match[i+1]
		}
		return settings
	}
	return nil
}
