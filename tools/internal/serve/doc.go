// Package serve is the area that gives the locked providers and modules to terraform and tofu. Code belongs here if with_mirror
// needs it: it selects a directory's versions, installs them, or spares the tool the work of hashing and starting a provider.
// It knows nothing of deployments.
//
// It may import the areas mirror, model, format and support.
package serve
