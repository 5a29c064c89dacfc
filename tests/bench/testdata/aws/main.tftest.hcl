mock_provider "aws" {}

run "subnets" {
  assert {
    condition     = aws_subnet.private[1].cidr_block == "10.0.1.0/24"
    error_message = "Wrong CIDR block."
  }
}
