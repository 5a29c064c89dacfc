package roots

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

const (
	awsHead = `terraform {
  required_providers {
    aws = { source = "` + host + `/acme/aws" }
  }
}
provider "aws" {` + testtools.AWSSettings + `}
locals { release = "release-1" }
`
	awsNetwork = awsHead + `resource "aws_vpc" "it" {
  cidr_block = "10.0.0.0/16"
  tags       = { release = local.release }
}
output "vpc" { value = aws_vpc.it.id }
`
	awsApp = awsHead + `variable "vpc" {}
variable "protocol" { default = "tcp" }
variable "cidr" { default = "10.0.0.0/16" }
variable "port" { default = 8000 }
resource "aws_security_group" "it" {
  name   = "app"
  vpc_id = var.vpc
  tags   = { release = local.release }
%s}
`
	// For each such block, `show -json` lists the references in random order.
	inlineRule = `  ingress {
    from_port   = var.port + %[1]d
    to_port     = var.port + %[1]d
    protocol    = var.protocol
    cidr_blocks = [var.cidr]
  }
`
)

// The dependent is planned again after its upstream root is applied. That plan must keep its approval, unless it really differs.
func TestApprovedDeploymentWithAWS(t *testing.T) {
	testtools.Optional(t, "MOTO")
	mirror := testtools.Optional(t, "AWS_MIRROR")
	testtools.WithoutNetwork(t, func(t *testing.T) {
		aws := testtools.StartMoto(t)
		m := newMonorepo(t, workspace.ShortLived(), host+"/acme/aws:1.0.0").withEnv(aws.Environ()...)
		m.publish(mirror, "aws")
		var rules string
		for i := range 10 {
			rules += fmt.Sprintf(inlineRule, i)
		}
		m.write("BUILD.bazel", `alias(name = "roots", actual = "`+target+`")`)
		m.root("net", awsNetwork, "", "")
		m.root("app", fmt.Sprintf(awsApp, rules), "", `tfvars_from = {"vpc": "//net:tf#vpc"}`)
		const roots = "bazel run //:roots -- "
		m.want(0, roots+"apply --auto-approve", "net=applied app=applied")

		planRelease := func(release string) {
			for _, name := range []string{"net/main.tf", "app/main.tf"} {
				m.write(name, anyRelease.ReplaceAllString(m.read(name), release))
			}
			m.commit()
			m.want(0, roots+"plan --out=../"+release, "net=planned app=planned")
		}
		describe := func(action, filter, value string) string {
			return aws.EC2(t, url.Values{"Action": {action}, "Filter.1.Name": {filter}, "Filter.1.Value.1": {value}})
		}
		group := func() string { return describe("DescribeSecurityGroups", "group-name", "app") }
		deployed := func() []string {
			return []string{anyRelease.FindString(describe("DescribeVpcs", "cidr", "10.0.0.0/16")), anyRelease.FindString(group())}
		}

		planRelease("release-2")
		m.want(0, roots+"apply --auto-approve --from=../release-2", "net=applied app=applied")
		m.equal(deployed(), []string{"release-2", "release-2"})

		planRelease("release-3")
		const byHand = "192.0.2.0/24"
		aws.EC2(t, url.Values{
			"Action": {"AuthorizeSecurityGroupIngress"}, "GroupId": {regexp.MustCompile(`sg-\w+`).FindString(group())},
			"IpPermissions.1.IpProtocol": {"-1"}, "IpPermissions.1.IpRanges.1.CidrIp": {byHand},
		})
		m.want(1, roots+"apply --auto-approve --from=../release-3", "net=applied app=planned")
		m.equal(deployed(), []string{"release-3", "release-2"})
		m.equal(strings.Contains(group(), byHand), true)
	})
}

var anyRelease = regexp.MustCompile(`release-\d+`)
