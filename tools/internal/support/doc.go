// Package support is the area that knows nothing of Terraform. Code belongs here if another program could use it as it
// is: HTTP, Git, processes, runfiles, files and text.
//
// It imports no other area.
package support
