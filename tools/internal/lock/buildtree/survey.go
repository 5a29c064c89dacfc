package buildtree

import (
	"bytes"
	"context"
	"io/fs"
	"os"
	"path"
	"slices"
	"syscall"

	"golang.org/x/text/unicode/norm"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// In a monorepo, most directories have nothing to do with Terraform. Gazelle's walk would parse their BUILD files, and match each of their
// files against patterns. So the lock target first takes a survey, which only lists names and searches BUILD files for a few words.
//
// A directory is related if it has a file that may be Terraform's, or a BUILD file that may address us. So are the directories above it.
// The walk skips all others. A label can still name one of them, and Tree.Dir then walks the whole workspace after all.
//
// Outside the requirements, the survey does not even list a tracked directory unless Git tracks a file of Terraform in it or below it. That
// does not hold for a workspace with our rules, a stack file or the directive tf:terragrunt, because a root, a provider, a template or a
// locked unit can then be anywhere.

var (
	// addressingWords occur in our directives and loads, and in any macro that may declare a root.
	addressingWords = []string{"tf:", "module =", "module=", "gazelle:follow"}
	ourRules        = lazyregexp.New(`tf_(module|root_module|provider)\b`)
	unitsDirective  = lazyregexp.New(`tf[:_]\s*terragrunt`)

	// Other rules begin with tf_ too, such as TensorFlow's tf_cc_test. So that prefix counts only before the names of our rules and
	// targets, and in a comment, which may be a misspelled directive.
	ourNames        = lazyregexp.New(`tf_(module|root|provider|requirements|check|glob|data)`)
	prefixInComment = lazyregexp.New(`#.*tf_`)

	// The survey follows no link, and does not know other names for tf_provider.
	beyondSurvey = lazyregexp.New(`gazelle:follow|(alias|map)_kind.*\btf_provider\b`)
)

// MayAddressUs reports whether the text of a BUILD file may have one of our rules or directives.
func MayAddressUs(text []byte) bool {
	has := func(word string) bool { return bytes.Contains(text, []byte(word)) }
	return slices.ContainsFunc(addressingWords, has) || has("tf_") && (ourNames.Match(text) || prefixInComment.Match(text))
}

type survey struct {
	top    string
	listed Patterns // the directories that are listed whatever Git tracks there

	related       map[string]bool
	unlisted      map[string]bool
	untracked     []string // files and directories, whose own directory is tracked
	untrackedDirs []string
	ignored       map[string]bool // nil until the tracked directories are listed

	readsAnyUnit bool // also outside the requirements
	hasRules     bool
	isInadequate bool
	buffer       []byte
}

// findRelated returns a survey. That has no related directories if all have to be walked.
func findRelated(ctx context.Context, o Options, tracked trackedFiles) (s *survey, err error) {
	if r := o.OnlyFor; r != nil && len(tracked.names) > 0 {
		s, err = takeSurvey(ctx, o.Dir, *r, tracked)
		if err == nil && (s.readsAnyUnit || s.hasRules) && !s.listed.Match(".") {
			s, err = takeSurvey(ctx, o.Dir, Requirements{append(Patterns{"."}, r.Patterns...), r.Paths}, tracked)
		}
		if err != nil || !s.isInadequate {
			return s, err
		}
	}
	s = &survey{}
	s.ignored, err = ignoredAmong(ctx, o.Dir, []string{"."})
	return s, err
}

func takeSurvey(ctx context.Context, top string, r Requirements, tracked trackedFiles) (s *survey, err error) {
	s = &survey{
		top: top, listed: slices.Concat(r.Patterns, findSubmodules(top)), related: map[string]bool{".": true}, buffer: make([]byte, 256<<10),
		unlisted: map[string]bool{},
	}
	for _, name := range slices.Concat(s.listed, r.Paths) {
		s.relate(name)
	}
	s.list(".", tracked)
	if s.ignored, err = ignoredAmong(ctx, top, s.untracked); err != nil {
		return s, err
	}
	for _, dir := range s.untrackedDirs {
		s.enter(dir, trackedFiles{})
	}
	return s, nil
}

// list examines the entries of a directory, and enters those that are directories. tracked has the files below it.
func (s *survey) list(dir string, tracked trackedFiles) {
	entries, err := os.ReadDir(s.top + "/" + dir)
	isUnit := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return slices.Contains(filekind.UnitFiles, e.Name()) })
	if err != nil { // the walk reports it
		s.relate(dir)
	}
	for _, entry := range entries {
		switch base := entry.Name(); {
		case base == ".git":
		case entry.IsDir():
			name := path.Join(dir, base)
			if isUnit { // it matters whether a unit has subdirectories
				s.relate(name)
			}
			s.enter(name, tracked.below(base))
		default:
			s.examine(dir, base)
			if s.ignored == nil && !tracked.has(base) {
				s.untracked = append(s.untracked, path.Join(dir, base))
			}
		}
	}
}

func (s *survey) enter(dir string, tracked trackedFiles) {
	switch isUntracked := len(tracked.names) == 0; {
	case isUntracked && s.ignored == nil: // it may be huge, and ignored
		s.untracked = append(s.untracked, dir)
		s.untrackedDirs = append(s.untrackedDirs, dir)
	case s.ignored[dir+"/"]:
	case slices.Contains(filekind.ToolDirectories, path.Base(dir)):
		if s.ignored == nil { // Git tracks a part of it, and may ignore the rest
			s.untracked = append(s.untracked, dir)
		}
	case isUntracked, s.related[dir], s.listed.Match(dir), tracked.mayHaveTerraform():
		s.list(dir, tracked)
	default:
		s.unlisted[dir] = true
	}
}

func (s *survey) examine(dir, base string) {
	switch {
	case filekind.MayBeTerraform(base):
		s.relate(dir)
		s.readsAnyUnit = s.readsAnyUnit || base == filekind.StackFile
	case base == filekind.Inventory:
		s.hasRules = true
	case slices.Contains(fsutil.BuildFiles, base):
		if text, err := s.read(dir + "/" + base); err != nil || MayAddressUs(text) {
			s.relate(dir)
			s.hasRules = s.hasRules || ourRules.Match(text)
			s.readsAnyUnit = s.readsAnyUnit || unitsDirective.Match(text)
			s.isInadequate = s.isInadequate || beyondSurvey.Match(text)
		}
	}
}

// read returns the text of a file, which the next call overwrites. For a small file, it takes half the time of os.ReadFile.
func (s *survey) read(name string) ([]byte, error) {
	name = s.top + "/" + name
	if file, err := syscall.Open(name, syscall.O_RDONLY|syscall.O_CLOEXEC, 0); err == nil {
		defer syscall.Close(file)
		if size, err := syscall.Read(file, s.buffer); err == nil && size < len(s.buffer) {
			return s.buffer[:size], nil
		}
	}
	return os.ReadFile(name)
}

// relate marks a path, and the directories above it.
func (s *survey) relate(name string) {
	for ; !s.related[name]; name = path.Dir(name) {
		s.related[name] = true
		s.isInadequate = s.isInadequate || !norm.NFC.IsNormalString(name) // the walk may spell it differently; see asCommitted
	}
}

// isUnrelated reports whether the survey has left a directory out.
func (t *Tree) isUnrelated(dir string) bool { return t.related != nil && !t.related[dir] }
