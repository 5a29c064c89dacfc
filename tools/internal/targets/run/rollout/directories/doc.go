// Package directories is what tfdeploy adds to the pipeline of package ci: it deploys root modules and Terragrunt units that have no
// target. Packages schedule, summary and ci do the rest, as they do for root targets. A root's label is its directory.
//
// [Source.Run] asks tflock for a survey of the repository, selects directories from it, and has them planned or applied. The launcher of
// each is the helper itself. [ServeStep] answers its requests with the programs that `with_mirror --locked` has put on PATH.
package directories
