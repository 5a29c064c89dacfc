package process

import (
	"os"
	"runtime"
)

// maxTempDir leaves room for the name of a plugin's socket, whose path is limited to 103 bytes on macOS and 107 on Linux.
const maxTempDir = 70

// TempDir returns a directory for temporary files whose path is short enough for Unix sockets.
func TempDir() string {
	if dir := os.TempDir(); runtime.GOOS == "windows" || len(dir) <= maxTempDir {
		return dir
	}
	return "/tmp"
}

// Environ returns the environment for a tool that starts plugins, without the variables whose names have these prefixes.
func Environ(without ...string) []string { return Env(os.Environ()).Without(without...).ForPlugins() }
