package cliconfig

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-version"

	"rules_tf_mirror/tools/internal/format/fact"
)

// helperPrefix begins the file names of credentials helpers.
const helperPrefix = "terraform-credentials-"

// helper is the credentials_helper block: a program that knows tokens.
type helper struct {
	name    string
	args    []string // before the verb; may hold secrets
	program string   // path; empty if it is not installed, and the tools go on without it
}

// findHelper looks for the program of the configured helper: the newest one of that name. A file name without a version
// is version 0.0.0. Of equal versions the first directory's counts.
func (c *Config) findHelper() {
	if c.helper == nil {
		return
	}
	var dirs []string
	for _, dir := range c.system.pluginDirs(c.tool) {
		dirs = append(dirs, dir, c.system.join(dir, c.system.GOOS+"_"+c.system.GOARCH))
	}
	var newest *version.Version
	for _, dir := range dirs {
		entries, _ := c.system.ReadDir(dir) // it need not exist
		for _, entry := range entries {
			name, v := parseHelperName(entry.Name())
			path := c.system.join(dir, entry.Name())
			if name == c.helper.name && v != nil && (newest == nil || v.GreaterThan(newest)) && !c.system.isDir(path) {
				newest, c.helper.program = v, path
			}
		}
	}
	if newest == nil {
		c.warn("the credentials helper %q is not installed; put %s%s into %s",
			c.helper.name, helperPrefix, c.helper.name, strings.Join(dirs, " or "))
	}
}

// parseHelperName splits terraform-credentials-NAME_vVERSION_xPROTOCOL.exe, in which only the name must be there. The
// version is nil if the file is no helper.
func parseHelperName(file string) (name string, v *version.Version) {
	rest, ok := strings.CutPrefix(file, helperPrefix)
	if !ok {
		return "", nil
	}
	name, text, versioned := strings.Cut(strings.TrimSuffix(strings.ToLower(rest), ".exe"), "_v")
	if !versioned {
		text = "0.0.0"
	}
	text, _, _ = strings.Cut(text, "_x")
	v, _ = version.NewVersion(text)
	return name, v
}

// ask runs `PROGRAM ARGS… get HOST`, which prints a JSON object whose string "token" counts. Its standard input is
// empty. No output of it gets into an error, because it may hold the token, and errors end in build logs.
func (h *helper) ask(ctx context.Context, environ []string, host string) (Token, error) {
	origin := "the credentials helper " + h.name
	if h.program == "" {
		return Token{absent: origin + " is not installed"}, nil
	}
	command := exec.CommandContext(ctx, h.program, slices.Concat(h.args, []string{"get", host})...)
	command.Env, command.WaitDelay = environ, time.Second // for a process that the helper leaves behind
	output, err := command.Output()
	if ctx.Err() != nil {
		return Token{}, context.Cause(ctx)
	}
	if errors.Is(err, exec.ErrWaitDelay) { // it has exited with 0
		err = nil
	}
	var answer map[string]any
	if err == nil && json.Unmarshal(output, &answer) != nil {
		err = errors.New("it did not print one JSON object")
	}
	if err != nil {
		return Token{}, fact.Errorf(fact.NoCredentials,
			"%s failed for host %s: %w\nTo see its output, run %s with its args, then: get %s",
			origin, host, err, h.program, host)
	}
	token, _ := answer["token"].(string)
	if token == "" {
		return Token{absent: fmt.Sprintf("%s returned no credentials for %s", origin, host)}, nil
	}
	return newToken(token, origin), nil
}
