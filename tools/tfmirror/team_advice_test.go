package main

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

func (w *team) gate(code int, args ...string) string {
	w.Helper()
	return w.lock(code, append(args, "--check", "--base=HEAD", "--forbid-downgrade")...)
}

// takeAdvice does what a message says, and what that prints in turn. Then the checks have to pass.
func (w *team) takeAdvice(out string) {
	w.Helper()
	commands := regexp.MustCompile(`bazel run //:providers_lock(?: -- '(.*)')?`).FindAllStringSubmatch(out, -1)
	if isPlain := func(command []string) bool { return command[1] == "" }; len(commands) > 1 {
		commands = slices.DeleteFunc(commands, isPlain) // those follow an edit that a message offers as an alternative
	}
	if len(commands) > 1 {
		w.Fatalf("more than one command is advised:\n%s", out)
	}
	for _, command := range commands {
		out = w.lock(0, strings.Fields(command[1])...)
	}
	if line := regexp.MustCompile(`exceptions = (\{.*\})`).FindStringSubmatch(out); line != nil {
		w.expectMentions(w.gate(codeRefused), map[string]int{line[0]: 1, "bazel run": 0})
		w.must(json.Unmarshal([]byte(line[1]), &w.policy.Exceptions))
	}
	w.expectMentions(w.gate(0)+w.lock(0, "--check"), map[string]int{"not needed": 0})
}
