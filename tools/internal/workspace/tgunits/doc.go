// Package tgunits reads the Terragrunt units of a tree. Read returns their sources and lock files as targets, and names the units whose
// providers it cannot tell. Separate keeps Bazel out of their caches. No expression is evaluated, and Terragrunt is never run.
//
// Code belongs here if it concerns Terragrunt alone. It needs only the tree, and none of the other steps.
package tgunits
