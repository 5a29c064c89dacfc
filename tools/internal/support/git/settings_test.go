package git

import (
	"os/exec"
	"testing"
)

// Magit runs `git --literal-pathspecs commit`, and Git passes that option to a hook as a variable.
func TestPathspecVariablesOfHookAreIgnored(t *testing.T) {
	head := editedWorkspace(t)
	for _, name := range []string{"GIT_LITERAL_PATHSPECS", "GIT_GLOB_PATHSPECS", "GIT_NOGLOB_PATHSPECS", "GIT_ICASE_PATHSPECS"} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(name, "1")
			tracked, err := head.workTree().Run(t.Context(), "ls-files", "--", ":(literal)same", "edit*")
			expect(t, "edited\nsame\n", tracked, err)
			exists, _, err := head.Stat(t.Context(), "same")
			expect(t, true, exists, err)
		})
	}
}

func TestLastEditsIgnoresLogSettings(t *testing.T) {
	head := editedWorkspace(t)
	cmd := exec.Command("sh", "-ec", "git mv same moved; git commit -m move; git config log.follow true; git config color.ui always")
	cmd.Dir = head.workTree().Dir
	err := cmd.Run()
	expect(t, 1, len(head.LastEdits(t.Context(), "moved", 2)), err)
}
