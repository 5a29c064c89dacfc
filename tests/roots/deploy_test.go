//go:build unix

package roots

import (
	"slices"
	"strings"
	"testing"
)

// TestDeploy checks that the reviewed plan is applied to the right state. The subtests share a Bazel server.
func TestDeploy(t *testing.T) {
	t.Parallel()
	m := newTestMonorepo(t)
	// These come first: their sync reads every BUILD file.
	m.run("recipes", testRecipes)
	m.run("refactoring model", testRefactoringModel)
	m.run("30ef2001", testStoredInventory)
	m.run("41c6c83", testStoredMoves)
	m.run("a532746", testStoredEnvironments)
	m.run("827ffa8", testStoredFiles)
	m.run("shared state", testSharedState)
	m.run("data dependency", testDataDependency)
	m.run("typos", testTypos)
	m.run("tags", testTags)
	m.run("destroy", testDestroy)
	m.run("caller ends", testCallerEnds)
	m.run("full disk", testFullDisk)
	m.run("terminal", testTerminal)
	m.run("command model", testModel)
	m.run("wrapper", testWrapper)
	m.run("fast plans", testFastPlans)
	m.run("s3", testS3) // last: it switches to tofu
}

// run runs a subtest.
func (m monorepo) run(name string, test func(monorepo)) {
	m.TB.(*testing.T).Run(name, func(t *testing.T) { test(m.in(t)) })
}

// withEnv returns the monorepo with more environment variables.
func (m monorepo) withEnv(variables ...string) monorepo {
	ws := *m.Workspace
	ws.Env = slices.Concat(ws.Env, variables)
	m.Workspace = &ws
	return m
}

// try runs a script, and returns its exit code and all its output.
func (m monorepo) try(script string) (code int, output string) {
	cmd := m.command(script)
	out, _ := cmd.CombinedOutput()
	return cmd.ProcessState.ExitCode(), string(out)
}

// refuses runs a script that terraform or the launcher must stop, and returns all its output.
func (m monorepo) refuses(script string) string {
	m.Helper()
	code, out := m.try(script)
	if code != 1 && code != 2 || strings.Contains(out, "panic:") {
		m.Fatalf("%s: exit code %d, want an error\n%s", script, code, out)
	}
	return out
}
