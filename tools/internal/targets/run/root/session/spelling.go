package session

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// ErrOtherSpelling says that the state was written in this checkout under another path.
var ErrOtherSpelling = errors.New("the state names the checkout through a symbolic link")

var (
	usesWorkingDir = lazyregexp.New(`\babspath\s*\(|\bpath\.cwd\b`)
	absolutePath   = lazyregexp.New(`/[^"'\\:;,=]+`)
)

// checkSpelling stops a plan whose absolute paths would differ from the state's. The plain tool takes its working directory
// from the shell, with symbolic links, whereas Bazel resolves them.
func (s *Session) checkSpelling(ctx context.Context) error {
	t := s.Target
	if spelled := t.Environ.Get(target.SpellingVariable); spelled != "" {
		if fsutil.RealPath(spelled) != fsutil.RealPath(t.Checkout) || !filepath.IsAbs(spelled) {
			return fmt.Errorf("%s is %s, which is not an absolute path of the checkout %s. Correct or unset it",
				target.SpellingVariable, spelled, t.Checkout)
		}
		return nil
	}
	if !s.Line.Plans() || s.Dir.IsStaged() || !s.usesWorkingDir() {
		return nil
	}
	state, err := s.Backend.State(ctx)
	if err != nil {
		return err
	}
	other := otherSpelling(state, t.Checkout)
	if other == "" {
		return nil
	}
	return fmt.Errorf("%w: it has %s, and abspath and path.cwd are below %s under Bazel. Planning could replace resources.\n"+
		"Set %s to the path of the checkout as the state has it. To accept the new paths, set it to %[3]s",
		ErrOtherSpelling, other, t.Checkout, target.SpellingVariable)
}

func (s *Session) usesWorkingDir() bool {
	for _, record := range append([]config.ModuleEntry{{Dir: "."}}, s.Config.Records...) {
		dir := filepath.Join(s.Dir.Path(), record.Dir)
		for _, name := range fsutil.Names(dir) {
			if filekind.IsConfiguration(name, s.Target.Tool) && usesWorkingDir.MatchString(fsutil.Load(filepath.Join(dir, name))) {
				return true
			}
		}
	}
	return false
}

// otherSpelling returns a link through which a resource refers to the checkout. It is empty if there is none.
func otherSpelling(state tfcli.State, checkout string) string {
	real := fsutil.RealPath(checkout)
	seen := map[string]bool{}
	for _, resource := range state.Resources {
		if resource.Mode != "managed" {
			continue
		}
		for _, match := range absolutePath.FindAll(resource.Instances, -1) {
			var link string
			for path := filepath.Clean(string(match)); path != filepath.Dir(path) && !seen[path]; path = filepath.Dir(path) {
				seen[path] = true
				resolved, err := filepath.EvalSymlinks(path)
				if err == nil && fsutil.IsWithin(real, resolved) && !fsutil.IsWithin(checkout, path) {
					link = path
				}
			}
			if link != "" {
				return link
			}
		}
	}
	return ""
}
