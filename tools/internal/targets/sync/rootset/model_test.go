package rootset_test

import (
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/moved"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

var (
	modelCount = flag.Int("model.count", 10, "number of sequences of TestInventoryModel")
	modelSeed  = flag.Uint64("model.seed", 1, "seed of the first sequence")
)

const changesPerSequence = 4

// habit is how a user goes about the same changes.
type habit struct {
	commitsEdits bool // before their sync
	isShallow    bool // each sync runs in a new clone of depth 1
	syncsOften   bool // also in the middle of a change
}

// TestInventoryModel draws refactorings. After each, the user syncs, applies every root, and answers what sync or a plan asks. A deployment
// is the name in its variable file, and a state is the name that was applied to it. The invariants:
//
//   - No deployment is applied to a second state, or to that of another, also with a sync in the middle of a change.
//   - The files and the stops are the same in a full clone and in one of depth 1, whether or not an edit is committed before its sync.
func TestInventoryModel(t *testing.T) {
	testtools.Long(t)
	for seed := *modelSeed; seed < *modelSeed+uint64(*modelCount); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			want := runSequence(t, seed, habit{})
			for _, h := range []habit{{commitsEdits: true}, {commitsEdits: true, isShallow: true}} {
				if diff := cmp.Diff(want, runSequence(t, seed, h)); diff != "" {
					t.Errorf("with %+v (-want +got):\n%s", h, diff)
				}
			}
			runSequence(t, seed, habit{syncsOften: true})
		})
	}
}

// sequence is one run of the model.
type sequence struct {
	*Checkout
	habit
	random    *rand.Rand
	backend   string
	names     int
	hasCopied bool // in the present change

	stacks map[string][]string // environments, by directory
	states map[string]string   // deployments, by location
	log    []string            // the edits, the stops and the files
}

func runSequence(t *testing.T, seed uint64, h habit) (log []string) {
	s := &sequence{habit: h, random: rand.New(rand.NewPCG(seed, 0)), stacks: map[string][]string{}, states: map[string]string{}}
	s.Checkout = NewCheckout(t, nil)
	s.backend = draw(s, InBucket, Partial)
	s.editDirective()
	s.add()
	s.add()
	for i := range changesPerSequence + 1 {
		for range min(i, draw(s, 1, 1, 2)) {
			draw(s, s.moveStack, s.moveByCopy, s.copyStack, s.swapStacks, s.renameEnvironment, s.loseRules, s.editDirective, s.replaceStack)()
		}
		if s.deploy(); len(s.Last.Errors) > 0 { // sync has refused an address, and the user has no answer to that
			break
		}
	}
	return s.log
}

func draw[T any](s *sequence, choices ...T) T { return choices[s.random.IntN(len(choices))] }

func (s *sequence) note(format string, args ...any) {
	s.log = append(s.log, fmt.Sprintf(format, args...))
}

func (s *sequence) newName(prefix string) string {
	s.names++
	return fmt.Sprint(prefix, s.names)
}

func (s *sequence) drawStack() string { return draw(s, slices.Sorted(maps.Keys(s.stacks))...) }

func (s *sequence) pause() {
	if s.syncsOften {
		GenerateWorkspace(s.T, s.Dir)
	}
}

func (s *sequence) editDirective() {
	value := "var_files={env}.tfvars backend_config=key=" + s.newName("prefix") + "/{path}/{env}"
	s.note("directive %s", value)
	s.Write(Files{"BUILD.bazel": Directive + value + "\n"})
	s.pause()
}

func (s *sequence) add() {
	dir := s.newName("stack")
	s.note("add %s", dir)
	s.Write(Files{dir + "/main.tf": s.backend + Managing("it")})
	s.stacks[dir] = []string{"dev", "prod"}
	s.nameDeployments(dir)
}

func (s *sequence) nameDeployments(dir string) {
	for _, env := range s.stacks[dir] {
		s.Write(Files{dir + "/" + env + ".tfvars": fmt.Sprintf("name = %q\n", s.newName("deployment"))})
	}
	s.pause()
}

func (s *sequence) moveTo(from, to string) {
	s.note("move %s to %s", from, to)
	s.Move(from, to)
	s.stacks[to] = s.stacks[from]
	delete(s.stacks, from)
	s.pause()
}

func (s *sequence) moveStack() {
	dir := s.drawStack()
	s.moveTo(dir, draw(s, s.newName("moved"), s.newName("parent")+"/"+path.Base(dir)))
}

func (s *sequence) moveByCopy() {
	from, to := s.drawStack(), s.newName("moved")
	s.note("copy %s to %s, and delete the original", from, to)
	s.Copy(from, to)
	s.pause()
	s.Remove(from)
	s.stacks[to] = s.stacks[from]
	delete(s.stacks, from)
	s.pause()
}

func (s *sequence) swapStacks() {
	a, b := s.drawStack(), s.drawStack()
	if a != b && !s.hasCopied { // a copy in the place of its original cannot be told from it
		s.moveTo(a, "swap")
		s.moveTo(b, a)
		s.moveTo("swap", b)
	}
}

