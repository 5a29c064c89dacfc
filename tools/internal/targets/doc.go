// Package targets is the area of the optional targets, which test, plan and apply. Code belongs here if locking and with_mirror would work
// without it. It has three parts: run does what a target does, sync writes the targets, and model has what both must agree on.
//
// No other area imports this one. Package cli passes a [Seam] to the lock target, and [RootsOf] to the wrapper.
//
// It may import every other area.
package targets
