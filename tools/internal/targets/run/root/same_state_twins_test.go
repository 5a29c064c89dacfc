package root

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// stateTwins is a project, and a copy of its module in which only the plain tool runs.
type stateTwins struct {
	*project
	random     *rand.Rand
	live, twin string
	// shellSettings has, for each of the twin's data directories, the settings that TF_CLI_ARGS_init had at its last init.
	shellSettings   map[string]string
	typed           map[string]stateCommand // for each of them, the last init that was not followShell's
	dataDirs        map[string]bool         // the values of TF_DATA_DIR so far
	compared, cured int
}

const stateWithResource = `{"version": 4, "serial": 1, "lineage": %[1]q, "outputs": {"it": {"value": %[1]q, "type": "string"}},
"resources": [{"mode": "managed", "type": "terraform_data", "name": "it", "provider": "provider[\"terraform.io/builtin/terraform\"]",
"instances": [{"attributes": {"id": "1"}}]}]}`

func newStateTwins(p *project, r *rand.Rand, path string) *stateTwins {
	w := &stateTwins{
		project: p, random: r, live: p.checkout + "/live", twin: p.top + "/twin",
		shellSettings: map[string]string{}, typed: map[string]stateCommand{}, dataDirs: map[string]bool{},
	}
	p.stdin = "no\n" // init asks whether to copy the state of a block without a path
	block := path + "\n" + `workspace_dir = "DIR/written.d"`
	for _, dir := range []string{w.live, w.twin} {
		p.must(fsutil.Save(dir+"/main.tf", counter+backendBlock(tfcli.Local, strings.ReplaceAll(block, "DIR", dir))))
		for _, name := range []string{"written", "dev", "prod", "written.d/blue/terraform", "other.d/blue/terraform"} {
			p.must(fsutil.Save(filepath.Join(dir, name+".tfstate"), fmt.Sprintf(stateWithResource, name)))
		}
	}
	return w
}

// play runs a command on both sides. After a stop, it runs the cure on both sides, and tries again.
func (w *stateTwins) play(c stateCommand) {
	w.dataDirs[c.dataDir] = true
	w.playWithin(4, c) // the backend and the workspace may each need a cure, and a cure may need one
}

func (w *stateTwins) playWithin(tries int, c stateCommand) {
	for range tries {
		cure, isStopped := w.try(c)
		if !isStopped {
			return
		}
		w.cured++
		w.playWithin(tries-1, cure)
		if c.isInit() && cure.isInit() { // the cure takes its place
			return
		}
	}
	w.Fatal("the cures do not help")
}

// try runs a command on both sides, and compares them.
func (w *stateTwins) try(c stateCommand) (cure stateCommand, isStopped bool) {
	defer w.alignStates()
	before := statesIn(w.live)
	chosen := w.plainChoice(c)
	startsAnew := w.isFirstMigration(c)
	succeeds, stop := w.runLive(c)
	got := statesIn(w.live)
	switch {
	case stop != "":
		if !maps.Equal(got, before) {
			w.Fatalf("the target stops, but has changed %v to %v", before, got)
		}
		if len(w.dataDirs) == 1 && strings.Contains(stop, "another TF_DATA_DIR") {
			w.Fatalf("there has been only one TF_DATA_DIR, but:\n%s", stop)
		}
		if cure, isPrinted := w.cureIn(stop, c); isPrinted {
			return cure, true
		}
		if w.runTwin(c.with("init")) { // as for a misspelled setting
			w.Fatalf("the twin's init succeeds, and there is no cure in:\n%s", stop)
		}
		return cure, false
	case startsAnew && succeeds && maps.Equal(got, before):
		return c.reconfiguring(), true
	case c.isPlain && w.plainChoice(c) == chosen: // the target's choices never reach the plain tool, which so had nothing to do
		return cure, false
	}
	if !c.isInit() && !c.isPlain {
		w.followShell(c)
	}
	twinSucceeds := w.runTwin(c)
	switch want := statesIn(w.twin); {
	case succeeds && !twinSucceeds && c.isInit(): // the twin has lacked the provider, or has another record
		if !w.runTwin(c.with(c.args)) {
			w.runTwin(c.reconfiguring())
		}
	case succeeds && !twinSucceeds: // a target initializes itself
		w.runTwin(c.with("init -reconfigure"))
		w.runTwin(c)
	case !succeeds && twinSucceeds && c.isInit(): // Terraform has found another record, and advises -reconfigure
		if !c.isPlain && !maps.Equal(got, before) {
			w.Fatalf("init fails, but has changed %v to %v", before, got)
		}
		return c.reconfiguring(), true
	case c.isPlain, !twinSucceeds:
	case !succeeds:
		w.Fatal("only the twin succeeds")
	case !maps.Equal(got, want):
		w.Fatalf("the states were %v\nthe target leaves %v\nthe twin leaves   %v", before, got, want)
	case strings.Contains(c.args, "-auto-approve"):
		w.compared++
	}
	return cure, false
}

