package main

import (
	"encoding/json"
	"regexp"
	"strings"
)

func (w *team) gate(code int, args ...string) string {
	w.Helper()
	return w.lock(code, append(args, "--check", "--base=HEAD", "--forbid-downgrade")...)
}

// takeAdvice does what a message says, and what that prints in turn. Then the checks have to pass.
func (w *team) takeAdvice(out string) {
	w.Helper()
	// Beside a command with flags, "then run" belongs to an edit that the message offers as an alternative.
	if strings.Contains(out, "providers_lock -- '") {
		out = regexp.MustCompile(`(?mi)then run: bazel run //:providers_lock$`).ReplaceAllString(out, "")
	}
	commands := regexp.MustCompile(`bazel run //:providers_lock(?: -- ('.*'(?: --root=\S+)*))?`).FindAllStringSubmatch(out, -1)
	if len(commands) > 1 {
		w.Fatalf("more than one command is advised:\n%s", out)
	}
	for _, command := range commands {
		out = w.lock(0, strings.Fields(strings.ReplaceAll(command[1], "'", ""))...)
	}
	if line := regexp.MustCompile(`exceptions = (\{.*\})`).FindStringSubmatch(out); line != nil {
		w.expectMentions(w.gate(codeRefused), map[string]int{line[0]: 1, "bazel run": 0})
		w.must(json.Unmarshal([]byte(line[1]), &w.policy.Exceptions))
	}
	w.expectMentions(w.gate(0)+w.lock(0, "--check"), map[string]int{"not needed": 0})
}
