// Package packages groups the code that gets the files of a locked provider, module or tool onto the disk. Code belongs here if it needs
// no directory of the checkout.
//
//	stage     describes the packages of a mirror
//	store     verifies an archive, and unpacks it with mirror/fetch/extract.go, for the short commands and for bundles
//	ondemand  has Bazel fetch a missing package
//	unpacked  finds and checks a provider that is unpacked
//
// For Bazel's targets, the repository rules in tf/private/repositories unpack the packages instead of store.
package packages