// isFirstMigration reports whether a target that has never run is to migrate after plain init. Unlike the twin, it overwrites no state
// then, and takes the address that the code and the flags give, as state.md says.
func (w *stateTwins) isFirstMigration(c stateCommand) bool {
	flags := c.initArgs + " " + c.args
	asks := strings.Contains(c.args, "-force-copy") || strings.Contains(flags, "-force-copy") && settingsIn(flags) != ""
	hasRun := target.NewStore(w.checkout, w.Label).Initialized().Found
	hasPlain := fsutil.Exists(filepath.Join(w.live, dataDirOf(c), tfcli.RecordFile))
	return !c.isPlain && asks && !strings.Contains(flags, "-reconfigure") && !hasRun && hasPlain
}

// followShell initializes the twin where a target does so with settings in TF_CLI_ARGS_init that the twin has not had. It repeats
// the typed setting, unless the variable has since got a new value for it.
func (w *stateTwins) followShell(c stateCommand) {
	hasBackendFlags := c.initArgs != "" && c.initArgs != "-force-copy"
	shell, last := settingsIn(c.initArgs), w.typed[c.dataDir]
	if !hasBackendFlags || w.shellSettings[c.dataDir] == shell {
		return
	}
	if nameOf(shell) == nameOf(settingsIn(last.args)) && (last.isPlain || shell != settingsIn(last.initArgs)) {
		last.args = ""
	}
	c.workspace = "default" // a target also initializes itself for a workspace that it has yet to create
	w.runTwin(c.with("init -reconfigure " + settingsIn(last.args)))
	w.typed[c.dataDir] = last
}

// cureIn returns the last command that a stop has printed, with a value for each placeholder.
func (w *stateTwins) cureIn(stop string, c stateCommand) (cure stateCommand, isPrinted bool) {
	printed := regexp.MustCompile(`(?m)bazel run //live:prod -- (.*)$`).FindAllStringSubmatch(stop, -1)
	if printed == nil {
		return cure, false
	}
	setting := oneOf(w.random, devPath, prodPath)
	values := strings.NewReplacer("-backend-config=…", setting, "NAME", oneOf(w.random, "default", "blue"))
	cure = c.with(values.Replace(printed[len(printed)-1][1]))
	cure.initArgs = strings.ReplaceAll(cure.initArgs, unknownField, "")
	if cure.isInit() && cure.workspace == "new" { // the init of neither side creates the workspace that TF_WORKSPACE names
		cure.workspace = "default"
	}
	return cure, true
}

// runLive returns the message if the launcher has stopped the command.
func (w *stateTwins) runLive(c stateCommand) (succeeds bool, stop string) {
	if c.isPlain {
		return w.runPlain(w.live, "plain", c), ""
	}
	args, restore := w.enter(w.live, c)
	defer restore()
	code, out, err := w.run(args...)
	w.Logf("target %s: exit code %d, %v", c, code, err)
	if err != nil {
		return false, out + err.Error()
	}
	return code == 0, ""
}

