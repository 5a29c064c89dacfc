package git

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Setting is an entry of the configuration. Both its key and its value may hold a secret.
type Setting struct {
	Key, Value string // the key's section and last name are in lower case
}

// Settings returns the user's configuration in git's order, with the entries of each included file after its directive. It omits what
// the GIT_CONFIG_SYSTEM, GIT_CONFIG_GLOBAL and GIT_CONFIG_COUNT variables cannot replace, such as Xcode's file or a calling git's -c.
func (r Runner) Settings(ctx context.Context) (settings []Setting, err error) {
	r.Env, r.Spool = append(slices.Clip(r.Env), "GIT_CONFIG_PARAMETERS="), ""
	out, err := r.Run(ctx, "config", "-z", "--list", "--show-scope")
	for fields := range slices.Chunk(SplitNul(out), 2) {
		if len(fields) == 2 && slices.Contains([]string{"system", "global", "command"}, fields[0]) {
			key, value, hasValue := strings.Cut(fields[1], "\n")
			if !hasValue {
				value = "true"
			}
			settings = append(settings, Setting{key, value})
		}
	}
	return settings, err
}

// SettingsOfClone returns the Settings of a clone of a URL below dir, which is on no branch yet.
//
// It writes nothing in dir, which may be read-only, or which Bazel may be listing. Git matches `gitdir:` also against a repository's path
// as it was given, so an empty repository under the name DIR/../../tmp/x/.git stands for the clone.
func SettingsOfClone(ctx context.Context, dir, url string) ([]Setting, error) {
	clone, err := os.MkdirTemp("", "tfmirror-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(clone)
	for _, name := range []string{"objects", "refs"} {
		if err := os.MkdirAll(filepath.Join(clone, ".git", name), 0o700); err != nil {
			return nil, err
		}
	}
	if err := os.WriteFile(filepath.Join(clone, ".git", "HEAD"), []byte(strings.Repeat("1", 40)+"\n"), 0o600); err != nil {
		return nil, err
	}
	r := Runner{Dir: clone, Flags: []string{"--git-dir=" + pathThrough(dir, clone) + "/.git", "-c", "remote.origin.url=" + url}}
	settings, err := r.Settings(ctx)
	return slices.DeleteFunc(settings, func(s Setting) bool { return s.Key == "remote.origin.url" }), err
}

// pathThrough returns a path of target that begins with the real path of dir, if there is one: on Windows, the drives may differ.
func pathThrough(dir, target string) string {
	dir, _ = filepath.Abs(dir) // after a failure, Rel fails too
	dir, _ = filepath.EvalSymlinks(dir)
	if rest, err := filepath.Rel(dir, target); err == nil {
		return filepath.ToSlash(dir + "/" + rest)
	}
	return target
}

// Text returns the setting in the syntax of a file.
func (s Setting) Text() string {
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace
	section, name, _ := strings.Cut(s.Key, ".")
	if dot := strings.LastIndex(name, "."); dot >= 0 {
		section, name = section+` "`+escape(name[:dot])+`"`, name[dot+1:]
	}
	return fmt.Sprintf("[%s]\n%s = \"%s\"\n", section, name, escape(s.Value))
}
