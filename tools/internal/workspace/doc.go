// Package workspace is the area that writes a workspace's BUILD files. Code belongs here if it serves `sync`: it
// generates rules from Terraform configurations, compares them with earlier revisions, or orders the steps that keep
// BUILD files, providers.json and the lockfile consistent.
//
// It may import the areas mirror, model, format and support.
package workspace
