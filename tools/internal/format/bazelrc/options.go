package bazelrc

import (
	"cmp"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// Line is a line of options.
type Line struct {
	Command string // such as common
	Config  string // what follows the colon in build:ci
	Words   []string

	// IsUncertain says that Bazel may not read the line, as in some of its releases.
	IsUncertain bool
}

// Values returns what follows each --name, after an equals sign or as the next word.
func (l Line) Values(name string) (values []string) {
	for i, word := range l.Words {
		if value, ok := strings.CutPrefix(word, name+"="); ok {
			values = append(values, value)
		} else if word == name && i+1 < len(l.Words) {
			values = append(values, l.Words[i+1])
		}
	}
	return values
}

// Options are the rc files of a workspace, in Bazel's order.
type Options struct {
	Lines []Line

	// IsUnclear says that Bazel may read other lines, as from a file whose path a script computes.
	IsUnclear bool

	// RelativeImports are paths that Bazel resolves from its working directory. Lines has those of the files in the workspace's top directory.
	RelativeImports []string

	workspace string
}

// scriptedFile finds an rc file that a script names. The path is empty unless it is absolute, and has no variable.
var scriptedFile = lazyregexp.New(`--bazelrc(?:[= ](?:"(/[^"$\\\x60]*)"|'(/[^']*)'|(/[\w./+@-]*))(?:\s|$))?`)

// Read passes each file to watch before it reads that file, which need not exist. scripts is the text of those that start Bazel, and may
// be empty. The options in it that select rc files may stand in any of its branches.
func Read(workspace, scripts string, watch func(file string)) Options {
	o := Options{workspace: workspace}
	mayBeSkipped := func(flag string) bool {
		return strings.Contains(scripts, flag) || strings.Contains(scripts, "--ignore_all_rc_files")
	}
	o.add([]string{"/etc/bazel.bazelrc"}, mayBeSkipped("--nosystem_rc"), watch)
	o.add([]string{filepath.Join(workspace, ".bazelrc")}, mayBeSkipped("--noworkspace_rc"), watch)
	o.add([]string{filepath.Join(os.Getenv("HOME"), ".bazelrc")}, mayBeSkipped("--nohome_rc"), watch)
	for line := range strings.Lines(scripts) {
		if strings.HasPrefix(strings.TrimSpace(line), "#") {
			continue
		}
		for _, match := range scriptedFile.FindAllStringSubmatch(line, -1) {
			if file := match[1] + match[2] + match[3]; file == "" {
				o.IsUnclear = true
			} else {
				o.add([]string{file}, true, watch)
			}
		}
	}
	for file := range strings.FieldsFuncSeq(os.Getenv("BAZELRC"), func(c rune) bool { return c == ',' }) {
		o.IsUnclear = o.IsUnclear || !filepath.IsAbs(file)
		o.add([]string{file}, true, watch)
	}
	return o
}

// add adds the last file of a chain of imports.
func (o *Options) add(chain []string, isUncertain bool, watch func(file string)) {
	watch(chain[len(chain)-1])
	for text := range strings.Lines(read(chain[len(chain)-1])) {
		words := wordsOf(text)
		if len(words) < 2 {
			continue
		}
		if words[0] != "import" && !strings.HasPrefix(words[0], "try-import") {
			command, config, _ := strings.Cut(words[0], ":")
			o.Lines = append(o.Lines, Line{Command: command, Config: config, Words: words[1:], IsUncertain: isUncertain})
			continue
		}
		name, isInWorkspace := strings.CutPrefix(words[len(words)-1], "%workspace%/")
		isRelative := !isInWorkspace && !filepath.IsAbs(name)
		if isRelative {
			o.RelativeImports = append(o.RelativeImports, name)
		}
		if file := resolve(o.workspace, name); slices.Contains(chain, file) {
			o.IsUnclear = true
		} else {
			o.add(append(slices.Clip(chain), file), isUncertain || isRelative || words[0] == "try-import-if-bazel-version", watch)
		}
	}
}

// wordsOf splits a line as Bazel does. Unlike in a shell, a comment may begin inside a word, and a quote need not be closed.
func wordsOf(line string) (words []string) {
	var word strings.Builder
	var quote rune
	var isEscaped bool
	for _, c := range strings.TrimSpace(line) + "\n" {
		switch {
		case isEscaped:
			word.WriteRune(c)
			isEscaped = false
		case c == '\\':
			isEscaped = true
		case c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case c == '\n', quote == 0 && (c == ' ' || c == '\t' || c == '#'):
			if word.Len() > 0 {
				words = append(words, word.String())
				word.Reset()
			}
			if c == '#' {
				return words
			}
		default:
			word.WriteRune(c)
		}
	}
	return words
}

// RepositoryCaches returns the caches that any line names, and those that Bazel has by default. Bazel tells its cache only through a
// further command, so these are guesses, and the caller has to compare checksums. tools/installer/short_command.sh guesses likewise.
func (o Options) RepositoryCaches() (caches []string) {
	home, name := os.Getenv("HOME"), os.Getenv("USER")
	if current, err := user.Current(); name == "" && err == nil {
		name = current.Username
	}
	var userRoots []string
	for _, line := range o.Lines {
		caches = append(caches, o.Paths(line, "--repository_cache")...)
		userRoots = append(userRoots, o.Paths(line, "--output_user_root")...)
	}
	for _, dir := range []string{cmp.Or(os.Getenv("XDG_CACHE_HOME"), home+"/.cache") + "/bazel", home + "/Library/Caches/bazel", "/var/tmp"} {
		userRoots = append(userRoots, filepath.Join(dir, "_bazel_"+name))
	}
	for _, dir := range userRoots {
		caches = append(caches, filepath.Join(dir, "cache/repos/v1"))
	}
	return caches
}

// Paths is Line.Values for an option that names a directory. The results are absolute.
func (o Options) Paths(line Line, name string) (paths []string) {
	for _, value := range line.Values(name) {
		if rest, isInHome := strings.CutPrefix(value, "~/"); isInHome {
			value = filepath.Join(os.Getenv("HOME"), rest)
		}
		if value != "" {
			paths = append(paths, resolve(o.workspace, strings.Replace(value, "%workspace%", o.workspace, 1)))
		}
	}
	return paths
}
