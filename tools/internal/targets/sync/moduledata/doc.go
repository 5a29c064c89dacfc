// Package moduledata finds the files that each module may read. Collect takes the tree, and returns the data attribute of each module,
// with the filegroups and tf_glob rules that other packages need for it.
//
// Code belongs here if it decides whether a file is data, or how a module gets it. It knows nothing of roots, and edits no BUILD file.
package moduledata
