//go:build unix

package wrapper_test

import (
	"flag"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

var (
	sequences = flag.Int("sequences", 1, "how many sequences TestSameAsBareTool runs with each tool")
	firstSeed = flag.Uint64("seed", 1, "of the first sequence")
)

// twins are two directories that get the same edits and commands. One only ever sees the bare tool, with the registry. The other
// mostly gets the wrapper, and at random the bare tool. docs/reference/running.md lists the differences that observe and
// comparable leave out.
type twins struct {
	*bed      // mixed
	reference *bed
	random    *rand.Rand // nil: always the wrapper
	history   []string
}

func newTwins(b *bed, name string) *twins {
	return &twins{bed: b.in(name + "/mixed"), reference: b.in(name + "/reference")}
}

func (w *twins) edit(description string, change func(*bed)) {
	w.history = append(w.history, description)
	change(w.bed)
	change(w.reference)
}

func (w *twins) writeBoth(name, text string) {
	w.edit(fmt.Sprintf("write %s: %q", name, text), func(b *bed) { b.write(name, text) })
}

// both runs a command in both directories, and compares the results.
func (w *twins) both(args ...string) result {
	w.Helper()
	run, who := w.wrapped, "wrapper"
	if w.random != nil && w.random.IntN(4) == 0 {
		run, who = w.bare, "bare"
	}
	got, want := run(args...), w.reference.bare(args...)
	w.history = append(w.history, fmt.Sprintf("%s: %s => %d", who, strings.Join(args, " "), got.Code))
	if args[0] == "init" && want.Code != 0 {
		w.undoFailedInit()
	}
	diff := cmp.Diff(w.reference.comparable(args[0], want), w.comparable(args[0], got)) + cmp.Diff(w.reference.observe(), w.observe())
	if diff != "" {
		w.Fatalf("%s\n(-reference +mixed):\n%s\nreference:\n%s%s\nmixed:\n%s%s", strings.Join(w.history, "\n"), diff,
			want.Stdout, want.Stderr, got.Stdout, got.Stderr)
	}
	return got
}

// undoFailedInit removes what the wrapper does before the tool starts: links, and the h1: checksum for an entry from elsewhere.
func (w *twins) undoFailedInit() {
	w.edit("remove providers", func(b *bed) { b.remove(".terraform/providers") })
	if lock := w.reference.read(lockFile); strings.Contains(lock, "zh:") && !lockfile.HasToolHeader([]byte(lock)) {
		w.writeBoth(lockFile, lock)
	}
}

// incidental is what differs between two runs of the bare tool, and the wrapper's explanations.
var incidental = regexp.MustCompile(`(?m)after \d+s|^.*(This may take a few moments|: Still ).*\n|"timestamp":"[^"]*"|` +
	`"relevant_attributes":\[.*?\}\]|^Fast plans are not used.*\n`)

// comparable returns a result with sorted lines, since resources are refreshed in any order.
func (b *bed) comparable(command string, r result) (lines []string) {
	if command == "init" || command == "get" { // they word their progress and their errors by the source of a package
		return []string{fmt.Sprint(r.Code)}
	}
	for stream, text := range map[string]string{"stdout: ": r.Stdout, "stderr: ": r.Stderr} {
		for line := range strings.Lines(incidental.ReplaceAllString(strings.ReplaceAll(text, b.dir, ""), "")) {
			lines = append(lines, stream+line)
		}
	}
	slices.Sort(lines)
	return append(lines, fmt.Sprint(r.Code))
}

func (b *bed) wantSame(command string, want, got result) {
	b.Helper()
	if diff := cmp.Diff(b.comparable(command, want), b.comparable(command, got)); diff != "" {
		b.Errorf("%s (-bare +wrapper):\n%s", command, diff)
	}
}

// observed has the files that the tool leaves.
type observed struct {
	Lock      []string
	Providers []string
	Modules   []config.ModuleEntry
	Files     map[string]string
	Resources []string
}

func (b *bed) observe() (o observed) {
	lock, err := lockfile.ReadDependencyLock(b.path(lockFile), b.Tool)
	b.must(err)
	for _, e := range lock.Entries {
		o.Lock = append(o.Lock, e.Provider.String()+" "+e.Version.String())
		for _, hash := range e.Hashes {
			if hash.Scheme == "h1" {
				o.Lock = append(o.Lock, hash.String())
			}
		}
	}
	o.Providers, _ = fs.Glob(os.DirFS(b.dir), ".terraform/providers/*/*/*/*/*/terraform-provider-*")
	o.Modules, err = config.ReadRecords(b.path(".terraform/modules/modules.json"))
	b.must(err)
	slices.SortFunc(o.Modules, func(a, b config.ModuleEntry) int { return strings.Compare(a.Key, b.Key) })
	o.Files = map[string]string{}
	for _, pattern := range []string{"*.txt", "*.tf", ".terraform/environment", ".terraform/modules/*/*.tf"} {
		names, _ := fs.Glob(os.DirFS(b.dir), pattern)
		for _, name := range names {
			o.Files[name] = b.read(name)
		}
	}
	o.Resources = tfcli.ReadState(b.path(tfcli.DefaultState)).Addresses()
	return o
}

func pick[T any](random *rand.Rand, all ...T) T { return all[random.IntN(len(all))] }

func (w *twins) toggle(name, text string) {
	if !fsutil.Exists(w.path(name)) {
		w.writeBoth(name, text)
		return
	}
	w.edit("remove "+name, func(b *bed) { b.remove(name) })
}

func (w *twins) randomEdit() {
	version := pick(w.random, "1.0.0", "1.1.0")
	switch w.random.IntN(10) {
	case 0, 1:
		w.writeBoth("versions.tf", requires("demo", pick(w.random, ">= 1.0", "~> 1.0.0", "1.1.0", "< 2, != 1.1.0", "3.0.0")))
	case 2:
		w.writeBoth("main.tf", resource("demo_file", "a", version)+"output \"sum\" { value = demo_file.a.sha256 }\n")
	case 3: // the state may keep the type
		w.toggle("note.tf", resource("demo_note", "note", "text"))
	case 4: // and the provider
		w.toggle("other.tf", "module \"other\" { source = \"./other\" }\n")
	case 5:
		w.toggle("net.tf", callsNet)
	case 6:
		w.edit("fresh checkout", func(b *bed) { b.remove(".terraform") })
	default:
		zips := w.zipHashes("demo", version)
		w.edit("fresh checkout", func(b *bed) { b.remove(".terraform") })
		w.writeBoth(lockFile, pick(w.random,
			"", entry("demo", version, zips...), entry("demo", version, append(zips, otherH1)...), entry("demo", version, otherH1)))
	}
}

func (w *twins) randomCommand() {
	switch w.random.IntN(6) {
	case 0:
		if w.both("plan", "-out=tfplan").Code == 0 {
			w.both("show", pick(w.random, "-json", "-no-color"), "tfplan")
			w.both("apply", "tfplan")
		}
	case 1:
		w.both("apply", "-auto-approve")
	case 2, 3:
		w.both("plan", pick(w.random, "-detailed-exitcode", "-destroy", "-target=demo_file.a", "-refresh=false"))
	default:
		w.both(strings.Fields(pick(w.random, "output", "output -json", "output -raw sum", "workspace list", "state list", "get"))...)
	}
}

// hasArchiveOnlyEntry reports whether the lock file may be from another platform. If it is read-only, only an archive satisfies it.
func (w *twins) hasArchiveOnlyEntry() bool { return strings.Contains(w.read(lockFile), otherH1) }

func TestSameAsBareTool(t *testing.T) {
	t.Parallel()
	forTools(t, func(b *bed) {
		b.serveNet("~> 1.0.0")
		for seed := *firstSeed; seed < *firstSeed+uint64(*sequences); seed++ {
			w := newTwins(b, fmt.Sprint(seed))
			w.random = rand.New(rand.NewPCG(seed, uint64(len(b.Tool))))
			w.history = []string{fmt.Sprint("-seed=", seed)}
			w.writeBoth("versions.tf", requires("demo", ">= 1.0"))
			w.writeBoth("main.tf", resource("demo_file", "a", "one"))
			otherAsDemo := strings.Replace(requires("other", "~> 1.0"), "other =", "demo =", 1)
			w.writeBoth("other/main.tf", otherAsDemo+resource("demo_file", "b", "b"))
			for step := range 8 {
				w.randomEdit()
				if step == 0 || w.random.IntN(4) > 0 {
					flag := pick(w.random, "-input=false", "-input=false", "-upgrade", "-upgrade", "-lockfile=readonly")
					if flag != "-lockfile=readonly" || !w.hasArchiveOnlyEntry() {
						w.both("init", flag)
					}
				}
				w.randomCommand()
			}
			started := b.started()
			b.Logf("seed %d: %s", seed, started)
			if seed == 1 { // the default sequence must not pass by leaving everything to the tool
				b.wantIn(started, "hidden-init", "fast-plan")
			}
			b.remove(filepath.Dir(w.dir))
		}
	})
}
