package lockfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestCompleteAtEveryLine(t *testing.T) {
	t.Parallel()
	measured := readFile(t, "testdata/measured.lock")
	former, beginning := valueOf([]byte(measured)), ""
	for line := range strings.Lines(measured) {
		beginning += line
		if got := complete([]byte(beginning), former, fileDepth) + "\n"; got != measured {
			t.Fatalf("after %q:\n%s", line, got)
		}
	}
}

// fullDisk is a workspace.
type fullDisk struct {
	*testing.T
	dir, path string
}

func newFullDisk(t *testing.T, staged string) fullDisk {
	t.Parallel()
	dir := t.TempDir()
	d := fullDisk{t, dir, filepath.Join(dir, "MODULE.bazel.lock")}
	runGit(t, dir, "init", "--quiet")
	if staged != "" {
		runGit(t, dir, "add", writeFile(t, d.path, staged))
	}
	return d
}

func (d fullDisk) lock(text string) { KeepSpare(d.Context(), writeFile(d, d.path, text)) }

// expectRepair cuts a text off behind a part of it.
func (d fullDisk) expectRepair(text, last, want string) {
	d.Helper()
	writeFile(d, d.path, text[:strings.Index(text, last)+len(last)])
	for _, wantRepair := range []bool{true, false} {
		outcome, _, err := Prepare(d.Context(), d.path, ID{})
		if got := fsutil.Load(d.path); err != nil || (outcome == Repaired) != wantRepair || got != want {
			d.Fatalf("behind %q: got %+v, %v and:\n%s\nwant:\n%s", last, outcome, err, got, want)
		}
	}
}

func TestIsCutOff(t *testing.T) {
	for text, want := range map[string]bool{
		"": true, "{": true, "{\n  \"facts\": {\n    \"a": true, "{\r\n  \"facts\": {\r\n  }": true,
		"{\n  \"facts\": {}\n}\n": false, "{\r\n}": false, `{"facts": {}}`: false,
	} {
		if got := isCutOff([]byte(text)); got != want {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

func lockedWith(t *testing.T, inputs, facts string) string {
	return sections{results: named("//:pip.bzl%pip", result("general", inputs, inputs)), facts: named(ourID, facts)}.text(t)
}

func TestRepairKeepsTheWholeEntries(t *testing.T) {
	staged := lockedWith(t, "old", `"a":10,"z":{"keys":[1]}`)
	written := lockedWith(t, "new", `"a":20,"b":20,"z":{"keys":[2,3]}`)
	d := newFullDisk(t, staged)
	for last, want := range map[string]string{
		"":                     staged,
		`"lockFileVersion": 2`: staged,
		`"version": "new"`:     staged,
		`"a": 2`:               lockedWith(t, "new", `"a":10,"z":{"keys":[1]}`),
		"   2,\n":              lockedWith(t, "new", `"a":20,"b":20,"z":{"keys":[1]}`),
		`"factsVersions"`:      written,
	} {
		d.expectRepair(written, last, want)
	}
}

func TestRepairKeepsASignerThatIsNotStaged(t *testing.T) {
	staged, locked := lockedWith(t, "a", `"resolve/a":1`), lockedWith(t, "a", `"resolve/a":2,"signer/b":"K"`)
	d := newFullDisk(t, staged)
	d.lock(locked)
	d.expectRepair(locked, "", locked)
	d.expectRepair(lockedWith(t, "b", `"resolve/a":2,"signer/b":"K"`), `"facts"`, lockedWith(t, "b", `"resolve/a":2,"signer/b":"K"`))

	other := lockedWith(t, "a", `"resolve/a":3`) // as after a pull
	runGit(t, d.dir, "add", writeFile(t, d.path, other))
	d.expectRepair(other, `"facts"`, other)
}

func TestRepairBringsNoDiscardedUpgradeBack(t *testing.T) {
	staged := lockedWith(t, "a", `"resolve/a":1`)
	d := newFullDisk(t, staged)
	must(t, os.Chtimes(d.path, time.Time{}, time.Now().Add(-time.Hour))) // Git may record whole seconds
	runGit(t, d.dir, "add", d.path)
	d.lock(lockedWith(t, "a", `"resolve/a":2`))
	runGit(t, d.dir, "checkout", "--", d.path)
	d.expectRepair(staged, `"facts"`, staged)
}

func TestRepairSkipsAnInvalidFile(t *testing.T) {
	committed, staged := lockedWith(t, "a", `"signer/b":"K"`), lockedWith(t, "a", `"signer/b":"K","signer/c":"L"`)
	d := newFullDisk(t, committed)
	runGit(t, d.dir, "-c", "user.name=a", "-c", "user.email=a@example.com", "commit", "--quiet", "--message=a")
	for _, damaged := range []string{"", committed[:len(committed)/2]} {
		runGit(t, d.dir, "add", writeFile(t, d.path, damaged))
		d.expectRepair(damaged, damaged, committed)
	}
	runGit(t, d.dir, "add", writeFile(t, d.path, staged))
	d.lock("") // an invalid spare copy
	d.expectRepair("", "", staged)
}

func TestRepairKeepsAResultWithItsFacts(t *testing.T) {
	const pip = "//:pip.bzl%pip"
	locked := func(b, own string) string {
		facts := named(pip, `"b":`+b) + "," + named(ourID, `"own":`+own)
		return sections{results: named(pip, result("general", b, b)), facts: facts}.text(t)
	}
	staged := locked("2", "1")
	d := newFullDisk(t, staged)
	for last, want := range map[string]string{`"facts"`: staged, `"b": 3`: staged, `"own"`: locked("3", "1")} {
		d.expectRepair(locked("3", "2"), last, want)
	}
}

func TestRepairBeforeTheFirstCommit(t *testing.T) {
	d := newFullDisk(t, "")
	writeFile(t, d.path, "")
	if d.expectRepair("", "", ""); fsutil.Exists(d.path) {
		t.Error("the short commands would take the empty file for one that is cut off")
	}
	locked := lockedWith(t, "a", `"signer/b":"K"`)
	d.lock(locked)
	d.expectRepair(locked, `"facts"`, locked)
}

func TestRepairTakesNoResultOfAnotherFormat(t *testing.T) {
	facts := named(ourID, `"signer/b":"K"`)
	d := newFullDisk(t, sections{format: "24", results: named("//:pip.bzl%pip", result("general", "a", "a")), facts: facts}.text(t))
	d.expectRepair(lockedWith(t, "b", `"signer/b":"K"`), `"usagesDigest"`, sections{facts: facts}.text(t))
}
