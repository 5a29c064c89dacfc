// Package targets is the area of the optional targets, which test, plan and apply. Code belongs here if locking and with_mirror would work
// without it. It has three parts: run does what a target does, sync writes the targets, and model has what both must agree on.
//
// No other area imports this one. The lock target and the wrapper get what they need of it from package cli, as a [Seam] and as [RootsOf].
//
// It may import every other area.
package targets
