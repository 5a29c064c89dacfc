terraform {
  required_providers {
    aws    = { source = "hashicorp/aws" }
    github = { source = "integrations/github" }
  }
}

module "label" {
  source  = "cloudposse/label/null"
  version = "~> 0.25"
  name    = "registry"
}

output "id" {
  value = module.label.id
}
