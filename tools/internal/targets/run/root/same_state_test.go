package root

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	stateSequences = flag.Uint64("state-sequences", 12, "number of sequences in TestSameStateAsPlainTool")
	stateSeed      = flag.Uint64("state-seed", 1, "seed of the first of them")
)

// TestSameStateAsPlainTool runs random commands on a root that does not declare its state, and repeats them in a twin directory with the
// plain tool alone. The target either changes the same state file as the twin, or stops, changes none, and prints a cure that works.
func TestSameStateAsPlainTool(t *testing.T) {
	for seed := *stateSeed; seed < *stateSeed+*stateSequences; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			w := newStateTwins(withTerraform(t), r, oneOf(r, "", writtenPath, writtenPath))
			for _, c := range drawCommands(w.random) {
				w.play(c)
			}
			t.Logf("%d applies and destroys compared, %d stops cured", w.compared, w.cured)
		})
	}
}

// TestSameStateInRareSequences has the faults that few seeds draw.
func TestSameStateInRareSequences(t *testing.T) {
	const reconfigure, forceCopy, destroy = "init -reconfigure ", "init -force-copy ", "destroy -auto-approve"
	for name, commands := range map[string][]stateCommand{
		"settings only from the shell": {
			{dataDir: ".dev", initArgs: devPath, args: "init"},
			{dataDir: ".prod", initArgs: prodPath, args: reconfigure},
			{dataDir: ".dev", args: destroy},
		},
		"typed settings, and then those of the shell": {
			{dataDir: ".dev", initArgs: "-reconfigure", args: reconfigure + devPath},
			{dataDir: ".prod", initArgs: "-reconfigure " + prodPath, args: "init"},
			{dataDir: ".dev", initArgs: "-reconfigure", args: destroy},
		},
		"init fails after writing its record": {
			{dataDir: ".dev", args: reconfigure + devPath},
			{dataDir: ".prod", args: reconfigure + prodPath, lacksProvider: true},
			{dataDir: ".dev", args: destroy},
		},
		"init fails after plain init has moved": {
			{args: reconfigure + prodPath, isPlain: true},
			{args: "init"},
			{args: reconfigure + devPath, isPlain: true},
			{args: "init " + unknownField},
			{args: destroy},
		},
		"init fails with other settings in the shell": {
			{args: reconfigure + devPath},
			{initArgs: unknownField, args: "init"},
			{initArgs: "-reconfigure", args: destroy},
		},
		"another workspace_dir": {
			{dataDir: ".dev", args: reconfigure + devPath + " " + otherSpaces},
			{dataDir: ".prod", args: reconfigure + devPath},
			{dataDir: ".dev", workspace: "blue", args: destroy},
		},
		"migration in a new data directory": {
			{dataDir: ".prod", args: "init"},
			{dataDir: ".dev", args: forceCopy + devPath},
			{dataDir: ".dev", args: destroy},
		},
		"the same plain init in two data directories": {
			{dataDir: ".dev", args: reconfigure + devPath, isPlain: true},
			{dataDir: ".prod", args: reconfigure + devPath, isPlain: true},
			{dataDir: ".prod", args: reconfigure},
			{dataDir: ".dev", args: destroy},
		},
		"plain init is repeated after the target has switched": {
			{args: reconfigure + prodPath, isPlain: true},
			{args: reconfigure + devPath},
			{args: "output"},
			{args: reconfigure + prodPath, isPlain: true},
			{args: destroy},
		},
		"plain init changes only workspace_dir": {
			{args: reconfigure},
			{args: reconfigure + otherSpaces, isPlain: true},
			{workspace: "blue", args: destroy},
		},
		"migration without settings": {
			{args: reconfigure + devPath},
			{args: forceCopy},
			{initArgs: "-reconfigure", args: destroy},
		},
		"migration after that of plain init": {
			{args: reconfigure + devPath},
			{args: reconfigure + prodPath, isPlain: true},
			{args: forceCopy + prodPath},
			{args: destroy},
		},
		"migration that copies nothing after plain init": {
			{args: reconfigure + devPath, isPlain: true},
			{args: "init"},
			{args: forceCopy},
			{initArgs: "-reconfigure", args: destroy},
		},
		"an unrelated setting joins the shell": {
			{initArgs: "-reconfigure", args: "init " + devPath},
			{initArgs: "-reconfigure " + otherSpaces, args: destroy},
		},
		"new workspace after the init of another data directory": {
			{dataDir: ".dev", args: reconfigure + devPath},
			{dataDir: ".prod", args: reconfigure + otherSpaces},
			{dataDir: ".dev", args: "workspace new feature"},
			{dataDir: ".prod", args: "workspace select -or-create fix"},
			{dataDir: ".prod", args: "apply -auto-approve"},
		},
		"-force-copy in the shell after plain init": {
			{args: reconfigure + devPath, isPlain: true},
			{initArgs: "-force-copy", args: "init"},
			{args: destroy},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newStateTwins(withTerraform(t), rand.New(rand.NewPCG(1, 0)), writtenPath)
			for _, c := range commands {
				w.play(c)
			}
			if w.compared == 0 {
				t.Error("no apply or destroy was compared")
			}
		})
	}
}

