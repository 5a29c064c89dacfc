// Package wrapper is the terraform or tofu that with_mirror puts on PATH. It sees one command in one directory, prepares what
// the real tool would otherwise download or hash, and gets out of the way. In this package, "Terraform" and "the tool"
// mean either program. The wrapper takes four steps:
//
//  1. Locate the checkout, and the directory or unit (package locate). Read its files (directory.go, owner.go).
//  2. Select a version of the tool (version.go), and of each provider and module call (select.go and package modinstall).
//  3. Refresh the modules, the links and .terraform.lock.hcl (refresh.go, modules.go, links.go).
//  4. Run the tool (init.go, plan.go, hide.go).
//
// An untracked .terraform.lock.hcl is a cache of the selection, which the wrapper rewrites (cache.go). It writes a committed file only
// during init and `providers lock`, where the tool would too (lock.go, large.go), and renews Terragrunt's copy of that file
// (copied_lock.go). docs/contributing/architecture.md#who-writes-terraformlockhcl lists every writer.
//
// As a result, a command runs with the versions that a new checkout of the same files would get. Otherwise it warns or fails.
// A shell is *stale* if the checkout's locked packages have changed since with_mirror set the shell up, as after a pull.
// Outside a checkout, nothing is refreshed. Apart from that, three rules hold:
//
//  1. The real tool can take over at any point. Links, .terraform.lock.hcl, modules.json and plan files are those that it would
//     have left, except that a plan also names its modules' packages (saved_plan.go).
//  2. No check is lost. The tool skips its checks for a provider in TF_REATTACH_PROVIDERS, so the wrapper makes them. If one
//     fails, the wrapper steps aside, and the tool prints its own error.
//  3. Standard output, the exit code, standard input and signals are the tool's. Only init may word its progress differently.
//
// Code belongs here if it depends on the tool's command, or orders the work of the groups checkout, copies, packages and fastplan.
package wrapper
