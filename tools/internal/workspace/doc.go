// Package workspace is the area that locks a checkout, and writes its BUILD files. Code belongs here if it serves the lock target or
// `sync`: it finds what the directories and Terragrunt units require, compares that with earlier revisions, generates rules, or orders
// the steps that keep providers.json, the lockfile and BUILD files consistent.
//
// It may import the areas mirror, model, format and support.
package workspace
