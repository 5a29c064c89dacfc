package module

import (
	"bytes"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// A package has the files of a checkout, in which the attribute eol=crlf has converted line endings. Terragrunt's store takes files from
// the commit instead. This file undoes that conversion without Git, which a bundle's machine may lack.

// CommittedFiles returns the content that Git stores for those files of a checkout whose line endings it has converted, by name.
//
// Git leaves a file as it is that was committed with CRLF before it had the attribute. Only the commit's object, if there is one,
// shows that.
func CommittedFiles(dir string, object []byte) (map[string][]byte, error) {
	files, err := readTree(dir)
	if err != nil {
		return nil, err
	}
	rules := readAttributes(files)
	committed := map[string][]byte{}
	for name, file := range files {
		attributes := rules.of(name)
		if info, err := os.Lstat(file); attributes["eol"] != "crlf" || attributes["text"] == unset || err != nil || !info.Mode().IsRegular() {
			continue
		}
		content, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		lines := bytes.Count(content, []byte("\r\n"))
		mayBeBinary := bytes.IndexByte(content, 0) >= 0 || bytes.Count(content, []byte("\r")) > lines
		if lines > 0 && lines == bytes.Count(content, []byte("\n")) && !(attributes["text"] == "auto" && mayBeBinary) {
			committed[name] = bytes.ReplaceAll(content, []byte("\r\n"), []byte("\n"))
		}
	}
	if len(committed) > 0 && object != nil {
		if isUnconverted, err := hasTree(object, dir, nil); isUnconverted || err != nil {
			return nil, err
		}
	}
	return committed, nil
}

// unset is the value of an attribute that is written with a minus.
const unset = "-"

// attributeRules has the lines of a package's .gitattributes files.
type attributeRules struct {
	byDir  map[string][]attributeLine
	macros map[string][]string
}

type attributeLine struct {
	pattern string // for doublestar, relative to the file's directory
	words   []string
}

var attributeSyntax = lazyregexp.New(`(?m)^[ \t]*("(?:[^"\\\n]|\\.)*"|[^#!\s]\S*)[ \t]+(.*)$`)

func readAttributes(files tree) attributeRules {
	rules := attributeRules{byDir: map[string][]attributeLine{}, macros: map[string][]string{"binary": {"-text"}}}
	for name, file := range files {
		if path.Base(name) != ".gitattributes" {
			continue
		}
		for _, line := range attributeSyntax.FindAllStringSubmatch(strings.TrimPrefix(fsutil.Load(file), "\ufeff"), -1) {
			dir, pattern, words := path.Dir(name), line[1], strings.Fields(line[2])
			if macro, isMacro := strings.CutPrefix(pattern, "[attr]"); !isMacro {
				rules.byDir[dir] = append(rules.byDir[dir], attributeLine{globOf(pattern), words})
			} else if dir == "." {
				rules.macros[macro] = words
			}
		}
	}
	return rules
}

func globOf(pattern string) string {
	if unquoted, err := strconv.Unquote(pattern); err == nil && pattern[0] == '"' {
		pattern = unquoted
	}
	pattern = strings.NewReplacer("{", `\{`, "}", `\}`).Replace(pattern)
	if !strings.Contains(pattern, "/") {
		return "**/" + pattern
	}
	return strings.TrimPrefix(pattern, "/")
}

// of returns the attributes of a file. As in Git, the last word wins, and a directory wins over its parent.
func (r attributeRules) of(name string) map[string]string {
	attributes := map[string]string{}
	for dir := name; dir != "."; {
		dir = path.Dir(dir)
		lines := r.byDir[dir]
		for _, line := range slices.Backward(lines) {
			if doublestar.MatchUnvalidated(line.pattern, strings.TrimPrefix(name, dir+"/")) {
				r.add(attributes, line.words)
			}
		}
	}
	return attributes
}

// add sets those attributes that are not decided yet.
func (r attributeRules) add(attributes map[string]string, words []string) {
	for _, word := range slices.Backward(words) {
		name, value, hasValue := strings.Cut(word, "=")
		isSet := !hasValue
		if strings.HasPrefix(name, unset) || strings.HasPrefix(name, "!") {
			name, value, isSet = name[1:], name[:1], false
		}
		if _, isDecided := attributes[name]; isDecided {
			continue
		}
		if attributes[name] = value; isSet {
			r.add(attributes, r.macros[name])
		}
	}
}
