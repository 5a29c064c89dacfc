// Package root runs terraform or tofu on a tf_root_module, so that it plans what the plain tool would. Bazel supplies the
// binary, the providers and the remote modules. For `bazel run //stacks/db:prod -- plan`:
//
//  1. rules/root_module.bzl links the helper as the target's executable, and writes the attributes to a parameter file beside it.
//     Package check reads that file and passes the command here.
//  2. session prepares the run. workdir chooses the source directory or a staged copy, install links the providers and copies the remote
//     modules, backend determines the state, and guard checks that the root still has the state that it had.
//  3. makePlan runs `terraform plan`, through the proxy of fastplan if the root has a large provider.
//  4. guards.go stops a plan that would create a moved root's resources again, or change another root's. plancheck runs the root's
//     plan_checks.
//  5. savedplan keeps the plan file in .bazel-tf, with a record of its state address, flags and inputs.
//  6. A later apply asks savedplan.Decide whether that record is still current, and admit.go whether the plan may be applied.
//
// The packages below this one belong to three steps:
//
//   - Prepare: target, session, workdir, install, upstream, compat
//   - Find the state: backend, guard, neighbors, migration, statefile
//   - Run: runner, plancheck, written, unsaved
package root
