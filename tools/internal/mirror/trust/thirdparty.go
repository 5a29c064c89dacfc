package trust

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
)

// thirdParty lists the providers that registry.opentofu.org serves under hashicorp/ and opentofu/ as aliases of other
// publishers' releases (ArchivedOverrides in github.com/opentofu/registry). The list is built in so that a registry response
// cannot demote an official provider.
var thirdParty = strings.Fields(`
	aci acme akamai alicloud avi aviatrix azuredevops baiducloud bigip brightbox checkpoint circonus cloudflare cloudscale
	constellix datadog digitalocean dme dnsimple dome9 exoscale fastly flexibleengine fortios github gitlab grafana gridscale
	hcloud heroku huaweicloud huaweicloudstack icinga2 launchdarkly linode logicmonitor mongodbatlas ncloud newrelic ns1 nsxt
	nutanix oci okta oktaasa opennebula openstack opentelekomcloud opsgenie ovh packet pagerduty panos powerdns prismacloud
	profitbricks rancher2 rundeck scaleway selectel signalfx skytap spotinst stackpath statuscake sumologic tencentcloud
	triton turbot ucloud vcd venafi vmc vra7 vultr wavefront yandex`)

func isThirdParty(a provider.Address) bool {
	hasAliases := a.Namespace == "hashicorp" || a.Namespace == "opentofu"
	return a.Host == provider.OpenTofu.DefaultHost() && hasAliases && slices.Contains(thirdParty, a.Type)
}
