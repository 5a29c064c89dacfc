//go:build unix

package roots

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
)

const (
	changesPerTeam = 2
	teamsPerBatch  = 25
	// A run may stop for a copy's key, also that of another team, the next one for a missing workspace, and the third for a state
	// that has to be migrated.
	runsPerChange = 4
)

// testRefactoringModel draws sequences of refactorings. After each, sync runs and each team applies in its way. If that stops, the user
// corrects the copy's key or runs the printed command. The invariants hold after every command, whatever its exit code:
//
//   - No resource is created or destroyed because code has moved: each deployment has one resource, for ever.
//   - No state goes back to an earlier revision.
//   - A refactoring that the manual leaves to sync stops no run, and the others are applied in the end.
//
// Bazel takes longer than all else, so the sequences advance in batches that share each run of sync and //tf:roots.
func testRefactoringModel(m monorepo) {
	m = m.withEnv(withoutCollection...)
	m.borrow("teams")
	m.write("BUILD.bazel", "")
	m.sh(0, "bazel run --script_path="+m.top+"/bin/sync-roots @rules_tf_mirror//tf:sync")
	server := m.startHTTPStates()
	end := *modelSeed + uint64(*modelCount)
	for first := *modelSeed; first < end; first += teamsPerBatch {
		m.sh(0, "rm -rf teams .bazel-tf tf_inventory.json")
		m.commit()
		b := batch{monorepo: m}
		for seed := first; seed < min(first+teamsPerBatch, end); seed++ {
			b.teams = append(b.teams, newTeam(m, server, seed))
		}
		b.deploy(m.head())
		for i := range changesPerTeam {
			applied := m.head()
			for _, t := range b.teams {
				t.change(i == 0)
			}
			b.deploy(applied)
		}
	}
}

// batch is the teams that take part in a run.
type batch struct {
	monorepo
	teams []*team
}

// deploy applies the changes since a commit, and runs again for the teams that had to act.
func (b batch) deploy(base string) {
	for run := 1; len(b.teams) > 0; run++ {
		b.sync()
		r, log := b.apply(base)
		b.each((*team).observe)
		pending := slices.DeleteFunc(slices.Clone(b.teams), func(t *team) bool { return t.isApplied(r) && t.mistaken == nil })
		b.each(func(t *team) error {
			switch {
			case !slices.Contains(pending, t):
				return t.checkDeployed(r)
			case run == runsPerChange, !t.mayStop && len(t.failed(r)) > 0:
				return fmt.Errorf("run %d has stopped:\n%s", run, log)
			}
			return t.followAdvice(r, log)
		})
		for _, t := range pending {
			t.correctCopy()
		}
		b.teams = pending
	}
}

// sync may refuse the environments of a copy that has the key of its original.
func (b batch) sync() {
	var flags []string
	for _, t := range b.teams {
		flags = append(flags, t.moved...)
		t.moved = nil
	}
	code, output := b.try("sync-roots " + strings.Join(flags, " "))
	if flags := answersTo(output); len(flags) > 0 {
		code, output = b.try("sync-roots " + strings.Join(flags, " "))
	}
	hasMistake := slices.ContainsFunc(b.teams, func(t *team) bool { return t.mistaken != nil })
	if isRefusal := code == 2 && hasMistake; code != 0 && !isRefusal {
		b.Fatalf("sync: exit code %d. A directory teams/tN is that of seed N.\n%s", code, output)
	}
	b.separateTeams()
	b.commit()
}

// separateTeams lets a left state name only the roots of its own team. Each team stands for a repository, and sync cannot know that.
func (b batch) separateTeams() {
	var inventory struct {
		Version int               `json:"version"`
		Roots   []json.RawMessage `json:"roots"`
		Left    []map[string]any  `json:"left"`
	}
	if err := json.Unmarshal([]byte(b.read("tf_inventory.json")), &inventory); err != nil {
		b.Fatal(err)
	}
	teamOf := func(label any) string { return teamInLabel.FindString(label.(string)) }
	for _, left := range inventory.Left {
		isForeign := func(label any) bool { return teamOf(label) != teamOf(left["label"]) }
		left["continued_by"] = slices.DeleteFunc(left["continued_by"].([]any), isForeign)
	}
	text, _ := json.Marshal(inventory) // it was decoded from JSON
	b.write("tf_inventory.json", string(text))
}

var teamInLabel = regexp.MustCompile(`^//teams/t\d+/`)

// moveQuestion is an answer that sync offers after a root was copied, and has lost its BUILD file in the same change.
var moveQuestion = regexp.MustCompile(`(?m)^ +bazel run //:sync -- --moved=(\S+)=(//\S+)$`)

// answersTo says for each question that the root which has the label is the original.
func answersTo(output string) (flags []string) {
	for _, answer := range moveQuestion.FindAllStringSubmatch(output, -1) {
		if answer[1] == answer[2] {
			flags = append(flags, "--moved="+answer[1]+"="+answer[2])
		}
	}
	return flags
}

// each takes a step for all teams in parallel, and ends the test with the histories of those for which it fails.
func (b batch) each(step func(*team) error) {
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for _, t := range b.teams {
		group.Go(func() error {
			err := step(t)
			if err != nil {
				b.Errorf("seed %d: %v\nafter:\n  %s", t.seed, err, strings.Join(t.history, "\n  "))
			}
			return err
		})
	}
	if group.Wait() != nil {
		b.Fatal("To repeat one sequence: -model.count=1 -model.seed=SEED")
	}
}

