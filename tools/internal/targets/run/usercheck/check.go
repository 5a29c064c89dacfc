// Package usercheck turns a tf_check into a command.
package usercheck

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/mattn/go-shellwords"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/params"
	"rules_tf_mirror/tools/internal/support/process"
)

// Check is a tf_check as a parameter file describes it.
type Check struct {
	Name           string              `json:"name"`
	Tool           string              `json:"tool"` // a runfiles path
	Args           []Template          `json:"args"`
	Env            map[string]Template `json:"env"`
	NeedsProviders bool                `json:"needs_providers"`
}

// Template is a text with paths of runfiles.
type Template []Part

// Part has one of its members.
type Part struct {
	Text     string `json:"text,omitempty"`
	Runfiles string `json:"runfiles,omitempty"` // runfiles paths, quoted as for a shell
}

// Site is where a check runs.
type Site struct {
	Launcher *params.Target
	Dir      string
	Environ  process.Env
	Program  string // terraform or tofu
	Scratch  string // a private directory
}

// Command returns the command of a check, with more arguments after its own.
func (c Check) Command(site Site, more ...string) (*exec.Cmd, error) {
	tool, err := site.Launcher.Runfile(c.Tool)
	if err != nil {
		return nil, err
	}
	if info, err := os.Stat(tool); err == nil && info.Mode()&0o111 == 0 && runtime.GOOS != "windows" {
		return nil, fmt.Errorf("the tool of the check %s, %s, is not executable. Run `chmod +x` on it, or set executable = True in its http_file",
			c.Name, strings.TrimPrefix(c.Tool, "_main/"))
	}
	var args []string
	for _, template := range c.Args {
		words, err := template.expand(site.Launcher)
		if err != nil {
			return nil, err
		}
		args = append(args, words...)
	}
	cmd := exec.Command(tool, append(args, more...)...)
	cmd.Dir = site.Dir
	cmd.Env, err = c.environment(site)
	return cmd, err
}

func (c Check) environment(site Site) (process.Env, error) {
	environ := site.Environ.Without("RUNFILES_DIR=", "RUNFILES_MANIFEST_FILE=").With("PWD", site.Dir)
	environ = append(environ, site.Launcher.RunfilesEnv()...)
	for _, name := range slices.Sorted(maps.Keys(c.Env)) {
		words, err := c.Env[name].expand(site.Launcher)
		if err != nil {
			return nil, err
		}
		environ = environ.With(name, strings.Join(words, " "))
	}
	path, err := linkProgram(site)
	if err != nil {
		return nil, err
	}
	if rest := environ.Get("PATH"); rest != "" {
		path += string(filepath.ListSeparator) + rest
	}
	return environ.With("PATH", path), nil
}

// linkProgram returns a directory that has the pinned program under both names. Tools such as Terratest try both, and would
// otherwise prefer whichever the machine has installed.
func linkProgram(site Site) (dir string, err error) {
	dir = filepath.Join(site.Scratch, "bin")
	for _, name := range []string{"terraform", "tofu"} {
		if runtime.GOOS == "windows" {
			name += ".exe"
		}
		if link := filepath.Join(dir, name); !fsutil.Exists(link) {
			if err := fsutil.Link(site.Program, link); err != nil {
				return "", err
			}
		}
	}
	return dir, nil
}

// expand returns one word, or a word for each file if the template has nothing but runfiles.
func (t Template) expand(launcher *params.Target) ([]string, error) {
	var word strings.Builder
	for _, part := range t {
		paths, err := part.locate(launcher)
		if err != nil {
			return nil, err
		}
		if len(t) == 1 && len(paths) > 0 {
			return paths, nil
		}
		word.WriteString(part.Text + strings.Join(paths, " "))
	}
	return []string{word.String()}, nil
}

func (p Part) locate(launcher *params.Target) (paths []string, err error) {
	names, err := shellwords.Parse(p.Runfiles)
	if err != nil {
		return nil, fmt.Errorf("invalid list of runfiles %q: %w", p.Runfiles, err)
	}
	for _, name := range names {
		path, err := launcher.Runfile(name)
		if err != nil {
			return nil, err
		}
		paths = append(paths, path)
	}
	return paths, nil
}
