package main

import (
	"context"
	_ "embed"
	"fmt"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// readmeText is for colleagues, who have no clone of rules_tf_mirror, and get messages that name pages of its manual.
//
//go:embed installed_readme.md
var readmeText string

const readmeName = "README.md"

// readmeOutput returns the README of archiveDir. It is committed, so it has nothing that is private to the user or to the machine.
func readmeOutput(w workspace, d distribution, from origin) output {
	names, program := w.actionNames(), terraform.id
	if w.module.isOn("use_tofu") {
		program = tofu.id
	}
	text := strings.NewReplacer(
		"\r\n", "\n",
		"{program}", string(program),
		"{hub}", names.hub,
		"{lock_target}", names.lockTarget,
		"{go}", d.goRelease(),
		"{origin}", from.String(),
	).Replace(readmeText)
	return output{name: path.Join(archiveDir, readmeName), content: []byte(text)}
}

// origin says where a checkout of rules_tf_mirror comes from. A field is empty if Git does not know it.
type origin struct {
	repository string // the host and the path, such as github.com/acme/rules_tf_mirror
	commit     string
}

func originOf(ctx context.Context, checkout string) (o origin) {
	if !fsutil.Exists(filepath.Join(checkout, ".git")) { // Git would describe the repository around an unpacked archive
		return o
	}
	run := git.Runner{Dir: checkout}
	if commit, err := run.Line(ctx, "rev-parse", "--verify", "HEAD"); err == nil {
		o.commit = commit
	}
	if remote, err := run.Line(ctx, "config", "--get", "remote.origin.url"); err == nil {
		o.repository = repositoryName(remote)
	}
	return o
}

const askForOrigin = "The installer found no URL for rules_tf_mirror. Ask the person who committed this file."

// String ends the README's last sentence.
func (o origin) String() string {
	switch {
	case o.commit == "":
		return "the copy of rules_tf_mirror from which the installer was run.\n\n" + askForOrigin
	case o.repository == "":
		return fmt.Sprintf("rules_tf_mirror, at commit `%s`.\n\n%s", o.commit, askForOrigin)
	}
	return fmt.Sprintf("the Git repository `%s`, at commit `%s`.", o.repository, o.commit)
}

// scpAddress matches Git's short form for SSH, as in git@github.com:acme/rules_tf_mirror.git.
var scpAddress = regexp.MustCompile(`^(?:[^@/]+@)?([\w.-]+):([\w./-]+)$`)

// repositoryName drops the scheme and the user, so that it has no credentials, and colleagues with SSH and with HTTPS write the same text.
// It is empty for a local path, and for a host that is only an alias in the user's own configuration.
func repositoryName(remote string) string {
	var host, dir string
	if match := scpAddress.FindStringSubmatch(remote); match != nil && !strings.Contains(remote, "://") {
		host, dir = match[1], match[2]
	} else if address, err := url.Parse(remote); err == nil && address.Scheme != "file" {
		host, dir = address.Hostname(), address.Path
	}
	isAlias := !strings.Contains(host, ".") || strings.ContainsAny(path.Ext(host), "-_") // as in github.com-work
	if isAlias || strings.Contains(dir, "@") {                                           // a password with a slash continues in the path
		return ""
	}
	return strings.TrimSuffix(path.Join(host, dir), ".git")
}
