package stateaddr

import (
	"cmp"
	"net/url"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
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
	postgres:     locatePostgres,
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

// awsPartitions has the partitions besides the commercial one, by the prefixes of their regions. Each has its own bucket names.
var awsPartitions = map[string]string{
	"cn-": "aws-cn", "us-gov-": "aws-us-gov", "us-iso-": "aws-iso", "us-isob-": "aws-iso-b", "eu-isoe-": "aws-iso-e",
	"us-isof-": "aws-iso-f", "eusc-": "aws-eusc",
}

// awsEndpoint matches the regional, FIPS, dual-stack and VPC endpoints of S3, which all reach the buckets of their partition.
var awsEndpoint = lazyregexp.New(`^(?:bucket\.vpce-[\w-]+\.)?s3(?:-fips)?(?:\.dualstack)?(?:[.-]([a-z]+(?:-[a-z]+)+-\d+))?` +
	`(?:\.vpce)?\.(?:amazonaws\.(?:com|com\.cn|eu)|c2s\.ic\.gov|sc2s\.sgov\.gov|cloud\.adc-e\.uk|csp\.hci\.ic\.gov)$`)

func partitionOf(region string) string {
	for prefix, partition := range awsPartitions {
		if strings.HasPrefix(region, prefix) {
			return partition
		}
	}
	return ""
}

func (s source) s3Endpoint() string {
	return hostOf(cmp.Or(s.get("endpoints.s3"), s.get("endpoint", "AWS_ENDPOINT_URL_S3", "AWS_S3_ENDPOINT", "AWS_ENDPOINT_URL")))
}

func (s source) s3Region() string { return s.get("region", "AWS_REGION", "AWS_DEFAULT_REGION") }

func (s source) s3Location(workspacePrefix string) string {
	key := s.get("key")
	if key != "" && s.Workspace != tfcli.DefaultWorkspace {
		key = path.Join(workspacePrefix, s.Workspace, key)
	}
	return join(s.get("bucket"), key)
}

const defaultS3Prefix = "env:"

func locateS3(s source) (server, location string) {
	server = cmp.Or(s.s3Endpoint(), partitionOf(s.s3Region()))
	if match := awsEndpoint.FindStringSubmatch(server); match != nil {
		server = partitionOf(match[1])
	}
	prefix, isSet := s.settings["workspace_key_prefix"].(string) // an empty one counts
	if !isSet {
		prefix = defaultS3Prefix
	}
	return server, s.s3Location(prefix)
}

func locateGCS(s source) (server, location string) {
	endpoint := s.get("storage_custom_endpoint", "GOOGLE_BACKEND_STORAGE_CUSTOM_ENDPOINT", "GOOGLE_STORAGE_CUSTOM_ENDPOINT")
	return hostOf(endpoint), join(s.get("bucket"), path.Join(strings.Trim(s.get("prefix"), "/"), s.Workspace+".tfstate"))
}

func locateAzure(s source) (server, location string) {
	cloud := strings.ToLower(s.get("environment", "ARM_ENVIRONMENT"))
	if cloud == "public" || cloud == "global" {
		cloud = ""
	}
	// The metadata host describes a cloud of its own, such as Azure Stack.
	server = cmp.Or(hostOf(s.get("metadata_host", "ARM_METADATA_HOSTNAME", "ARM_METADATA_HOST")), cloud)
	if server == "management.azure.com" {
		server = ""
	}
	return server, s.azureLocation()
}

func (s source) azureLocation() string {
	return join(s.get("storage_account_name"), s.get("container_name"), s.withWorkspace(s.get("key"), "env:"))
}

func locateConsul(s source) (server, location string) {
	server = hostOf(s.get("address", "CONSUL_HTTP_ADDR"))
	if server == "127.0.0.1:8500" || server == "localhost:8500" {
		server = ""
	}
	if datacenter := s.get("datacenter"); datacenter != "" {
		server += "/" + datacenter
	}
	for _, scope := range []string{"partition", "namespace"} { // each has its own keys
		if name := s.Environ.Get("CONSUL_" + strings.ToUpper(scope)); name != "" && name != "default" {
			server += "/" + scope + "=" + name
		}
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
