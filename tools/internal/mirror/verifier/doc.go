// Package verifier confirms the versions that package pin has chosen, and works out what MODULE.bazel.lock and the .terraform.lock.hcl
// files should hold. It writes nothing: [Verifier.Verify] returns the edits, or in a check the differences.
//
// # What verifying guarantees
//
// A fact is a value in MODULE.bazel.lock, such as the checksums of one version. Builds trust the facts, and check each download against
// them. The verifier exists because anyone who can edit that file can also edit those checksums. For each version that does not fail:
//
//   - Its source has confirmed its facts in this run, unless the table below says that they are trusted. For a provider or a tool, package
//     trust has accepted its checksums, normally by the publisher's signature. A module has been downloaded, and its files compared. A
//     provider's mirror confirms less than its registry; see the section after the table.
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
// An input has one of four roles:
//
//   - A *trusted* input is used without a request. A trusted fact is also binding, and the table names only the stronger role.
//   - A *binding* input is not enough by itself, but the version fails if the source's answer contradicts it.
//   - A *compared* input only has to equal the result.
//   - An *ignored* input neither saves a request nor binds the answer.
//
// "Committed" means in the base if there is one, and otherwise in HEAD. Write is incremental unless --refresh is set.
//
//	Input                                           Write,       Write,     Check      Check with a Base
//	                                                incremental  otherwise  (--check)  (--check --base)
//	----------------------------------------------  -----------  ---------  ---------  -----------------
//	MODULE.bazel, its policy and provider_locks     trusted      trusted    trusted    trusted
//	Versions that are chosen, or in the Record      trusted      trusted    trusted    trusted
//	Checksums that equal the committed ones         trusted      binding    binding    trusted
//	New or edited checksums                         binding      binding    binding    compared
//	The working tree's signers                      binding      binding    binding    compared
//	Committed checksums, since edited or deleted    ignored      ignored    ignored    binding
//	Committed signers, since edited                 ignored      ignored    ignored    binding
//	Committed signers, since deleted                binding      binding    binding    binding
//	Recorded h1: hashes                             trusted      trusted    trusted    only the base's
//	Tracked .terraform.lock.hcl                     binding      binding    binding    binding
//	Facts that a merge has lost                     binding      binding    ignored    ignored
//
// Each answer of a registry must pass package trust. A check with a base trusts what has not changed, so only a check without one can
// notice that the base itself is wrong.
//
// # Where the table is not the whole rule
//
// A mirror has no signatures. If one answers for a version whose binding fact says that it is signed, that fact stays as it is
// (acceptRecorded in trust/content.go). A plain --check then confirms only the checksums of the configured platforms. The recorded signer
// must be allowed, but nothing proves that signer, the tier or the other checksums. A file of provider_locks can vouch for a version that
// has no signature, and must not contradict a signed list.
//
// Some trusted inputs are verified anyway:
//
//   - A provider's version, if the current policy or provider_locks rejects its facts. Write also asks if the answer may replace them, for
//     example under the exception "changed" (resolve/doubt.go).
//   - In an incremental Write, a version of which any fact differs from HEAD's, and a source that --upgrade names (incremental.go).
//   - An h1: hash, if its package has changed or a .terraform.lock.hcl disagrees. CheckFull (--check=full) is a Check that trusts no
//     recorded h1: hash (dependency_h1.go).
//
// Two ignored inputs can still fail a check. If the registry answers, a version that is committed as signed must not return to a mirror's
// unsigned fact (resolve/mirrored.go). If a mirror answers, only a check with a base notices that. And with a base, a merge must not have
// dropped the upgrade of a module (isRecovered in compare.go).
//
// A provider's download URL follows the rows about checksums, but is never binding. If the source names another URL, Write records it, and
// a check reports a difference. Neither happens for an ephemeral URL, which changes with each answer (wanted.go). A check also accepts the
// URL of a version whose facts equal the base's (compare.go).
//
// Tools and modules differ in details, which tools.go and modules.go explain. For example, the base's checksums do not bind a tool, and
// sync trusts the recorded packages of modules.
//
// # Where to read
//
// The first two files say what is trusted. The next three say what becomes of the result.
//
//  1. verify.go has the steps of a run, and calls package resolve, which asks the registries.
//  2. trusted.go implements the table above. Its isTrusted takes effect in recall (resolve/locate.go), which saves or forces a request.
//  3. wanted.go works out the facts that the lock file should have.
//  4. edits.go returns the edits that record those facts.
//  5. compare.go decides in a check whether the working tree passes.
//
// Read the others when you need them:
//
//   - options.go, job.go and read_lockfile.go have the inputs, and findings.go has the resolvers' results.
//   - incremental.go has the rule of an incremental Write.
//   - tools.go and modules.go verify what is not a provider.
//   - dependency.go introduces the dependency_*.go files, which maintain .terraform.lock.hcl.
//   - private_urls.go keeps credentials out of the lock file and the messages.
//   - report*.go and compare_report.go only describe the result.
//
// In this package, "the lock file" is MODULE.bazel.lock, and a "dependency lock" is a .terraform.lock.hcl. A "release" is one version of a
// provider, and "choosing" is the work of package pin, which precedes each run.
//
// To follow a provider from the lock target through this package, see docs/contributing/architecture.md.
package verifier
