// Package buildtree reads a workspace for the lock target and for sync: the directories that are neither excluded nor ignored, their BUILD
// files and directives, and which of them are modules. Start at Load.
//
// Code belongs here if it decides what is walked or what is a module, reads a directive, or resolves a merge conflict in a BUILD file. So
// does what buildfiles, tgunits and the packages of targets/sync share: the kinds and syntax of rules, Findings and Change. It imports none
// of those packages.
//
// Paths are relative to the workspace, with slashes. The top directory is ".".
package buildtree
