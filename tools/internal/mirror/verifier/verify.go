package verifier

import (
	"context"
	"maps"
	"os"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/support/once"
)

// Rule: a version gets facts only if its source has just confirmed them, or if this run trusts them without a request. A *fact* is a value
// in MODULE.bazel.lock, such as the checksums of a version. A recorded fact that is not trusted can still be *binding*: the source's answer
// must not contradict it. The *manifest*, job.Request, lists the providers, tools and modules to verify, and has the policy of tf.download.
//
// For example, suppose that someone has edited a checksum of acme/widget 1.0.0 in the lock file. --check does not trust that fact, so it
// asks the registry for the signed checksums, and reports the mismatch.
//
// This file has the steps of a run. trusted.go decides which facts are trusted, and package trust judges what a registry answers.

// Verifier verifies the versions that one command has chosen. After a failure, the command chooses again and calls Verify again, so the
// Verifier keeps what it has downloaded. The zero value is ready to use. Close it after you have applied the edits.
type Verifier struct {
	scratch   string            // the temporary directory for downloads
	fileLocks map[string]func() // releases the lock on a file, by its real path

	// These keep the results of downloads for the next call of Verify.
	modules   module.Downloads
	toolFiles once.Map[string, []byte]        // by URL
	h1Hashes  once.Map[string, provider.Hash] // by release and platform

	// contradictedByH1 has the paths of the .terraform.lock.hcl files whose h1: hashes have contradicted a package. A later call of Verify
	// may lack that package, and would otherwise rewrite the file and hide the contradiction from the next run (see leaveContradicted).
	contradictedByH1 map[string]bool
}

// Close removes the downloads, and lets other runs write the files.
func (v *Verifier) Close() {
	_ = os.RemoveAll(v.scratch) // a failure only leaves files in the temporary directory
	for _, release := range v.fileLocks {
		release()
	}
}

// Restart prepares the Verifier for the choices of another configuration. It keeps the downloads and the locks on files.
func (v *Verifier) Restart() { clear(v.contradictedByH1) }

// Verify verifies the versions of a job, and writes nothing. In the mode Write, the report has the edits that record the result. In a
// check, it has the differences between the files and that result.
//
// A version that fails is listed in the report, and the others go on. Verify returns an error only if the whole job cannot be done, or if
// ctx has ended.
func (v *Verifier) Verify(ctx context.Context, job Job) (*Report, error) {
	if err := job.validate(); err != nil {
		return nil, err
	}
	report := &Report{}

	// 1. Find out what the directory of each .terraform.lock.hcl requires, and reserve the files, so that no other run writes them while
	// this one may. Then read those files and the stored facts, and decide which facts to trust.
	locksToRead := readConfigurations(job, report)
	if err := v.reserve(ctx, job, locksToRead); err != nil {
		return nil, err
	}
	currentLocks := readDependencyLocks(locksToRead, job.Request.Tool, report)
	known, err := readFactSets(job, report)
	if err != nil {
		return nil, err
	}

	// 2. Ask the sources about everything that is not trusted.
	found, err := v.verifyManifest(ctx, job, known)
	if err != nil {
		return nil, err
	}

	// 3. Compare the .terraform.lock.hcl files with the verified checksums, and work out their entries.
	updatedLocks, err := v.updateDependencyLocks(ctx, job, known, found, currentLocks, report)
	if err != nil {
		return nil, err
	}

	// 4. Work out the facts that the lock file should have, and describe the result. A hand-written module that calls a failed module
	// counts as failed too (failedCallers), so that package pin does not upgrade it without that call.
	report.Facts = wantedFacts(job, known, found)
	report.Failures = append(found.failures(), found.failedCallers()...)
	report.describe(known, found, job.FetchedModules)
	warnOfUnusedExceptions(job, known, found, report)
	warnOfSwitchedVersions(job, known, found, report)
	warnOfMissingVersions(job, known, report)
	warnOfPrivateURLs(job, known.workingTree, report)

	// 5. Return the edits that record the result, or in a check the differences from it.
	if job.Mode == Write {
		return report, planEdits(ctx, job, known, updatedLocks, report)
	}
	warnOfUnconfirmedURLs(job, known, found, report)
	compareFacts(job, known, found, report.Facts, report)
	for _, file := range updatedLocks {
		file.compare(report)
	}
	return report, nil
}

// verifyManifest verifies the providers, tools and remote modules of the manifest. It skips tools and modules if Bazel cannot record their
// facts, which is so before 8.5.
func (v *Verifier) verifyManifest(ctx context.Context, job Job, known factSets) (findings, error) {
	providers, err := verifyProviders(ctx, job, known)
	if err != nil {
		return findings{}, err
	}
	found := findings{Result: providers, platforms: job.Request.Platforms, contradictions: map[*resolve.Release]error{}}
	if !known.hasFacts {
		return found, context.Cause(ctx)
	}
	if len(job.Request.Tools) > 0 {
		tools, facts := v.verifyTools(ctx, job, known)
		found.tools = tools
		maps.Copy(found.Facts, facts)
	}
	if len(job.Request.Modules) > 0 {
		modules, err := v.verifyModules(ctx, job, known)
		if err != nil {
			return findings{}, err
		}
		found.modules = modules.Answers
		maps.Copy(found.Facts, modules.Facts)
	}
	return found, context.Cause(ctx)
}

// verifyProviders runs the resolver that the module extension runs too. The difference is in the facts: the extension trusts those that it
// finds, whereas the verifier has the resolver ask again about each one that is only binding. The registry's answer must then pass
// trust.Decide, which checks the signature and the signer, and refuses checksums that contradict a binding fact.
//
// No package is downloaded here. The result has the checksums of the publisher's signed list, which Bazel enforces when it downloads one.
func verifyProviders(ctx context.Context, job Job, known factSets) (*resolve.Result, error) {
	request := *job.Request
	request.Facts = known.binding
	// With provider_locks_strict, builds refuse a version for which neither a signature nor provider_locks vouches. Package trust reads
	// only Policy.Strict, and must refuse the same versions here.
	request.Policy.Strict = request.Policy.Strict || request.ProviderLocksStrict
	options := resolve.Options{
		Request:   &request,
		Source:    job.Source,
		Mode:      job.Mode.forResolver(),
		IsTrusted: known.isTrusted(job),
		Committed: known.committed,
		IsNewest:  job.Decisions.IsNewest,
		Step:      job.Step,
	}
	if job.Mode != Write {
		// The working tree may have been locked through a mirror, which knows no signer. If the registry confirms those facts, the resolver
		// returns them in that form, so that the check finds no difference (resolve/mirrored.go).
		options.Checked = known.workingTree
	}
	return resolve.Run(ctx, options)
}
