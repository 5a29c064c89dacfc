locals {
  template = "Hello, $${title(name)}"
}
