package tgunits

import (
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

func readConsumers(
	t *buildtree.Tree, units []*unit, o Options, declared []provider.Address, copiesFrom map[string][]string,
) []*pin.Consumer {
	var jobs []config.Job
	var read []*unit // one for each job
	gathered := map[*unit]*config.Directory{}
	for _, u := range units {
		switch {
		case u.file.Err != nil && o.hasRecorded(u.Path): // as in a merge conflict. Its versions stay. Other such files may be templates
			gathered[u] = &config.Directory{Locked: u.onlyLocked().Locked, Errors: []string{u.file.Err.Error()}}
		case u.lockErr != nil && u.isMatched:
			gathered[u] = &config.Directory{Locked: u.onlyLocked().Locked, Errors: []string{u.lockErr.Error()}}
		case u.isFound, len(u.source.Templates) > 0:
			job := config.Job{Unit: &u.source, Options: config.Options{
				Tool: t.Tool, Remote: o.Remote, Install: config.InstallNothing, Built: t.Built.Versions, Base: t.Abs(path.Dir(t.MirrorJSON)),
				SkipsOverride: t.SkipsOverride, Staged: t.Staged,
			}}
			if u.isMatched && !u.evaluation.isKnown() {
				job.Options.Declared = declared
			}
			jobs = append(jobs, job)
			read = append(read, u)
		}
	}
	for i, directory := range config.ReadAll(jobs) {
		u := read[i]
		if u.mistake != nil {
			if err := hiddenBy(u.mistake, firstLacking(directory, o.required(u.Path), t.Tool)); err != nil {
				u.file.Err = err
				directory.AddError(err)
			}
		}
		if u.generated != nil && u.generated.unavailable != nil { // its calls stay, so that an upgrade can replace the template
			directory.AddError(u.generated.unavailable)
		}
		gathered[read[i]] = directory
	}
	var consumers []*pin.Consumer
	for _, u := range units {
		scope := pin.Scope{Gathered: gathered[u] != nil, IsMatched: u.isMatched, CopiesFrom: copiesFrom[u.Path]}
		if scope.Gathered {
			consumers = append(consumers, u.consumer(t, gathered[u], scope))
		} else if u.hasLockFile() {
			consumers = append(consumers, u.consumer(t, u.onlyLocked(), scope))
		}
	}
	return consumers
}

// firstLacking returns one of some providers or modules that a unit no longer requires, or "". An unread module may still require it.
// A provider also counts if its generated constraint is gone, and the others exclude its locked version.
func firstLacking(d *config.Directory, recorded tfversions.Blocks, tool provider.Tool) string {
	if len(d.Unknown)+len(d.OwnCalls) > 0 {
		return ""
	}
	for _, b := range recorded {
		a, _ := provider.ParseAddress(b.Source, tool)
		isGenerated := slices.ContainsFunc(d.Wants[a], func(w config.Want) bool { return path.Ext(w.File) == ".hcl" })
		isRequired := len(d.Wants[a]) > 0 && (isGenerated || pin.OfProvider(a, d.Constraints[a]).Allows(b.Version))
		isCalled := slices.ContainsFunc(d.Calls, func(call config.RemoteCall) bool {
			called, _ := module.ParseSource(call.Source, tool)
			repository, _, _ := strings.Cut(called.Package, "?") // its ref may have been edited
			return repository != "" && strings.HasPrefix(b.Source+"?", repository+"?")
		})
		if !isRequired && !isCalled {
			return module.Shown(b.Source)
		}
	}
	return ""
}
