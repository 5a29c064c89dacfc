// Package model is the area that describes root modules without running them. Code belongs here if sync and a run must
// agree on it: a root's environments, the address of its state, the states that it reads, and the earlier root that it
// continues.
//
// It may import the areas format and support.
package model