func (t *team) owns(label string) bool { return strings.HasPrefix(label, "//"+t.dir()+"/") }

// labels returns the team's roots that have ended a run with one of some statuses.
func (t *team) labels(r result, statuses ...string) (labels []string) {
	for _, root := range r.Roots {
		if t.owns(root.Label) && slices.Contains(statuses, root.Status) {
			labels = append(labels, root.Label)
		}
	}
	return labels
}

func (t *team) failed(r result) []string { return t.labels(r, "failed") }

func (t *team) isApplied(r result) bool {
	return len(t.labels(r, "failed", "skipped", "planned", "waiting")) == 0
}

func (t *team) correctCopy() {
	if t.mistaken != nil {
		t.note("give %s its own key", t.mistaken.dir)
		t.giveOwnState(t.mistaken)
		t.mistaken = nil
	}
}

// advisedCommand returns the arguments of the first command that a log advises for a root, or "". A migration comes before other advice.
// If a stop offers the states of several environments that are gone, the team knows which one it has renamed.
func (t *team) advisedCommand(label, log string) string {
	for _, start := range []string{"init -migrate-state", "init -reconfigure", "workspace new"} {
		command := regexp.MustCompile(`bazel run ` + regexp.QuoteMeta(label) + ` -- (` + start + `.*)`)
		matches := command.FindAllStringSubmatch(log, -1)
		isOfRenamed := func(match []string) bool { return strings.Contains(match[1], "/"+t.renamed) }
		if len(matches) > 0 {
			return matches[max(0, slices.IndexFunc(matches, isOfRenamed))][1]
		}
	}
	return ""
}

// followAdvice runs the advised command of each failed root. It applies the root before the next one's turn.
func (t *team) followAdvice(r result, log string) error {
	failed := t.failed(r)
	for i, label := range failed {
		advice := t.advisedCommand(label, log)
		if advice == "" {
			continue
		}
		scripts := []string{"yes yes | " + launcherOf(label) + " " + advice}
		if i < len(failed)-1 && strings.HasPrefix(advice, "init") { // the next run applies the last one
			scripts = append(scripts, launcherOf(label)+" apply -auto-approve")
		}
		for _, script := range scripts {
			t.note("%s", script)
			code, output := t.try(script)
			if err := t.observe(); err != nil || code != 0 {
				return errors.Join(err, fmt.Errorf("exit code %d:\n%s", code, output))
			}
		}
	}
	return nil
}

// resource is the one resource in a state.
type resource struct {
	id, name string
	revision int
}

// observe reads all states of the team, and compares them with what they had before.
func (t *team) observe() error {
	now, err := t.resources()
	if err != nil {
		return err
	}
	for location, old := range t.known {
		switch {
		case now[location].id != old.id:
			return fmt.Errorf("the resource of %s in %s has been destroyed", old.name, location)
		case now[location].revision < old.revision:
			return fmt.Errorf("%s has gone back from revision %d to %d", location, old.revision, now[location].revision)
		}
	}
	for location, r := range now {
		if t.ids[r.name] == "" {
			t.ids[r.name] = r.id
		}
		if t.ids[r.name] != r.id {
			return fmt.Errorf("the resource of %s has been created again, in %s", r.name, location)
		}
	}
	t.known = now
	return nil
}

// resources returns the content of the states that have any, by location.
func (t *team) resources() (map[string]resource, error) {
	texts := t.server.below(t.dir())
	files, _ := filepath.Glob(t.stateDir() + "/*/*/terraform.tfstate")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		texts[file] = string(text)
	}
	maps.DeleteFunc(texts, func(_, text string) bool { return text == "" })
	all := map[string]resource{}
	for location, text := range texts {
		var s state
		if err := json.Unmarshal([]byte(text), &s); err != nil {
			return nil, fmt.Errorf("%s: %w", location, err)
		}
		for _, block := range s.Resources {
			attributes := block.Instances[0].Attributes
			r := resource{id: attributes.ID}
			if _, err := fmt.Sscan(attributes.Input.Value, &r.name, &r.revision); err != nil {
				return nil, fmt.Errorf("%s: %w", location, err)
			}
			all[location] = r
		}
	}
	return all, nil
}

// checkDeployed checks that every deployment has its present revision, and that each root of a run has such a state to itself.
func (t *team) checkDeployed(r result) error {
	got, want := map[string]int{}, map[string]int{}
	for _, s := range t.stacks {
		for _, name := range s.deployments {
			want[name] = s.revision
		}
	}
	for _, deployed := range t.known {
		got[deployed.name] = max(got[deployed.name], deployed.revision)
	}
	if !maps.Equal(got, want) {
		return fmt.Errorf("the deployed revisions are %v, want %v", got, want)
	}
	for _, root := range r.Roots {
		if !t.owns(root.Label) {
			continue
		}
		deployed := t.known[root.State.Location]
		if revision, isFree := want[deployed.name]; !isFree || revision != deployed.revision {
			return fmt.Errorf("%s has the state %s, with %+v", root.Label, root.State.Location, deployed)
		}
		delete(want, deployed.name)
	}
	return nil
}
