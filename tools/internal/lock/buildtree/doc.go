// Package buildtree reads a workspace as sync sees it: the directories that are neither excluded nor ignored, their BUILD files and
// directives, and which of them are modules. Start at Load.
//
// Code belongs here if it decides what is walked or what is a module, reads a directive, or resolves a merge conflict in a BUILD file. So
// does what several steps share: the kinds and syntax of rules, Findings and Change. It imports no other step.
//
// Paths are relative to the workspace, with slashes. The top directory is ".".
package buildtree
