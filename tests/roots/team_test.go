//go:build unix

package roots

import (
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
)

// layout is how a team gives its roots their states. All states lie outside the checkout.
type layout int

const (
	keyByPath      layout = iota // a directive gives each environment an http state at {path}/{env}
	workspaceByEnv               // the environments are workspaces of the local backend in the block
	keyInBlock                   // one undeclared root has the http state in the block
	layouts
)

// practice is how a team applies its changes.
type practice int

const (
	changedRoots practice = iota // with //tf:roots and --changed
	allRoots                     // with //tf:roots, which is given no earlier commit
	singleRoots                  // with the target of each root
	practices
)

// team is one sequence of the refactoring model. It has its own directory and states, and shares the repository with other teams.
type team struct {
	monorepo
	seed    uint64
	random  *rand.Rand
	history []string
	server  *httpStates

	layout   layout
	practice practice
	stacks   []*stack
	names    int      // how many it has made up
	mayStop  bool     // the present change needs more than sync
	moved    []string // the flags for the next sync
	renamed  string   // the former name of the environment that the present change renames

	mistaken *stack              // a copy that still has the key of its original
	known    map[string]resource // what the states had after the last command, by location
	ids      map[string]string   // the first that each deployment's resource had, by its name
}

// stack is a root module.
type stack struct {
	dir  string
	key  string   // in its backend block
	envs []string // the names of its variable files

	deployments []string // their names
	revision    int
}

// A deployment keeps its name for life. Another name replaces the resource.
const teamModule = `terraform {
  backend %s
}
variable "name" {}
resource "terraform_data" "of_team_%d" {
  triggers_replace = var.name
  input            = "${var.name} %d"
}
`

// newTeam writes a stack that is not deployed yet.
func newTeam(m monorepo, server *httpStates, seed uint64) *team {
	t := &team{
		monorepo: m, server: server, seed: seed, random: rand.New(rand.NewPCG(seed, 1)),
		layout: layout(seed % uint64(layouts)), ids: map[string]string{},
		practice: practice((seed + seed/3 + seed/12) % uint64(practices)), // so that it meets each layout and each first refactoring
	}
	s := &stack{dir: path.Join(t.dir(), t.newName("db")), envs: []string{"dev", "prod"}}
	if t.layout == keyInBlock {
		s.envs = []string{"terraform"}
	}
	t.stacks = []*stack{s}
	t.note("create %s in layout %d with practice %d", s.dir, t.layout, t.practice)
	t.writeDirective()
	t.nameDeployments(s)
	t.giveOwnState(s)
	return t
}

func (t *team) dir() string      { return fmt.Sprintf("teams/t%d", t.seed) }
func (t *team) stateDir() string { return path.Join(t.top, "states", t.dir()) }
func (t *team) stateURL() string { return t.server.url + "/" + t.dir() }
func (t *team) oneIn(n int) bool { return t.random.IntN(n) == 0 }

func (t *team) note(format string, args ...any) {
	t.history = append(t.history, fmt.Sprintf(format, args...))
}

func (t *team) newName(prefix string) string {
	t.names++
	return fmt.Sprintf("%s%d_%d", prefix, t.seed, t.names)
}

func (t *team) do(format string, args ...any) {
	t.note(format, args...)
	t.sh(0, fmt.Sprintf(format, args...))
}

// writeDirective makes up a new prefix for the keys each time.
func (t *team) writeDirective() {
	const directive = "# tf:environments var_files={env}.tfvars "
	switch t.layout {
	case keyByPath:
		t.write(t.dir()+"/BUILD.bazel", directive+"backend_config=address="+t.stateURL()+"/"+t.newName("prefix")+"/{path}/{env}\n")
	case workspaceByEnv:
		t.write(t.dir()+"/BUILD.bazel", directive+"workspace={env}\n")
	}
}

func (t *team) writeConfiguration(s *stack) {
	backend := map[layout]string{
		keyByPath:      `"http" {}`,
		workspaceByEnv: fmt.Sprintf(`"local" { workspace_dir = "%s/%s.d" }`, t.stateDir(), s.key),
		keyInBlock:     fmt.Sprintf(`"http" { address = "%s/%s" }`, t.stateURL(), s.key),
	}
	t.write(s.dir+"/main.tf", fmt.Sprintf(teamModule, backend[t.layout], t.seed, s.revision))
}

func (t *team) nameDeployments(s *stack) {
	for _, env := range s.envs {
		name := t.newName("deployment")
		t.write(s.dir+"/"+env+".tfvars", fmt.Sprintf("name = %q\n", name))
		s.deployments = append(s.deployments, name)
	}
}

// giveOwnState gives a new stack its key, and creates its workspaces.
func (t *team) giveOwnState(s *stack) {
	s.key = t.newName("key")
	t.writeConfiguration(s)
	if t.layout == workspaceByEnv {
		for _, env := range s.envs {
			t.write(path.Join("../states", t.dir(), s.key+".d", env, ".keep"), "")
		}
	}
}