func (s *sequence) copyStack() {
	from, to := s.drawStack(), s.newName("copy")
	s.note("copy %s to %s", from, to)
	s.Copy(from, to)
	s.hasCopied = true
	s.stacks[to] = slices.Clone(s.stacks[from])
	s.nameDeployments(to)
}

// replaceStack lets one tenant go, whose resources remain, and another come.
func (s *sequence) replaceStack() {
	if s.hasCopied { // a copy whose original is deleted is a move
		return
	}
	dir := s.drawStack()
	s.note("remove %s", dir)
	s.Remove(dir)
	delete(s.stacks, dir)
	s.pause()
	s.add()
}

func (s *sequence) renameEnvironment() {
	dir := s.drawStack()
	i := s.random.IntN(len(s.stacks[dir]))
	old, now := s.stacks[dir][i], s.newName("env")
	s.note("rename %s of %s to %s", old, dir, now)
	s.stacks[dir][i] = now
	s.Move(dir+"/"+old+".tfvars", dir+"/"+now+".tfvars")
	s.pause()
	if s.Read(dir+"/BUILD.bazel") != "" {
		s.DeleteRoot(dir, old)
	}
	s.pause()
}

func (s *sequence) loseRules() {
	dir := s.drawStack()
	s.note("delete the BUILD file of %s", dir)
	s.Remove(dir + "/BUILD.bazel")
	s.pause()
}

// deployments returns the deployment of each root, by label.
func (s *sequence) deployments() map[string]string {
	all := map[string]string{}
	for dir, envs := range s.stacks {
		for _, env := range envs {
			all[bazellabel.Of(dir, env)] = s.Read(dir + "/" + env + ".tfvars")
		}
	}
	return all
}

// deploy syncs until nothing is asked any more, and applies.
func (s *sequence) deploy() {
	var moves []moved.Move
	for run := 0; run == 0 || len(moves) > 0; run++ {
		if run > 5 {
			s.fail("the answers lead nowhere")
		}
		s.syncInClone(moves)
		if moves = s.answerSync(); len(moves) == 0 {
			moves = s.apply()
		}
		s.note("answer %v", moves)
	}
	s.noteFiles()
	s.hasCopied = false
	s.Commit()
}

func (s *sequence) syncInClone(moves []moved.Move) {
	if s.commitsEdits {
		s.Commit()
	}
	if s.isShallow {
		clone := filepath.Join(filepath.Dir(s.Dir), filepath.Base(s.Dir)+"c")
		s.Git("clone", "--depth=1", "--no-local", "--template=", ".", clone)
		s.Dir = clone
	}
	s.Last, _, _ = GenerateWorkspace(s.T, s.Dir, moves...)
	s.note("errors %q", s.Last.Errors)
}

// answerSync gives each contested entry to the root that has its deployment.
func (s *sequence) answerSync() (moves []moved.Move) {
	v, deployments := s.Inventory(), s.deployments()
	for _, e := range v.Contests() {
		for _, label := range e.ClaimedBy {
			if deployments[label] == s.states[e.State.Location] {
				moves = append(moves, s.parseMove(v.MoveCommand(e, label)))
			}
		}
	}
	return moves
}

func (s *sequence) parseMove(command string) moved.Move {
	_, text, _ := strings.Cut(command, "--moved=")
	move, err := moved.Parse(text)
	Check(s.T, err)
	return move
}

// apply runs each root as a plan would decide. It returns the answers to the stops.
func (s *sequence) apply() (moves []moved.Move) {
	v, deployments := s.Inventory(), s.deployments()
	for _, label := range slices.Sorted(maps.Keys(deployments)) {
		name, entry := deployments[label], v.Find(label)
		if entry == nil {
			s.note("%s has no entry", label) // sync has refused its address
			continue
		}
		location := entry.State.Location
		if s.states[location] != "" && s.states[location] != name {
			s.fail("%s is applied to %s, the state of %s", label, location, s.states[location])
		}
		left := v.LeftTo(label)
		isOwn := func(l inventory.Left) bool { return s.states[l.State.Location] == name }
		switch i := slices.IndexFunc(left, isOwn); {
		case s.states[location] == name:
		case i >= 0:
			s.note("%s stops for %s", label, left[i].State.Location)
			moves = append(moves, s.parseMove(v.MoveCommand(left[i].Entry, label)))
		case slices.Contains(slices.Collect(maps.Values(s.states)), name):
			s.fail("%s creates its resources again in %s", label, location)
		default: // it is new, whatever else it was stopped for
			s.states[location] = name
		}
	}
	return moves
}

func (s *sequence) noteFiles() {
	Check(s.T, fs.WalkDir(os.DirFS(s.Dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if name == ".git" {
			return fs.SkipDir
		}
		if err == nil && !entry.IsDir() && path.Ext(name) != ".tf" {
			s.note("== %s\n%s", name, s.Read(name))
		}
		return err
	}))
}

func (s *sequence) fail(format string, args ...any) {
	s.Helper()
	edits := slices.DeleteFunc(slices.Clone(s.log), func(line string) bool { return strings.HasPrefix(line, "==") })
	s.Fatalf("with %+v: %s\nafter:\n  %s\n%s", s.habit, fmt.Sprintf(format, args...), strings.Join(edits, "\n  "), s.Read(inventory.FileName))
}
