// Package tgunits reads the Terragrunt units of a tree. Find returns them with the versions in their lock files, Targets reads their
// sources, and Separate keeps Bazel out of their caches.
//
// Code belongs here if it concerns Terragrunt alone. It needs only the tree, and none of the other steps.
package tgunits
