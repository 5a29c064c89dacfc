// Package lock is the verifier. It confirms the versions that package pin has chosen, and works out what MODULE.bazel.lock and the
// .terraform.lock.hcl files should hold. It writes nothing: [Verifier.Verify] returns the edits, or in a check the differences.
//
// # What verifying guarantees
//
// A fact is an entry of MODULE.bazel.lock, such as the checksums of one version. Builds trust the facts, and check each download against
// them. The verifier exists because anyone who can edit that file can also edit those checksums. For each version that does not fail:
//
//   - Its source has confirmed its facts in this run, unless the table below says that they are trusted. For a provider or a tool, package
//     trust has accepted its checksums, normally by the publisher's signature. A module has been downloaded, and its files compared.
//   - Its signer and its content are the ones recorded before. Only a setting of tf.download accepts another signer, or other packages of a
//     provider. An upgrade can also accept other content of a tool or a module.
//   - If it is a provider, the current settings of tf.download, its policy, accept its signer and its tier, even if its facts are trusted.
//
// A version that fails keeps the facts that it had, and does not stop the others.
//
// Verifying does not show that a version is a good choice, so a rollback to an older genuine release passes. The first signer of a provider
// is trusted on first use. The comment of package trust has the further limits, and says when a version may be unsigned.
//
// # What each mode trusts
//
// An input that is *trusted* is used without a request. One that is *binding* is not enough by itself: the source is asked again, and the
// version fails if the answer contradicts the input. One that is *compared* only has to equal the result. "Committed" means in the base if
// there is one, and otherwise in HEAD.
//
//	Input                         Write           Check           Check with a Base    CheckOffline
//	                                              (--check)       (--check --base)     (--check --offline)
//	----------------------------  --------------  --------------  -------------------  -------------------
//	MODULE.bazel and its policy   trusted         trusted         trusted              trusted
//	Versions that pin has chosen  trusted         trusted         trusted              trusted
//	Working tree's checksums      binding (1)     binding         compared             trusted (2)
//	Committed checksums           see (1)         not trusted     trusted (3)          not trusted
//	Working tree's signers        binding         binding         compared             trusted (2)
//	Committed signers             binding (4)     binding (4)     binding              binding (4)
//	Recorded h1: hashes (5)       trusted         trusted         only the base's      trusted
//	Tracked .terraform.lock.hcl   binding         binding         binding              binding
//	Facts that a merge has lost   binding         not trusted     not trusted          not trusted
//	A registry's answer           must pass package trust                              is not requested
//
// The numbers refer to these notes:
//
//  1. With incremental_lock, which an edition implies, a version is trusted if all its facts equal HEAD's. --refresh turns that off, and
//     --upgrade does so for the sources that it names (incremental.go). Sync also trusts the recorded packages of modules (modules.go).
//  2. The facts must agree with each other, with the policy and with the binding inputs. Tools and modules are not checked (offline.go).
//  3. If the working tree has another value, the base's fact is only binding, and for a tool not even that (tools.go). So a check sends no
//     request if nothing has changed, and only a check without a base can notice that the base itself is wrong.
//  4. HEAD's signers are used only for a provider for which the working tree has none.
//  5. A hash is computed again if its package has changed, or if a .terraform.lock.hcl disagrees. CheckFull (--check=full) is a Check that
//     trusts no recorded h1: hash (dependency_h1.go).
//
// A provider's download URL follows the rows about checksums, but is never binding. If it has changed, Write records the new URL, and a
// check reports a difference.
//
// # Where to read
//
// The first two files say what is trusted. The next three say what becomes of the result.
//
//  1. verify.go has the steps of a run, and calls package resolve, which asks the registries.
//  2. trusted.go implements the table above.
//  3. wanted.go works out the facts that the lock file should have.
//  4. edits.go returns the edits that record those facts.
//  5. compare.go decides in a check whether the working tree passes.
//
// Read the others when you need them:
//
//   - options.go, job.go and read_lockfile.go have the inputs, and findings.go has the resolvers' results.
//   - incremental.go and offline.go each have the rule of one mode.
//   - tools.go and modules.go verify what is not a provider.
//   - dependency.go introduces the dependency_*.go files, which maintain .terraform.lock.hcl.
//   - private_urls.go keeps credentials out of the lock file and the messages.
//   - report*.go and compare_report.go only describe the result.
//
// In this package, "the lock file" is MODULE.bazel.lock, and a "dependency lock" is a .terraform.lock.hcl. A "release" is one version of a
// provider, and "choosing" is the work of package pin, which precedes each run.
//
// To follow a provider from tf.download to this package, see docs/contributing/architecture.md.
package lock
