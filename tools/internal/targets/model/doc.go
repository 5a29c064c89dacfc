// Package model is the part of the optional targets that describes root modules without running them. Code belongs here if sync and a run
// must agree on it: the address of a root's state, the states that it reads, and the earlier root that it continues.
//
// It may import the areas format and support.
package model