func (w *stateTwins) runTwin(c stateCommand) bool {
	record := filepath.Join(w.twin, dataDirOf(c), tfcli.RecordFile)
	before := fsutil.Load(record)
	succeeds := w.runPlain(w.twin, "twin", c)
	configures := strings.Contains(c.initArgs+c.args, "-backend-config") || strings.Contains(c.initArgs+c.args, "-reconfigure")
	if c.isInit() && configures && (succeeds || fsutil.Load(record) != before) {
		shell := settingsIn(c.initArgs)
		w.shellSettings[c.dataDir], w.typed[c.dataDir] = shell, c
		if c.isPlain && nameOf(shell) == nameOf(settingsIn(c.args)) { // for a target, the variable wins over the same setting of plain init
			w.shellSettings[c.dataDir] = settingsIn(c.args)
		}
	}
	return succeeds
}

func nameOf(setting string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(setting, "-backend-config="), "=")
	return name
}

func dataDirOf(c stateCommand) string {
	return cmp.Or(c.dataDir, ".terraform")
}

// plainChoice changes whenever the plain tool beside the target writes its backend record, or selects another workspace.
func (w *stateTwins) plainChoice(c stateCommand) string {
	dir := filepath.Join(w.live, dataDirOf(c))
	return digest.Stat(filepath.Join(dir, tfcli.RecordFile)) + fsutil.Load(filepath.Join(dir, tfcli.SelectionFile))
}

func (w *stateTwins) runPlain(dir, name string, c stateCommand) bool {
	args, restore := w.enter(dir, c)
	defer restore()
	cmd := exec.CommandContext(w.Context(), w.program, args...)
	cmd.Dir, cmd.Stdin = dir, strings.NewReader(w.stdin)
	out, err := cmd.CombinedOutput()
	w.Logf("%6s %s: %v %s", name, c, err, regexp.MustCompile(`Error: .*`).Find(out))
	return err == nil
}

// enter sets up a command for one side.
func (w *stateTwins) enter(dir string, c stateCommand) (args []string, restore func()) {
	w.Setenv("TF_DATA_DIR", c.dataDir)
	w.Setenv("TF_WORKSPACE", c.workspace)
	w.Setenv("TF_CLI_ARGS_init", strings.ReplaceAll(c.initArgs, "DIR", dir))
	replace := func(old, with string) {
		if !c.lacksProvider {
			return
		}
		for _, file := range stateFiles(dir) {
			w.must(fsutil.Save(file, strings.ReplaceAll(fsutil.Load(file), old, with)))
		}
	}
	const builtIn, absent = "terraform.io/builtin/terraform", "registry.test/acme/absent"
	replace(builtIn, absent)
	for arg := range strings.FieldsSeq(c.args) {
		args = append(args, strings.ReplaceAll(arg, "DIR", dir))
	}
	return args, func() { replace(absent, builtIn) }
}

func stateFiles(dir string) []string {
	ofDefault, _ := filepath.Glob(dir + "/*.tfstate")
	ofOthers, _ := filepath.Glob(dir + "/*.d/*/*.tfstate")
	return slices.Concat(ofDefault, ofOthers)
}

func workspacesIn(dir string) []string {
	workspaces, _ := filepath.Glob(dir + "/*.d/*")
	return workspaces
}

// statesIn returns the workspaces, and the output of each state that is not empty. It names the last apply, or the file that first had
// the state.
func statesIn(dir string) map[string]string {
	states := map[string]string{}
	for _, workspace := range workspacesIn(dir) {
		states[fsutil.Relative(dir, workspace)] = "exists"
	}
	for _, file := range stateFiles(dir) {
		if state := tfcli.ReadState(file); !state.IsEmpty() {
			states[fsutil.Relative(dir, file)] = string(state.Outputs["it"].Value)
		}
	}
	return states
}

// alignStates gives the twin the target's states and workspaces, in which a step that is not judged may have left a difference.
func (w *stateTwins) alignStates() {
	for _, file := range slices.Concat(stateFiles(w.twin), workspacesIn(w.twin)) {
		w.must(os.RemoveAll(file))
	}
	for _, file := range stateFiles(w.live) {
		w.must(fsutil.CopyFile(file, filepath.Join(w.twin, fsutil.Relative(w.live, file)), 0o600))
	}
	for _, dir := range workspacesIn(w.live) {
		w.must(os.MkdirAll(filepath.Join(w.twin, fsutil.Relative(w.live, dir)), 0o700))
	}
}
