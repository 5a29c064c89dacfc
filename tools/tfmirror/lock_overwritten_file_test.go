package main

import "testing"

func TestOverwrittenProvidersFileChangesNoVersion(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{"a list": `["` + sourceNamed("widget") + `:~> 1.3"]`, "an empty list": "[]"} {
		t.Run(name, func(t *testing.T) {
			w := newBystanderTeam(t)
			w.publish("widget", "1.3.0")
			w.write("providers.json", text)
			w.expectMentions(w.relock(), map[string]int{"git restore": 0, "→": 0})
			w.expectOnlyVersion("prod", "widget", "1.1.0")
			w.expectUnmovedBystanders()
		})
	}
}

func TestProvidersFileWithoutRequirementsIsNotOverwritten(t *testing.T) {
	w := newBystanderTeam(t)
	w.git("rm", "-r", "behind", "prod", "ahead")
	w.lock(0)
	w.expectMentions(w.lock(0), map[string]int{"git restore": 0})
}
