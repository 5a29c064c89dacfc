// Package run is the area that tests, plans and applies. Code belongs here if it serves a Bazel target that starts
// terraform, tofu or a linter: a module's checks, one root module, or many root modules in dependency order.
//
// It may import the areas serve, mirror, model, format and support.
package run
