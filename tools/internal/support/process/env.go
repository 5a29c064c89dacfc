package process

import (
	"os"
	"runtime"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/xslices"
)

// Env is an environment, as os.Environ returns it. Its methods return copies.
type Env []string

// cutName returns the value of a variable if it has this name. Names have no case on Windows.
func cutName(variable, name string) (value string, found bool) {
	key, value, _ := strings.Cut(variable, "=")
	if runtime.GOOS == "windows" {
		return value, strings.EqualFold(key, name)
	}
	return value, key == name
}

// Get returns the value of a variable, which is empty if it is not set.
func (e Env) Get(name string) string {
	for _, variable := range slices.Backward(e) {
		if value, found := cutName(variable, name); found {
			return value
		}
	}
	return ""
}

// With sets a variable.
func (e Env) With(name, value string) Env {
	others := slices.DeleteFunc(slices.Clone(e), func(variable string) bool {
		_, found := cutName(variable, name)
		return found
	})
	return append(others, name+"="+value)
}

// Without removes the variables with these prefixes.
func (e Env) Without(prefixes ...string) Env {
	return slices.DeleteFunc(slices.Clone(e), func(variable string) bool { return hasAnyPrefix(variable, prefixes) })
}

// Only returns the variables with these prefixes, sorted. It is nil if there are none.
func (e Env) Only(prefixes ...string) (found Env) {
	found = xslices.Filter(e, func(variable string) bool { return hasAnyPrefix(variable, prefixes) })
	slices.Sort(found)
	return found
}

// Export sets each variable in this process. It is only for a process that goes on in the role of another program, instead of
// replacing itself with that program: every lookup and every child must then see what an exec would have given it.
func (e Env) Export() error {
	for _, variable := range e {
		name, value, hasValue := strings.Cut(variable, "=")
		if name == "" || !hasValue { // a caller may pass such an entry, but Setenv would refuse or change it
			continue
		}
		if err := os.Setenv(name, value); err != nil {
			return err
		}
	}
	return nil
}

// ForPlugins replaces a TMPDIR that is too long for the sockets of plugins.
func (e Env) ForPlugins() Env {
	if runtime.GOOS == "windows" || len(e.Get("TMPDIR")) <= maxTempDir {
		return e
	}
	return e.With("TMPDIR", "/tmp")
}

func hasAnyPrefix(text string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}
