// Package run is the part of the optional targets that tests, plans and applies. Code belongs here if it serves a Bazel target that starts
// terraform, tofu or a linter: a module's checks, one root module, or many root modules in dependency order.
//
// It may import targets/model, and the areas serve, mirror, format and support.
package run
