package cliconfig

import (
	"cmp"
	"io/fs"
	"os"
	"os/user"
	"runtime"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// System is everything that Load looks at, so that each system's rules can be tested on any other.
type System struct {
	GOOS, GOARCH string
	Environ      []string // NAME=value, as os.Environ; of duplicates the last counts
	Home         string   // the account's home directory, for where HOME is not set; may be empty

	ReadFile func(path string) ([]byte, error)
	ReadDir  func(path string) ([]fs.DirEntry, error) // sorted by name
	Stat     func(path string) (fs.FileInfo, error)
}

// ThisSystem returns the system that this process runs on.
func ThisSystem(environ []string) System {
	s := System{
		GOOS: runtime.GOOS, GOARCH: runtime.GOARCH, Environ: environ,
		ReadFile: textfile.Read, ReadDir: os.ReadDir, Stat: os.Stat,
	}
	if account, err := user.Current(); err == nil {
		s.Home = account.HomeDir
	}
	return s
}

// env returns a variable's value, empty where it is not set. Names of variables have no case on Windows.
func (s System) env(name string) string {
	value := ""
	for _, pair := range s.Environ {
		key, v, _ := strings.Cut(pair, "=")
		if key == name || s.GOOS == "windows" && strings.EqualFold(key, name) {
			value = v
		}
	}
	return value
}

// xdg returns a variable that only OpenTofu looks at for its own files, and not on Windows.
func (s System) xdg(tool provider.Tool, name string) string {
	if tool != provider.OpenTofu || s.GOOS == "windows" {
		return ""
	}
	return s.env(name)
}

// join returns the path of something below a directory, with the system's separator. If the directory is not known, the
// path is not known either, and both are empty.
func (s System) join(dir string, elements ...string) string {
	separator := "/"
	if s.GOOS == "windows" {
		separator = `\`
	}
	if dir == "" {
		return ""
	}
	return strings.Join(append([]string{strings.TrimRight(dir, separator)}, elements...), separator)
}

func (s System) isDir(path string) bool {
	info, err := s.Stat(path)
	return err == nil && info.IsDir()
}

// home returns the home directory, empty where there is none.
func (s System) home() string {
	if s.GOOS == "windows" {
		return cmp.Or(s.env("USERPROFILE"), s.Home)
	}
	return cmp.Or(s.env("HOME"), s.Home)
}

// base returns the directory of the tools' own files: the home directory, on Windows the roaming application data.
func (s System) base() string {
	if s.GOOS == "windows" {
		return cmp.Or(s.env("APPDATA"), s.join(s.home(), "AppData", "Roaming"))
	}
	return s.home()
}

// mainFile returns the main configuration file, which need not exist.
func (s System) mainFile(tool provider.Tool) string {
	terraform, tofu := s.join(s.base(), ".terraformrc"), s.join(s.base(), ".tofurc")
	if s.GOOS == "windows" {
		terraform, tofu = s.join(s.base(), "terraform.rc"), s.join(s.base(), "tofu.rc")
	}
	if tool == provider.OpenTofu {
		for _, path := range []string{tofu, terraform, s.join(s.xdg(tool, "XDG_CONFIG_HOME"), "opentofu", "tofurc")} {
			if _, err := s.Stat(path); err == nil {
				return path
			}
		}
	}
	return terraform
}

// dotDir returns ~/.terraform.d.
func (s System) dotDir() string {
	if s.GOOS == "windows" {
		return s.join(s.base(), "terraform.d")
	}
	return s.join(s.base(), ".terraform.d")
}

// configDir returns the directory whose *.tfrc files count.
func (s System) configDir(tool provider.Tool) string {
	if dir := s.dotDir(); s.isDir(dir) {
		return dir
	}
	return s.join(s.xdg(tool, "XDG_CONFIG_HOME"), "opentofu")
}

// pluginDirs returns the directories of the tools' own that may hold plugins and credentials helpers.
func (s System) pluginDirs(tool provider.Tool) []string {
	dirs := []string{s.join(s.dotDir(), "plugins"), s.join(s.xdg(tool, "XDG_DATA_HOME"), "opentofu", "plugins")}
	return slices.DeleteFunc(dirs, func(dir string) bool { return dir == "" })
}

// impliedMirrors returns the mirrors that count without a provider_installation block, as far as they exist. The first
// one is relative to the current directory. Both tools use terraform's name in the directories that the system has for
// data of applications.
func (s System) impliedMirrors(tool provider.Tool) []string {
	dirs := append([]string{s.join("terraform.d", "plugins")}, s.pluginDirs(tool)...)
	switch s.GOOS {
	case "windows":
		for _, data := range []string{s.base(), cmp.Or(s.env("ProgramData"), `C:\ProgramData`)} {
			dirs = append(dirs, s.join(data, "HashiCorp", "Terraform", "plugins"))
		}
	case "darwin":
		dirs = append(dirs, s.join(s.home(), "Library", "Application Support", "io.terraform", "plugins"),
			"/Library/Application Support/io.terraform/plugins")
	default:
		data := cmp.Or(s.env("XDG_DATA_HOME"), s.join(s.home(), ".local", "share"))
		shared := cmp.Or(s.env("XDG_DATA_DIRS"), "/usr/local/share:/usr/share")
		for _, dir := range append([]string{data}, strings.Split(shared, ":")...) {
			dirs = append(dirs, s.join(dir, "terraform", "plugins"))
		}
	}
	return slices.DeleteFunc(dirs, func(dir string) bool { return !s.isDir(dir) })
}
