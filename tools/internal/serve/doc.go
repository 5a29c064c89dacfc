// Package serve is the area that gives the locked providers and modules to terraform and tofu. Code belongs here if with_mirror
// needs it: it selects a directory's versions, installs them, or spares the tool the work of hashing and starting a provider.
// It reaches the optional targets only through served.RootsFunc.
//
// It may import the areas mirror, format and support.
package serve
