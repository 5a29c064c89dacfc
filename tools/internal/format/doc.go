// Package format is the area that says what the files of Terraform and Bazel mean. Code belongs here if it reads, writes
// or evaluates a format: addresses and versions, configurations, lock files, facts, labels, directives, command lines,
// plans and states. Each format has one reader.
//
// It may import the area support.
package format
