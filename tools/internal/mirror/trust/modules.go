package trust

import (
	"fmt"
	"slices"
	"strings"
)

// ChangedModules returns the keys of the exceptions that may name a remote module, as written.
func (p Policy) ChangedModules() []string { return p.changedModules }

// ChangedLine returns the line of tf.download that accepts other content for a key.
func ChangedLine(key string) string { return exceptionLine(key, reasonChanged) }

// addModuleException notes a key that may name a remote module, and reports whether it can name nothing else. "acme/net/aws:1.2.3" can
// also be a provider on a host without a dot.
func (p *Policy) addModuleException(key string, reasons []string) (isModule bool, err error) {
	parts := strings.Split(key, "/")
	isURL := strings.Contains(key, "://") || strings.ContainsAny(key, "?@")
	isVersioned := strings.Contains(parts[len(parts)-1], ":")
	isModule = isURL || len(parts) > 3
	isShort := len(parts) == 3 && !strings.ContainsAny(parts[0], ".:") && parts[0] != "localhost"
	isValid := slices.Equal(reasons, []string{reasonChanged}) && (isURL || isVersioned)
	switch {
	case isValid && (isModule || isShort):
		p.changedModules = append(p.changedModules, key)
	case isModule:
		err = fmt.Errorf(`%q is not a provider. A module accepts only the reason "changed", and its key includes the ref or version, as in %s`,
			key, ChangedLine("acme/net/aws:1.2.3"))
	}
	return isModule, err
}
