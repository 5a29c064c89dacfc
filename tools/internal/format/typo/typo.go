// Package typo finds the comments of a BUILD file that are meant as directives of sync, and would have no effect.
//
// A comment that is clearly addressed to sync, such as `# tf:enviroments`, counts if its name resembles a directive's. One that may be
// prose or belong to another tool, such as `# tf: root …` or `# gazelle:root …`, counts only if its value suits that directive too.
package typo

import (
	"fmt"
	"slices"
	"strings"

	"github.com/agext/levenshtein"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Mistake is a comment that misses a directive.
type Mistake struct {
	Line  int
	Meant string // the name of the directive, such as "root"

	written     string // the comment without its value, which may be secret
	isGazelle   bool   // it has Gazelle's prefix
	isMisplaced bool   // it is spelled correctly, inside or after a statement
	isWrapped   bool   // it continues the directive in the line above
	space       rune   // an unusual space that hides the directive, or 0
}

// String returns the cause and the fix.
func (m Mistake) String() string {
	if m.space != 0 {
		return fmt.Sprintf("the directive %s has a no-break or invisible space (%U). Replace it with an ordinary space", m.Meant, m.space)
	}
	if m.isMisplaced {
		return fmt.Sprintf("%s has no effect inside a rule or after one. Move it to a line of its own, between the rules", m.written)
	}
	if m.isWrapped {
		return "tf:environments cannot continue on a second line. Join the lines, or disable this one with a second #"
	}
	prefix := "tf:"
	if m.isGazelle && own[m.Meant] != nil {
		prefix = "gazelle:tf_"
	}
	return fmt.Sprintf("%q is not a directive. Did you mean `# %s%s`?", m.written, prefix, m.Meant)
}

var (
	settingsValue = lazyregexp.New(`^["']?(envs|name|workspace|var_files|backend_files|tfvars|backend_config)=`)
	toggleValue   = lazyregexp.New(`^(true|false)?$`)
	unitsValue    = lazyregexp.New(`^(true|false|listed)?$`)
	pathValue     = lazyregexp.New(`^\S*[/*]\S*$`)
	labelsValue   = lazyregexp.New(`^((//|:|@)\S+\s*)+$`)
)

const environments = "environments"

// own has the directives of sync, each with the values that are unlikely to be prose.
var own = map[string]*lazyregexp.Regexp{
	environments: settingsValue, "root": pathValue, "fixture": pathValue, "external_state": pathValue,
	"infer_order": toggleValue, "terragrunt": unitsValue, "checks": labelsValue, "plan_checks": labelsValue,
}

// Shared are those of Gazelle's directives that can also be addressed to sync alone.
var Shared = []string{"exclude", "ignore", "alias_kind", "map_kind", "resolve", "resolve_regexp"}

// TopLevelComments returns the comments that can be directives, in order. Like Gazelle, sync reads no others.
func TopLevelComments(f *build.File) (comments []build.Comment) {
	for _, statement := range f.Stmt {
		comments = append(append(comments, statement.Comment().Before...), statement.Comment().After...)
	}
	return comments
}

// Find returns the mistakes in a BUILD file, in order.
func Find(f *build.File) (mistakes []Mistake) {
	isRead := map[build.Position]bool{}
	var previous build.Comment
	for _, comment := range TopLevelComments(f) {
		isRead[comment.Start] = true
		if continues(comment, previous) {
			mistakes = append(mistakes, Mistake{Line: comment.Start.Line, Meant: environments, isWrapped: true})
		}
		previous = comment
	}
	build.Walk(f, func(e build.Expr, _ []build.Expr) {
		for _, comment := range commentsOf(e) {
			if m, isMistake := inspect(comment.Token, isRead[comment.Start]); isMistake {
				m.Line = comment.Start.Line
				mistakes = append(mistakes, m)
			}
		}
	})
	slices.SortFunc(mistakes, func(a, b Mistake) int { return a.Line - b.Line })
	return mistakes
}

// inspect returns the mistake in one comment. isRead says whether sync would read a directive in its place.
func inspect(comment string, isRead bool) (m Mistake, isMistake bool) {
	if m, isMistake = examineSpaces(comment); isMistake {
		return m, true
	}
	comment = unusualSpace.ReplaceAllString(comment, " ")
	if m, isMistake = examine(comment, isRead); isMistake || isDirective(comment) {
		return m, isMistake
	}
	return examineLoosely(comment)
}

var (
	// unusualSpace matches the spaces that come with text from a web page or a chat: no-break, typographic and zero-width ones.
	unusualSpace = lazyregexp.New(`[^\PZ ]|\p{Cf}`)
	// hidingSpace finds one before a directive, or a zero-width one before its value. Others after the name count as spaces.
	hidingSpace = lazyregexp.New(`^#\s*([^\PZ ]|\p{Cf})|^#\s*\w+:\w+[\s\pZ]*(\p{Cf})`)
	// spaceInExclude finds one that Gazelle takes for a part of the path.
	spaceInExclude = lazyregexp.New(`^#\s*gazelle:exclude\s*([^\PZ ])`)
)

// examineSpaces finds a comment that looks like a directive, and would be one without its unusual spaces.
func examineSpaces(comment string) (m Mistake, isMistake bool) {
	if groups := spaceInExclude.FindStringSubmatch(comment); groups != nil {
		return Mistake{Meant: "exclude", space: []rune(groups[1])[0]}, true
	}
	groups := hidingSpace.FindStringSubmatch(comment)
	if groups == nil {
		return Mistake{}, false
	}
	found := groups[1] + groups[2]
	plain := unusualSpace.ReplaceAllString(comment, " ")
	if !isDirective(plain) {
		return Mistake{}, false
	}
	return Mistake{Meant: wellFormed.FindStringSubmatch(plain)[2], space: []rune(found)[0]}, true
}

// continues reports whether a comment has further settings for a tf:environments directly above it.
func continues(comment, previous build.Comment) bool {
	groups := wellFormed.FindStringSubmatch(previous.Token)
	isBelow := groups != nil && groups[2] == environments && comment.Start.Line == previous.Start.Line+1
	return isBelow && settingsValue.MatchString(strings.TrimSpace(strings.TrimPrefix(comment.Token, "#")))
}

func commentsOf(e build.Expr) []build.Comment {
	comments := slices.Concat(e.Comment().Before, e.Comment().Suffix, e.Comment().After)
	if call, ok := e.(*build.CallExpr); ok {
		comments = append(comments, call.End.Before...)
	}
	return comments
}

var (
	// attempt splits a comment into what resembles Gazelle's prefix, what resembles ours, a name, and the rest. It does not
	// match after a second #, which disables a directive.
	attempt = lazyregexp.New(`(?i)^#\s*(?:(g\w+)\s*:+\s*)?(tf\s*:+\s*(?:tf_)?|tf[_.-])?([a-z][\w-]*)(.*)$`)
	// wellFormed matches the start of a directive. Its groups are the prefix and the name.
	wellFormed = lazyregexp.New(`^#\s*(gazelle:tf_|tf:tf_|tf:)(\w+)(?:$|[^\w=:-]|:\S)`)
)

func isDirective(comment string) bool {
	groups := wellFormed.FindStringSubmatch(comment)
	if groups == nil {
		return false
	}
	return own[groups[2]] != nil || groups[1] == "tf:" && slices.Contains(Shared, groups[2])
}

func examine(comment string, isRead bool) (m Mistake, isMistake bool) {
	groups := attempt.FindStringSubmatch(strings.TrimSpace(comment))
	if groups == nil {
		return Mistake{}, false
	}
	tool, marker, name, rest := strings.ToLower(groups[1]), strings.ToLower(groups[2]), strings.ToLower(groups[3]), groups[4]
	isForOtherTool := tool != "" && !Resembles(tool, "gazelle")
	if isForOtherTool || tool+marker == "" {
		return Mistake{}, false
	}
	value := strings.TrimSpace(strings.TrimLeft(rest, ":="))
	m = Mistake{Meant: nearest(name), isGazelle: tool != ""}
	m.written = strings.TrimLeft(strings.TrimSuffix(groups[0], strings.TrimLeft(rest, ":=")), "# \t")
	if isDirective(comment) {
		m.isMisplaced = true
		return m, !isRead
	}
	isAddressed := marker != "" && tool != "" || strings.HasPrefix(marker, "tf:") && !strings.ContainsAny(marker, " \t")
	if isAddressed && m.Meant == "" && settingsValue.MatchString(value) {
		m.Meant = environments
	}
	if isAddressed {
		return m, m.Meant != ""
	}
	return m, own[m.Meant] != nil && own[m.Meant].MatchString(value)
}

// looseAttempt splits a comment into any names of the tools with any punctuation, a name, and a value.
var looseAttempt = lazyregexp.New(`(?i)^#\s*((?:@?(?:gazelle|terraform|(?:open)?tofu|(?:rules_)?tf(?:_?mirror)?)[\s:_./-]*)*)` +
	`([a-z][\w-]*)(?:[\s:=]+(.*))?$`)

// examineLoosely finds the comments whose prefix is wrong or lacks its colon, such as `# terraform:environments envs=a`.
func examineLoosely(comment string) (m Mistake, isMistake bool) {
	groups := looseAttempt.FindStringSubmatch(strings.TrimSpace(comment))
	if groups == nil {
		return Mistake{}, false
	}
	prefix, name, value := strings.ToLower(groups[1]), groups[2], groups[3]
	m = Mistake{Meant: nearest(strings.ToLower(name)), written: groups[1] + name, isGazelle: strings.HasPrefix(prefix, "gazelle")}
	// "Terraform root envs/prod" is prose, and gazelle:root is another tool's. Settings and names with an underscore are neither.
	isUnmistakable := m.Meant == environments || prefix != "" && strings.Contains(m.Meant, "_")
	isOneWord := strings.Contains(prefix, ":") && !strings.ContainsAny(prefix, " \t")
	isAddressed := m.isGazelle && strings.Contains(prefix, "tf") || !m.isGazelle && isOneWord
	return m, (isUnmistakable || isAddressed) && own[m.Meant] != nil && own[m.Meant].MatchString(value)
}

// nearest returns the directive that a name resembles, or "". No two directives are near enough for a name to resemble both.
func nearest(name string) string {
	name = strings.ReplaceAll(name, "-", "_")
	if name == "env" || name == "envs" {
		return environments
	}
	for directive := range own {
		if Resembles(name, directive) {
			return directive
		}
	}
	return xslices.Find(Shared, func(directive string) bool { return Resembles(name, directive) })
}

// Resembles allows one wrong letter, and two if they are swapped or the word is long. The second never turns include into exclude.
func Resembles(written, word string) bool {
	const longWord = 7
	switch levenshtein.Distance(written, word, nil) {
	case 0, 1:
		return true
	case 2:
		isSwap := slices.Equal(slices.Sorted(slices.Values([]byte(written))), slices.Sorted(slices.Values([]byte(word))))
		return isSwap || len(word) >= longWord && written[0] == word[0]
	}
	return false
}
