// Package cliconfig reads the CLI configuration of terraform and tofu (~/.terraformrc and its relatives), and finds the
// tokens of hosts.
//
// Both tools print an error for a mistake in the configuration and go on with the rest. Here an error stops the
// questions that it concerns, because to go on could mean to ask the wrong host.
//
// Nothing here asks the network. The only program that runs is the credentials helper, and only when a host's token is
// wanted.
package cliconfig

import (
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/once"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Config is what the files and variables of one tool say together.
type Config struct {
	Hosts          map[string]Host // host blocks by host, as provider.Address.Host
	Installation   *Installation   // nil: there is no provider_installation block, and Implied says what counts
	ImpliedMirrors []string        // existing directories; they count only where Installation is nil
	RetryCount     *int            // registry_protocols, tofu only; variables win
	TimeoutSeconds *int
	PluginCacheDir string // empty: there is none
	Errors         []Problem
	Warnings       []Problem

	tool         provider.Tool
	system       System
	tokens       map[string]Token // of variables and credentials blocks, by host
	helper       *helper          // nil: none is configured
	helperTokens once.Map[string, Token]
}

// Host is a host block: what the host offers, in place of its discovery document.
type Host struct {
	Services map[string]any // as written, by service key
	File     string         // that has the block
}

// Problem is a mistake in the configuration.
type Problem struct {
	Text         string // where it is, what is wrong, how to repair it; quotes nothing that could be a secret
	Installation bool   // it concerns provider_installation only
}

// Err returns the errors that forbid to ask anybody, nil if there are none. Those of provider_installation count only
// if installation is set.
func (c *Config) Err(installation bool) error {
	var lines []string
	for _, p := range c.Errors {
		if installation || !p.Installation {
			lines = append(lines, p.Text)
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return fact.Errorf(fact.BadConfig,
		"the CLI configuration of %s has errors that could send requests to the wrong host:\n  %s",
		c.tool, strings.Join(lines, "\n  "))
}

func (c *Config) fail(at, format string, args ...any) {
	c.addError(Problem{Text: at + ": " + fmt.Sprintf(format, args...)})
}

func (c *Config) failInstallation(at, format string, args ...any) {
	c.addError(Problem{Text: at + ": " + fmt.Sprintf(format, args...), Installation: true})
}

// addError adds an error. In JSON there are no lines, so two can be the same.
func (c *Config) addError(p Problem) {
	c.Errors = xslices.AppendNew(c.Errors, p)
}

func (c *Config) warn(format string, args ...any) {
	c.Warnings = append(c.Warnings, Problem{Text: fmt.Sprintf(format, args...)})
}
