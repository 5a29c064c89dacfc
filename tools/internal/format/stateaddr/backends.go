package stateaddr

import (
	"cmp"
	"net/url"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
)

// locators return Address.Server and Address.Location, by the backend's type. kubernetes is missing because a kubeconfig
// file selects its cluster.
var locators = map[string]func(source) (server, location string){
	tfcli.Local:  locateLocal,
	tfcli.Cloud:  locateCloud,
	tfcli.Remote: locateRemote,
	"azurerm":    locateAzure,
	"consul":     locateConsul,
	"gcs":        locateGCS,
	"http":       locateHTTP,
	"pg":         locatePostgres,
	"s3":         locateS3,
}

// source has what a backend reads.
type source struct {
	settings tfcli.Settings
	Context
}

// get returns a setting, such as "key" or "endpoints.s3", or else the first of some environment variables.
func (s source) get(name string, variables ...string) string {
	settings := s.settings
	if block, member, isNested := strings.Cut(name, "."); isNested {
		settings = settings.Object(block)
		name = member
	}
	value := settings.Text(name)
	for _, variable := range variables {
		value = cmp.Or(value, s.Environ.Get(variable))
	}
	return value
}

// withWorkspace returns a name as the backends extend it for a workspace other than the default one.
func (s source) withWorkspace(name, separator string) string {
	if name == "" || s.Workspace == tfcli.DefaultWorkspace {
		return name
	}
	return name + separator + s.Workspace
}

// join returns a location. It is empty if a part is.
func join(parts ...string) string {
	if slices.Contains(parts, "") {
		return ""
	}
	return strings.Join(parts, "/")
}

// hostOf returns the host and the path of an endpoint, with or without a scheme, and never its user information.
func hostOf(endpoint string) string {
	if !strings.Contains(endpoint, "://") {
		endpoint = "https://" + endpoint
	}
	u, err := url.Parse(endpoint)
	if err != nil {
		return ""
	}
	return strings.ToLower(strings.TrimSuffix(u.Host, ":443")) + strings.TrimRight(u.Path, "/")
}

func locateLocal(s source) (server, location string) {
	file := tfcli.Backend{Type: tfcli.Local, Config: s.settings}.In(s.Dir).StateFile(s.Workspace)
	file = fsutil.RealPath(file)
	if checkout := fsutil.RealPath(s.Checkout); fsutil.IsWithin(checkout, file) {
		return "", fsutil.Relative(checkout, file)
	}
	return "", file
}

func locateS3(s source) (server, location string) {
	endpoint := cmp.Or(s.get("endpoints.s3"), s.get("endpoint", "AWS_ENDPOINT_URL_S3", "AWS_S3_ENDPOINT", "AWS_ENDPOINT_URL"))
	server = hostOf(endpoint)
	for _, partition := range []string{"cn", "us-gov"} { // each has its own bucket names
		if strings.HasPrefix(s.get("region", "AWS_REGION", "AWS_DEFAULT_REGION"), partition+"-") {
			server = cmp.Or(server, "aws-"+partition)
		}
	}
	key := s.get("key")
	if key != "" && s.Workspace != tfcli.DefaultWorkspace {
		key = path.Join(cmp.Or(s.get("workspace_key_prefix"), "env:"), s.Workspace, key)
	}
	return server, join(s.get("bucket"), key)
}

func locateGCS(s source) (server, location string) {
	endpoint := s.get("storage_custom_endpoint", "GOOGLE_BACKEND_STORAGE_CUSTOM_ENDPOINT", "GOOGLE_STORAGE_CUSTOM_ENDPOINT")
	return hostOf(endpoint), join(s.get("bucket"), path.Join(strings.Trim(s.get("prefix"), "/"), s.Workspace+".tfstate"))
}

func locateAzure(s source) (server, location string) {
	if cloud := s.get("environment", "ARM_ENVIRONMENT"); cloud != "public" {
		server = cloud
	}
	return server, join(s.get("storage_account_name"), s.get("container_name"), s.withWorkspace(s.get("key"), "env:"))
}

func locateConsul(s source) (server, location string) {
	server = hostOf(s.get("address", "CONSUL_HTTP_ADDR"))
	if datacenter := s.get("datacenter"); datacenter != "" {
		server += "/" + datacenter
	}
	return server, s.withWorkspace(s.get("path"), "-env:")
}

func locateHTTP(s source) (server, location string) {
	u, err := url.Parse(s.get("address", "TF_HTTP_ADDRESS"))
	if err != nil {
		return "", ""
	}
	shown, hasSecretPart := printable.URL(u)
	if hasSecretPart { // which may also select the state
		return "", ""
	}
	return "", shown
}

// locatePostgres understands connection strings that are URLs, and libpq's variables.
func locatePostgres(s source) (server, location string) {
	u, err := url.Parse(cmp.Or(s.get("conn_str", "PG_CONN_STR"), "postgres://"))
	if err != nil || !strings.HasPrefix(u.Scheme, "postgres") {
		return "", ""
	}
	query := u.Query()
	host := cmp.Or(query.Get("host"), u.Hostname(), s.Environ.Get("PGHOST"), "localhost")
	port := cmp.Or(query.Get("port"), u.Port(), s.Environ.Get("PGPORT"), "5432")
	database := cmp.Or(query.Get("dbname"), strings.TrimPrefix(u.Path, "/"), s.Environ.Get("PGDATABASE"))
	schema := cmp.Or(s.get("schema_name", "PG_SCHEMA_NAME"), "terraform_remote_state")
	table := cmp.Or(s.get("table_name", "PG_TABLE_NAME"), "states")
	return host + ":" + port, join(database, schema+"."+table, s.Workspace)
}

// hosted locates a workspace of HCP Terraform, whose names have no case.
func hosted(host, organization, name string) (server, location string) {
	return hostOf(cmp.Or(host, "app.terraform.io")), strings.ToLower(join(organization, name))
}

func locateCloud(s source) (server, location string) {
	name := s.get("workspaces.name")
	if s.Workspace != tfcli.DefaultWorkspace { // the service has no default workspace
		name = cmp.Or(name, s.Workspace)
	}
	return hosted(s.get("hostname", "TF_CLOUD_HOSTNAME"), s.get("organization", "TF_CLOUD_ORGANIZATION"), name)
}

func locateRemote(s source) (server, location string) {
	name := s.get("workspaces.name")
	if prefix := s.get("workspaces.prefix"); prefix != "" && s.Workspace != tfcli.DefaultWorkspace {
		name = prefix + strings.TrimPrefix(s.Workspace, prefix)
	}
	return hosted(s.get("hostname"), s.get("organization"), name)
}
