package verifier

import (
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// Rule: the verifier chooses no version. Package pin does, and locktarget.newJob passes its choice on as a Job. If a version fails, the
// command chooses again, and verifies another Job.

// Job is one choice of versions to verify. It replaces two fields of the Options: Request has the entries of that choice, and
// DependencyLocks also has the files that the choice makes outdated.
type Job struct {
	Options

	// Record has the decisions that mirror_json stores for the working tree. They replace those of the lock file.
	Record fact.Decisions
	// Selections are the chosen versions, by the key of their fact. They replace the recorded selections.
	Selections map[string]string
	// Decisions says what an upgrade may replace.
	Decisions pin.Verifying
	// MergeEvidence are facts that one side of a merge has, and the working tree has lost. In the mode Write, they are binding.
	MergeEvidence fact.Facts
	// IsPartial says that some configuration could not be read, so the manifest may be incomplete. Facts that it does not need then stay.
	IsPartial bool

	// FetchedModules are the facts of the modules that choosing has downloaded. A new one among them is not downloaded again.
	FetchedModules fact.Facts
	// DirectModules are the calls of remote modules that the configuration itself has. If it is nil, all calls of the Request are.
	DirectModules []fact.Module
	// Texts and RootFlags are passed on in module.Options.
	Texts     *module.Texts
	RootFlags func(name, subdir string) []string

	// The remaining fields concern only .terraform.lock.hcl files, and only dependency*.go reads them.

	// LockVersions are the versions that the DependencyLocks are to have, by path and source. See pin.ForLockFile.
	LockVersions map[string]map[string]string
	// Units describes the DependencyLocks of Terragrunt units, by path, because a unit's directory does not show what it requires.
	Units map[string]pin.UnitLock
	// TrackedLocks are the files that Git tracks, each under one path, with the versions that their directories get, by source. The
	// checksums in those files must not contradict the packages of those versions.
	TrackedLocks map[string]map[string]string
	// UntrackedLocks are the real paths of the other files. Their h1: hashes are only a cache, which a rewrite may replace.
	UntrackedLocks map[string]bool
	// UsedWithoutEntry has the versions that some directory gets without an entry in a tracked file, as "SOURCE VERSION".
	UsedWithoutEntry map[string]bool
	// OnlyFollowsPins says that these files were not requested. They are rewritten only to follow their directories' locked versions, so
	// an entry that keeps its version needs no further hashes.
	OnlyFollowsPins bool
	// StateEntries are the versions that only a state may still need, by real path and source. A rewrite keeps their entries.
	StateEntries map[string]map[string]string
	// Prune has a rewrite drop the StateEntries that are known to contradict no package.
	Prune bool
	// SparedLocks are the real paths of the files to which Prune does not apply.
	SparedLocks map[string]bool
	// Built are the providers that Bazel builds. No registry is asked about them, and their entries have no checksums.
	Built config.BuiltProviders
	// Remote, SkipsOverride and Staged are passed on in config.Options, to read the configuration of each file.
	Remote        config.RemoteFunc
	SkipsOverride func(path string) bool
	Staged        hclfile.Staged
}
