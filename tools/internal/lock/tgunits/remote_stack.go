package tgunits

import (
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// remoteStack is a stack file, evaluated with its remote templates.
type remoteStack struct {
	terragrunt.Stack
	units     map[string]terragrunt.Unit // those of remote templates, by directory
	origin    *fact.StackOrigin
	isUnknown bool // a template is unavailable
}

// follow evaluates a stack whose own blocks the evaluator has seen. It reads the remote templates from their locked packages.
func (f *finder) follow(e *terragrunt.Evaluator) remoteStack {
	f.readsTemplates, e.FindRemote = true, f.find
	s := remoteStack{Stack: e.Stack(f.Abs(f.dir.Path)), units: map[string]terragrunt.Unit{}}
	for _, u := range s.Units {
		if !isUnitTemplate(u.Remote) {
			continue
		}
		if unit, err := e.PortableUnit(u.Dir); err == nil { // callTemplates reports the others
			s.units[fsutil.Relative(f.Top, u.Dir)] = unit
		}
	}
	s.hideWords(e.Top())
	s.origin, s.isUnknown = f.origin(), len(f.unavailable) > 0
	return s
}

// isUnitTemplate reports whether a remote template has been read, and has a unit's file that can be evaluated.
func isUnitTemplate(r *terragrunt.Remote) bool {
	if r == nil || r.Template == nil || r.File == filekind.StackFile {
		return false
	}
	_, hasFile := r.Template.Files[r.File]
	return hasFile
}
