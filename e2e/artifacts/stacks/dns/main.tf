terraform {
  backend "local" {}
}

# Stands for infrastructure that has nothing to do with the program.
resource "terraform_data" "zone" {
  input = "example.com"
}
