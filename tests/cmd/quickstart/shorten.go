package main

import (
	"path/filepath"
	"regexp"
	"strings"
)

// boilerplate matches what the example can do without.
var boilerplate = regexp.MustCompile(`(?m)` + strings.Join([]string{
	// Paragraphs of terraform, by their first words.
	`^(Initializing |Successfully configured|Terraform (has created|used|will)|You may now|If you ever|Note: You|───).*\n([^-\n].*\n)*`,
	`^(Due to your customized|The current \.terraform\.lock).*\n(.+\n)*`,
	`^To calculate additional checksums.*\n.*\n\(where .*\n`,
	// The details of a plan.
	`^(  \+ resource |Changes to Outputs:).*\n(.+\n)*`,
	// The installer's details, and its advice, which the next step follows.
	`^(    (added|set|recorded) |Created \.rules_tf_mirror/\.).*\n`,
	`^Next, .*\n(\n|    .*\n)*`,
}, "|"))

// shorten removes boilerplate from the output of a command, and makes the paths in dir relative.
func shorten(output, dir string) string {
	return strings.ReplaceAll(boilerplate.ReplaceAllString(output, ""), dir+string(filepath.Separator), "")
}

// notice matches the line on standard error that says which version has replaced another.
var notice = regexp.MustCompile(`(?m)^tfmirror: .* → .*\n`)

func notices(stderr string) string { return strings.Join(notice.FindAllString(stderr, -1), "") }
