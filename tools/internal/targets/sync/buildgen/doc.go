// Package buildgen generates the BUILD files of a Terraform repository. It calls Gazelle's merger from its own driver, because rules list
// provider versions, which are known only once the whole workspace is read and locked. [Workspace] implements buildfiles.Rules, through
// which package locktarget calls the steps. Each step takes the results of earlier ones:
//
//  1. Open: buildfiles has walked the workspace, read the directives, and decided which directories are modules. The result is the tree.
//  2. Read: buildtree reads the modules, and rootset finds the roots and compares them with the inventory.
//  3. locktarget chooses and verifies versions for the Consumers and for the units of tgunits, and has the roots Adopt them. The lock
//     target then only calls Repin.
//  4. Generate: rootset settles which default roots go, and the order of the others.
//  5. moduledata finds the files that each module reads, except those that roots take their values from.
//  6. review warns of what looks wrong about the roots, or missing from them.
//  7. The rules are generated and merged into the BUILD files, and rootset records the roots in the inventory.
//  8. buildfiles replaces the files, the inventory last.
//
// Two steps also change the tree, so their order matters: Adopt gives a module the remote modules that were locked for it, and rootset
// makes a package of a directory that has a root's variable files. moduledata needs both for its labels.
//
// rootset, moduledata and review import buildtree, review also imports rootset, and none imports this package.
//
// Code belongs here if it orders these steps, or writes the rules of modules, their data or the lock target.
//
// Paths are relative to the workspace, with slashes. The top directory is ".".
package buildgen
