package pin

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"testing"
)

// pairOfAll is the definition that pairDirectories has to meet: it scores every pair, and takes the likeliest first.
func pairOfAll(gone, added map[string]versionSets, layout Layout) map[string]likeness {
	var candidates []likeness
	for old, had := range gone {
		for now, has := range added {
			l := likenessOf(old, now, had, has)
			l.files = layout.MovedFiles[[2]string{old, now}]
			if l.shared > 0 && (l.unshared == 0 || l.isEvident()) {
				candidates = append(candidates, l)
			}
		}
	}
	slices.SortFunc(candidates, likeness.compare)
	former, isTaken := map[string]likeness{}, map[string]bool{}
	for _, l := range candidates {
		if former[l.now].old == "" && !isTaken[l.old] {
			former[l.now] = l
			isTaken[l.old] = true
		}
	}
	return former
}

func TestPairDirectoriesTakesTheLikeliestOfAllPairs(t *testing.T) {
	t.Parallel()
	paired := 0
	for seed := range uint64(1000) {
		random := rand.New(rand.NewPCG(seed, 0))
		pick := func(names ...string) string { return names[random.IntN(len(names))] }
		gone, added := map[string]versionSets{}, map[string]versionSets{}
		var dirs []string
		for range 16 {
			dir := path.Join(".", pick("", "live", "infra"), pick("", "dev", "prod"), pick("", "app", "db", "dev"))
			if slices.Contains(dirs, dir) {
				continue
			}
			dirs = append(dirs, dir)
			versions := versionSets{}
			for range random.IntN(4) {
				versions.add(pick("a", "b", "c"), fmt.Sprintf("1.%d.0", random.IntN(3)))
			}
			[]map[string]versionSets{gone, added}[random.IntN(2)][dir] = versions
		}
		layout := Layout{MovedFiles: map[[2]string]int{}}
		for range random.IntN(8) {
			layout.MovedFiles[[2]string{pick(dirs...), pick(dirs...)}]++
		}
		got, want := pairDirectories(gone, added, layout), pairOfAll(gone, added, layout)
		if !maps.Equal(got, want) {
			t.Fatalf("seed %d: got %v, want %v", seed, got, want)
		}
		paired += len(got)
	}
	if paired < 1000 {
		t.Errorf("only %d pairs were compared", paired)
	}
}
