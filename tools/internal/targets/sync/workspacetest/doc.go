// Package workspacetest runs all steps of buildgen in a temporary Git repository, without Bazel or a registry. The tests of each step
// use it to edit a Checkout, sync it, and compare rules and messages.
package workspacetest
