package moduledata

import (
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// patterns are those of a tf_glob: * matches a part of a name, and ** any number of directories.
type patterns []string

// maxAlternatives bounds the expansion of braces.
const maxAlternatives = 64

var (
	innermostBraces = lazyregexp.New(`\{([^{}]*)\}`)
	// What Bazel lacks: classes, ? and escapes.
	narrowWildcard = lazyregexp.New(`\\.|\[(\\.|[^\]\\])+\]|\?`)
	// What it, or doublestar, would not take literally.
	specialCharacter = lazyregexp.New(`[*?\[\]{}()\\]+`)
)

// translate returns patterns, relative to the workspace, that match all that a fileset does. They match no more unless the fileset has
// a wildcard that Bazel lacks. Terraform then disregards the other files.
func translate(dir, pattern string) (all patterns) {
	if !doublestar.ValidatePattern(pattern) {
		return nil // the configuration is invalid
	}
	dir = specialCharacter.ReplaceAllString(dir, "*")
	for _, alternative := range expandBraces(narrowWildcard.ReplaceAllString(pattern, "?")) {
		names := strings.Split(alternative, "/")
		for i, name := range names {
			if name != "**" {
				names[i] = specialCharacter.ReplaceAllString(name, "*")
			}
		}
		names = slices.CompactFunc(names, func(a, b string) bool { return a == "**" && b == "**" })
		if joined := path.Join(dir, path.Join(names...)); joined != "." && joined != ".." && !strings.HasPrefix(joined, "../") {
			all = append(all, joined)
		}
	}
	return all
}

func expandBraces(pattern string) (done []string) {
	for queue := []string{pattern}; len(queue) > 0; queue = queue[1:] {
		if len(queue)+len(done) > maxAlternatives {
			fixed, _ := doublestar.SplitPattern(pattern)
			return []string{fixed + "/**"}
		}
		text := queue[0]
		at := innermostBraces.FindStringIndex(text)
		if at == nil {
			done = append(done, text)
			continue
		}
		for choice := range strings.SplitSeq(text[at[0]+1:at[1]-1], ",") {
			queue = append(queue, text[:at[0]]+choice+text[at[1]:])
		}
	}
	return done
}

// enter returns the patterns for the same files, relative to a directory below. It returns none if no file there can match.
func (all patterns) enter(dir string) patterns {
	if dir == "." {
		return all
	}
	for name := range strings.SplitSeq(dir, "/") {
		var next patterns
		for _, pattern := range all {
			if first, rest, _ := strings.Cut(pattern, "/"); first == "**" {
				next = append(next, pattern)
				pattern = rest // it may also stand for no directory
			}
			if first, rest, _ := strings.Cut(pattern, "/"); rest != "" && doublestar.MatchUnvalidated(first, name) {
				next = append(next, rest)
			}
		}
		all = buildtree.Sorted(next)
	}
	return all
}

// leave is the inverse of enter.
func (all patterns) leave(dir string) (outer patterns) {
	return xslices.Map(all, func(pattern string) string { return path.Join(specialCharacter.ReplaceAllString(dir, "*"), pattern) })
}
