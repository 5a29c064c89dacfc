// Package tgunits reads the Terragrunt units of a tree. Read returns their sources and lock files as consumers, and names the units whose
// providers it cannot tell. Separate keeps Bazel out of their caches. Terragrunt is never run.
//
// A unit is evaluated (evaluate.go). For what stays unknown, only its literal source counts, and a text search tells which providers it
// may generate (included.go). The units of stack files are evaluated as if they existed (stacks.go).
//
// Code belongs here if it concerns Terragrunt alone. Of the area lock, it imports only buildtree.
package tgunits
