// Package mirror is the area that selects, verifies, locks and fetches providers, tools and remote modules. Code belongs
// here if it queries a registry or mirror, chooses a version, decides trust, or records the result as facts. It reads
// no BUILD file, plan or state.
//
// It may import the areas format and support.
package mirror
