// Package copies groups the packages that put a locked module where the tool or Terragrunt would download it. Code belongs here if it
// writes, compares or replaces such a copy.
//
//	modinstall  decides which package each module call gets, and installs it in .terraform/modules
//	tgcache     does the same for the source of a unit, in Terragrunt's cache
//	inplace     replaces the files of an existing copy for both, and keeps what other programs have written there (replace.go)
//	planmark    records in a saved plan which packages its copies had
package copies
