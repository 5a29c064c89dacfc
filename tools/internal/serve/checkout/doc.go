// Package checkout groups the packages that tell what a checkout has locked. Code belongs here if it reads the user's files to find a
// version, and changes none of them.
//
//	locate     finds the checkout, and the directory or unit, for a working directory
//	records    reads that directory's versions from locked.tfversions, with Checkout.Record in format/tfversions/find.go
//	selection  decides between those versions and the ones in .terraform.lock.hcl
//	staleness  notices that the checkout has locked something else since a shell was set up or a bundle was exported
package checkout