// stateCommand is a command in a shell. DIR stands for the module's directory.
type stateCommand struct {
	dataDir, workspace, initArgs string // TF_DATA_DIR, TF_WORKSPACE and TF_CLI_ARGS_init

	args          string
	isPlain       bool // not through the target
	lacksProvider bool // of the state, so that init fails after it has written its record
}

const (
	writtenPath  = `path = "DIR/written.tfstate"` // in the block
	devPath      = "-backend-config=path=DIR/dev.tfstate"
	prodPath     = "-backend-config=path=DIR/prod.tfstate"
	otherSpaces  = "-backend-config=workspace_dir=DIR/other.d"
	unknownField = "-backend-config=typo=1"
)

func oneOf[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

// drawCommands keeps to a few values of each variable, as a user does. With more, nearly every command would stop.
func drawCommands(r *rand.Rand) (commands []stateCommand) {
	dataDirs := oneOf(r, []string{""}, []string{".dev"}, []string{"", ".dev"}, []string{".dev", ".prod"}, []string{".dev", ".prod"})
	workspaces := oneOf(r, []string{""}, []string{""}, []string{""}, []string{"blue"}, []string{"", "", "blue", "new"})
	initArgs := oneOf(r, []string{""}, []string{""}, []string{"-reconfigure"}, []string{"", "-reconfigure"}, []string{"", "-force-copy"},
		[]string{otherSpaces}, []string{"", devPath}, []string{"", "-reconfigure " + devPath, "-reconfigure " + prodPath},
		[]string{"-reconfigure", "-reconfigure " + otherSpaces, unknownField})
	plainShare := oneOf(r, 0, 0, 0.4, 1)
	for i, kind := range slices.Concat([]string{"init", "init"}, drawKinds(r), []string{"apply", "apply"}) {
		c := stateCommand{dataDir: oneOf(r, dataDirs...), workspace: oneOf(r, workspaces...), initArgs: oneOf(r, initArgs...)}
		if i < 2 || kind == "apply" { // initialize each data directory, and come back to each
			c.dataDir = dataDirs[i%len(dataDirs)]
		}
		c.isPlain = kind != "apply" && r.Float64() < plainShare
		switch kind {
		case "init":
			c.args = "init " + oneOf(r, "", "-reconfigure", "-reconfigure", "-force-copy") + " " +
				oneOf(r, "", "", devPath, devPath, devPath, prodPath, prodPath, prodPath, otherSpaces, unknownField)
			c.lacksProvider = r.IntN(5) == 0
		case "select":
			c.args, c.workspace = "workspace select -or-create "+oneOf(r, "default", "blue", "new"), ""
		default:
			c.args = oneOf(r, fmt.Sprint("apply -auto-approve -var=text=step", i), "destroy -auto-approve")
		}
		commands = append(commands, c)
	}
	return commands
}

func drawKinds(r *rand.Rand) (kinds []string) {
	for range 1 + r.IntN(3) {
		kinds = append(kinds, oneOf(r, "init", "init", "select", "apply"))
	}
	return kinds
}

func (c stateCommand) String() string {
	text := fmt.Sprintf("TF_DATA_DIR=%s TF_WORKSPACE=%s TF_CLI_ARGS_init=%q %s", c.dataDir, c.workspace, c.initArgs, c.args)
	if c.lacksProvider {
		text += " (without the state's provider)"
	}
	return text
}

func (c stateCommand) isInit() bool { return strings.HasPrefix(c.args, "init") }

// with returns another command in the same shell.
func (c stateCommand) with(args string) stateCommand {
	c.args, c.lacksProvider = args, false
	return c
}

func (c stateCommand) reconfiguring() stateCommand {
	return c.with("init -reconfigure " + settingsIn(c.args))
}

func settingsIn(args string) string {
	return regexp.MustCompile(`-backend-config=\S+`).FindString(args)
}
