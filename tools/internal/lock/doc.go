// Package lock is the area that locks a checkout. Code belongs here if it serves the lock target: it finds what the directories and
// Terragrunt units require, compares that with earlier revisions, or orders the steps that keep locked.tfversions, providers.json and the
// lock file consistent. It reaches the optional targets only through buildfiles.Targets.
//
// It may import the areas mirror, format and support.
package lock