// change makes one refactoring, with some of what else happens on that day.
func (t *team) change(isFirst bool) {
	refactorings := []func(*stack){t.move, t.copy, t.renameEnvironment, t.editKey}
	choice := t.random.IntN(len(refactorings))
	isFresh := t.oneIn(3)
	if isFirst { // consecutive seeds try each refactoring in each layout, and then again in the other kind of checkout
		pairs := uint64(layouts) * uint64(len(refactorings))
		choice = int(t.seed % pairs / uint64(layouts))
		isFresh = (t.seed+t.seed/pairs)%2 == 1
	}
	s := t.stacks[t.random.IntN(len(t.stacks))]
	t.mayStop = false
	t.renamed = ""
	formerDir := s.dir
	if t.oneIn(4) {
		t.plainInit(s)
	}
	refactorings[choice](s)
	if t.oneIn(3) {
		t.edit(t.stacks[len(t.stacks)-1])
	}
	if t.oneIn(4) {
		lost := t.stacks[t.random.IntN(len(t.stacks))]
		t.do("rm %s/BUILD.bazel", lost.dir)
		t.mayStop = t.mayStop || t.layout == keyByPath && lost == s && s.dir != formerDir // only the rules showed the move
	}
	if t.oneIn(5) { // before sync, which makes no difference
		t.do("git add -A %s; git commit -qm early %[1]s", t.dir())
	}
	if isFresh { // a fresh checkout, as far as this team's roots can tell
		t.do("git clean -qfdX %s; rm -rf .bazel-tf/%s+*", t.dir(), strings.ReplaceAll(t.dir(), "/", "+"))
	}
}

// edit updates a stack's resources in place.
func (t *team) edit(s *stack) {
	s.revision++
	t.note("edit %s to revision %d", s.dir, s.revision)
	t.writeConfiguration(s)
}

// plainInit leaves the plain tool in another workspace, or with a state that is no root's.
func (t *team) plainInit(s *stack) {
	init := "terraform -chdir=" + s.dir + " init -reconfigure"
	switch t.layout {
	case keyByPath:
		t.do("%s -backend-config=address=%s/plain", init, t.stateURL())
	case workspaceByEnv:
		t.do("rm -rf %s/.terraform; %s; terraform -chdir=%[1]s workspace select -or-create plain", s.dir, init)
	default:
		t.do("%s", init)
	}
}

// move renames a directory, or puts it into a new one under its old name.
func (t *team) move(s *stack) {
	dir := path.Join(path.Dir(s.dir), t.newName("moved"))
	if t.oneIn(2) {
		dir = path.Join(dir, path.Base(s.dir))
	}
	t.do("mkdir -p %s; git mv %s %s", path.Dir(dir), s.dir, dir)
	s.dir = dir
	// The new target follows plain init. If the key has changed since, it stops, as the plain tool does.
	record := t.read(dir + "/.terraform/terraform.tfstate")
	if t.layout == keyInBlock && record != "" && !strings.Contains(record, "/"+s.key+`"`) {
		t.mayStop = true
	}
}

// copy adds deployments. A key in the block is mostly forgotten.
func (t *team) copy(s *stack) {
	if len(t.stacks) > 1 { // more would only take longer
		t.move(s)
		return
	}
	twin := &stack{dir: path.Join(t.dir(), t.newName("copy")), key: s.key, revision: s.revision, envs: slices.Clone(s.envs)}
	t.stacks = append(t.stacks, twin)
	t.do("cp -R %s %s", s.dir, twin.dir)
	t.nameDeployments(twin)
	if t.layout != keyByPath && !t.oneIn(4) {
		t.note("forget its key")
		t.mistaken = twin
	} else {
		t.giveOwnState(twin)
	}
	t.mayStop = t.layout != keyByPath // the copy also has what plain init has left
}

// renameEnvironment sometimes does not tell sync, so that the plan has to stop.
func (t *team) renameEnvironment(s *stack) {
	if t.layout == keyInBlock {
		t.move(s)
		return
	}
	i := t.random.IntN(len(s.envs))
	old, name := s.envs[i], t.newName("env")
	s.envs[i] = name
	t.renamed = old
	t.do("git mv %s/%s.tfvars %[1]s/%[3]s.tfvars", s.dir, old, name)
	t.deleteRoot(s.dir, old)
	if t.mayStop = t.oneIn(3); !t.mayStop {
		t.moved = append(t.moved, fmt.Sprintf("--moved=//%s:%s=//%[1]s:%[3]s", s.dir, old, name))
		t.note("sync %s", t.moved)
	}
}

// editKey calls for a migration, after which the new state is newer than the one that stays behind.
func (t *team) editKey(s *stack) {
	t.note("edit the key of %s", s.dir)
	t.mayStop = true
	s.key = t.newName("key")
	t.writeDirective()
	t.edit(s)
}
