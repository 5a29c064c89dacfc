package client

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"rules_tf_mirror/tools/internal/support/textfile"
)

// netrc maps a machine to its fields, such as login and password. The default entry has the empty name.
//
// Bazel downloads packages with the same file, so its rules apply, which the Go libraries do not follow: the last entry
// of a machine wins, and quotes and # are ordinary characters in a value.
type netrc map[string]map[string]string

// parseNetrc skips unknown tokens, which belong to other users of the file.
func parseNetrc(text string) netrc {
	entries, entry := netrc{}, map[string]string{}
	keyword, inMacro := "", false
	for _, line := range splitLines(text) {
		words := strings.Fields(line)
		if inMacro = inMacro && len(words) > 0; inMacro || strings.HasPrefix(line, "#") {
			continue
		}
		for _, word := range words {
			if keyword == "" && word[0] == '#' {
				break
			}
			switch {
			case keyword == "machine":
				entry = map[string]string{}
				entries[word], keyword = entry, ""
			case keyword != "":
				inMacro = inMacro || keyword == "macdef"
				entry[keyword], keyword = word, ""
			case word == "default":
				entry = map[string]string{}
				entries[""] = entry
			case word == "machine", word == "login", word == "password", word == "account", word == "macdef":
				keyword = word
			}
		}
	}
	return entries
}

// authorization returns the header value for a target, or "". Terraform matches host:port, and Bazel the host alone.
func (n netrc) authorization(to target) string {
	names := []string{to.url.Host, to.url.Hostname(), ""}
	if to.rewritten {
		names = names[1:]
	}
	for _, name := range names {
		switch entry := n[name]; {
		case entry == nil:
		case entry["login"] == "" && entry["password"] == "":
			return ""
		case entry["login"] == "" && !to.rewritten: // as Bazel's use_netrc; its URL rewriter always sends Basic
			return bearer(entry["password"])
		default:
			return basic(entry["login"], entry["password"])
		}
	}
	return ""
}

// readNetrc reads the first netrc file that exists.
func readNetrc(getenv func(string) string) (netrc, error) {
	for _, path := range netrcPaths(runtime.GOOS, getenv) {
		// Docker creates a directory when asked to mount a missing file.
		if info, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) || err == nil && info.IsDir() {
			continue
		}
		text, err := textfile.Read(path)
		if err = cmp.Or(err, textfile.CheckEncodingNoBOM(text)); err != nil {
			return nil, final("cannot read the netrc file %s: %v\nCorrect it, or set NETRC to another file", path, err)
		}
		return parseNetrc(string(text)), nil
	}
	return nil, nil
}

func netrcPaths(goos string, getenv func(string) string) []string {
	switch profile := getenv("USERPROFILE"); {
	case getenv("NETRC") != "":
		return []string{getenv("NETRC")}
	case goos == "windows" && profile != "":
		return []string{filepath.Join(profile, ".netrc"), filepath.Join(profile, "_netrc")} // Bazel's, then Terraform's
	case goos != "windows" && getenv("HOME") != "":
		return []string{filepath.Join(getenv("HOME"), ".netrc")}
	}
	return nil
}

// splitLines splits at LF, CRLF and CR, as Java does.
func splitLines(text string) []string {
	return strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n")
}
