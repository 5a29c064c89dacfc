package main

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"regexp"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// loss says before which step a random history loses its lockfile, and how. It has its own generator, so it changes no other step.
type loss struct {
	*rand.Rand
	step int
}

func lossOf(seed uint64, steps int) loss {
	random := rand.New(rand.NewPCG(seed, 1))
	return loss{random, random.IntN(steps)}
}

// loseLockfile restores the lockfile of an earlier commit, or deletes it. Once that is repaired, by the extension and the lock target or by
// the lock target alone, --tree shows what it showed before. The history then goes on with its own files.
func (w *team) loseLockfile(l loss) {
	w.Helper()
	stored, before := w.stored(), w.trees()
	log, _ := w.tryGit("log", "--format=%H", "--", bazelLock) // there may be no commit
	commits := strings.Fields(log)
	if i := l.IntN(len(commits) + 1); i < len(commits) {
		w.Logf("restore the lockfile of %s", commits[i])
		w.write(bazelLock, w.git("show", commits[i]+":"+bazelLock)+"\n")
	} else {
		w.Log("delete the lockfile")
		w.write(bazelLock, emptyBazelLock)
	}
	if l.IntN(2) == 0 {
		w.evaluate()
	}
	w.helper(0, w.manifest(), w.lockCommand()...)
	w.expectSame("--tree after the loss of the lockfile", before, w.trees())
	w.expectSame("providers.json after the loss of the lockfile",
		w.withoutPlainNames(stored["providers.json"]), w.withoutPlainNames(w.read("providers.json")))
	w.restore(stored)
}

// withoutPlainNames returns a providers.json in which each line of a Git ref has its commit. A restored lock file may have one commit under
// the ref's plain name, which selects nothing.
func (w *team) withoutPlainNames(text string) string {
	file, err := mirrorjson.Parse([]byte(text))
	w.must(err)
	record := maps.Clone(file.Record)
	for i, line := range file.Packages {
		source, err := module.ParseSource(line.Module, provider.Terraform)
		if key := fact.ModulePackageKey(source.Package); err == nil && record[key] != "" {
			file.Packages[i].Module = module.AtCommit(line.Module, record[key])
			delete(file.Record, key)
		}
	}
	file.Packages = mirrorjson.Distinct(file.Packages)
	return string(file.Format())
}

// trees returns what --tree shows.
func (w *team) trees() []resolution.Tree {
	w.Helper()
	var view struct{ Roots []resolution.Tree }
	w.must(json.Unmarshal([]byte(w.lock(0, "--tree", "--json")), &view))
	return view.Roots
}

// withoutRecord returns a providers.json as generation 17 has it.
func (w *team) withoutRecord(text string) string {
	file, err := mirrorjson.Parse([]byte(text))
	w.must(err)
	file.Record = nil
	return string(file.Format())
}

func (w *team) dropRecord() { w.write("providers.json", w.withoutRecord(w.read("providers.json"))) }

// offeredUpgrades returns the flags of each upgrade that a report offers.
func offeredUpgrades(report string) (commands [][]string) {
	for _, match := range regexp.MustCompile(`(?m)^ +bazel run \S+ -- ('?--upgrade.*)`).FindAllStringSubmatch(report, -1) {
		commands = append(commands, strings.Fields(strings.ReplaceAll(match[1], "'", "")))
	}
	return commands
}
