package pin_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

var (
	invariantHistories = flag.Uint64("invariant-histories", 12, "the number of random histories in TestInvariant")
	invariantSeed      = flag.Uint64("invariant-seed", 1, "the seed of the first history in TestInvariant")
)

// TestInvariant locks after each step of some random histories, so checkInvariant sees files that no row has thought of. With -v, it prints
// the steps. To repeat a history, pass the seed in its name as -invariant-seed.
func TestInvariant(t *testing.T) {
	t.Parallel()
	for i := range *invariantHistories {
		seed := *invariantSeed + i
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			h := &randomHistory{repository: newRepository(t), random: rand.New(rand.NewPCG(seed, 0)), hasBranch: seed%4 == 0}
			h.begin()
			for range 10 {
				if h.random.IntN(6) > 0 {
					h.step()
				} else {
					h.mergeTwoRequests()
				}
				if t.Failed() {
					return
				}
				h.commit()
			}
		})
	}
}

// randomHistory edits a repository at random. Its directories use either the registry or a Git branch; see push.
type randomHistory struct {
	*repository
	random    *rand.Rand
	hasBranch bool
	newest    int // the minor version of the latest releases, or the number of the latest commit
	added     int // the number of new names so far
}

func (h *randomHistory) begin() {
	h.release()
	h.library("library", h.requirements())
	for _, dir := range []string{"dev", "qa", "prod"} {
		h.write(dir)
	}
	h.lockAndCommit("")
	h.release()
}

func (h *randomHistory) oneOf(choices ...string) string { return choices[h.random.IntN(len(choices))] }

// release publishes a new version of each source. Each release of net calls subnet, and some need the newest widget.
func (h *randomHistory) release() {
	h.newest++
	version := fmt.Sprintf("1.%d.0", h.newest)
	if h.hasBranch {
		h.push(mainBranch, version)
		return
	}
	needs := h.oneOf("acme/subnet/aws ~> 1.0", "acme/subnet/aws >= "+version) + h.oneOf("", "; "+widget, "; acme/widget >= "+version)
	h.Logf("publish %s, in which net requires %s", version, needs)
	h.publish("acme/widget "+version, "acme/subnet/aws "+version, "acme/net/aws "+version+" requires "+needs)
}

// requirements returns some for one directory. Each allows the newest release, so they never conflict.
func (h *randomHistory) requirements() string {
	if h.hasBranch {
		return h.oneOf(mainBranch, mainBranch, "other="+mainBranch, "")
	}
	constraint := func() string { return h.oneOf("~> 1.0", "~> 1.0", ">= 1.0", fmt.Sprintf(">= 1.%d", h.newest)) }
	return h.oneOf("", "acme/widget "+constraint(), "acme/widget "+constraint()) + "; " + h.oneOf("", "acme/net/aws "+constraint())
}

// write gives a directory new files, as a root module or as a unit.
func (h *randomHistory) write(dir string) {
	if h.random.IntN(4) == 0 {
		h.Logf("%s is a unit of the library", dir)
		h.unit(dir, "../library")
		return
	}
	requires := h.requirements() + h.oneOf("", "; ../library")
	h.Logf("%s requires %s", dir, requires)
	delete(h.directories, dir)
	h.root(dir, requires)
}

// deployed returns one of the root modules and units.
func (h *randomHistory) deployed() string {
	return h.oneOf(slices.DeleteFunc(h.checkedOut(), func(name string) bool { return name == "library" })...)
}

func (h *randomHistory) newName() string {
	h.added++
	return fmt.Sprint("new", h.added)
}

// step makes one edit or request, and locks.
func (h *randomHistory) step() {
	var flags string
	switch dir := h.deployed(); h.random.IntN(10) {
	case 0:
		h.write(h.newName())
	case 1, 2:
		h.write(dir)
	case 3:
		requires := h.requirements()
		h.Logf("the library requires %s", requires)
		h.library("library", requires)
	case 4:
		name, change := h.newName(), h.oneOf("rename", "copy")
		h.Logf("%s %s to %s", change, dir, name)
		if h.copy(dir, name); change == "rename" {
			h.remove(dir)
		}
	case 5:
		if len(h.directories) > 3 {
			h.Logf("remove %s", dir)
			h.remove(dir)
		}
		flags = h.oneOf("", "--prune")
	default:
		flags = h.request()
	}
	h.Logf("lock %s", flags)
	h.lock(flags)
}

// request returns the flags of an upgrade, a promotion or a rollback that the repository can fulfill, or else none.
func (h *randomHistory) request() string {
	if h.random.IntN(2) == 0 {
		h.release()
	}
	source := h.oneOf("acme/widget", "acme/net/aws", "acme/subnet/aws")
	if h.hasBranch {
		source = mainBranch
	}
	root := " --root=//" + h.deployed()
	flags := h.oneOf("--upgrade", "--upgrade"+root, "--upgrade="+source+root, "--upgrade"+root+" --like=//"+h.deployed(),
		fmt.Sprintf("--upgrade=%s:1.%d.0%s", source, 1+h.random.IntN(h.newest), root))
	if _, err := h.run(h.parseFlags(flags)); err != nil { // as for a source that the directory does not use
		return ""
	}
	return flags
}

// mergeTwoRequests merges two changes of versions, and locks before or after it commits the merge.
func (h *randomHistory) mergeTwoRequests() {
	side := func(name string) func() {
		return func() {
			flags := h.request()
			h.Logf("on %s side, lock %s", name, flags)
			h.lock(flags)
		}
	}
	h.merge(side("our"), side("their"))
	if h.random.IntN(2) == 0 {
		h.Log("commit the merge")
		h.commit()
	}
	h.Log("lock the merge")
	h.lock("")
}
