terraform {
  backend "local" {}
}

variable "package" {
  description = "Path of the function's zip archive."
  type        = string
}

variable "image_digest" {
  description = "Digest of the service's image."
  type        = string
}

# Stands for a function, such as aws_lambda_function.
resource "terraform_data" "function" {
  triggers_replace = filebase64sha256(var.package)

  provisioner "local-exec" {
    command = "unzip -p ${var.package}"
  }
}

# Stands for a container service, which pulls the image when it is created.
resource "terraform_data" "service" {
  triggers_replace = "localhost:5001/hello@${var.image_digest}"

  provisioner "local-exec" {
    command = <<-EOT
      curl --noproxy '*' --fail --silent --show-error -H 'Accept: application/vnd.oci.image.manifest.v1+json' \
        http://localhost:5001/v2/hello/manifests/${var.image_digest}
    EOT
  }
}

output "image" {
  description = "The deployed image."
  value       = terraform_data.service.triggers_replace
}
