package locktarget

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/lock/history"
	"rules_tf_mirror/tools/internal/mirror/former"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// records says where the records that a run maintains are stored. The run leaves other records alone, such as that of a directory outside
// the lock target's requirements.
type records struct {
	files map[string]*versionsFile // the locked.tfversions files that the run may write, by directory
	homes map[string]string        // by a record's stored path: the directory of the file that holds it

	doubled   []string        // the directories of the files that hold a redundant second record of some directory
	leftAlone map[string]bool // the directories outside the run whose records are in those files
}

// errOrphan stops a run that finds a locked.tfversions without code beside it. The run would have to guess where the code has gone.
var errOrphan = errors.New("has no configuration beside it")

// findRecords picks from the loaded locked.tfversions files the records that this run maintains. It returns where they are stored, the
// records by directory before any move is applied, and the directories among them that no longer have a configuration. absent has the
// directories that are not checked out. It fails for an invalid file, or for two contradicting records of one directory.
func findRecords(g gathered, absent map[string]bool) (r records, book tfversions.Book, gone map[string]bool, err error) {
	r = records{files: map[string]*versionsFile{}, homes: map[string]string{}, leftAlone: map[string]bool{}}
	book, gone = tfversions.Book{}, map[string]bool{}
	isRead, stacks, top := readDirectories(g), stackFiles(g), path.Dir(g.mirror.name)
	for _, home := range slices.Sorted(maps.Keys(g.versions.byDir)) {
		f := g.versions.byDir[home]
		if f == nil || home != top && !isRead[home] && !g.isLeftBehind(home) {
			continue
		}
		if f.err != nil {
			return r, nil, nil, f.err
		}
		r.files[home] = f
		for key, record := range f.file {
			dir := path.Join(home, key)
			isGone := !isRead[dir] && !absent[dir] && (record.Role == tfversions.GeneratedUnit || !g.hasConfiguration(dir))
			isExcludedModule := record.Role == tfversions.SharedModule && g.scope.patterns.Match(dir)
			switch winner := g.versions.book[dir]; {
			case !isRead[dir] && !absent[dir] && !isGone && !isExcludedModule:
				r.leftAlone[dir] = true
			case winner == record:
				book[dir], r.homes[dir], gone[dir] = record, home, isGone
			case winner.Role == tfversions.GeneratedUnit && record.Role == tfversions.InOwnFile && stacks[dir] != "": // a copy from the template
			case record.Role == tfversions.SharedModule, winner.SaysAlike(record): // a killed run leaves two equal ones
				r.doubled = append(r.doubled, home)
			default:
				return r, nil, nil, tfversions.TwoRecords(dir, path.Join(home, tfversions.FileName))
			}
		}
	}
	maps.DeleteFunc(gone, func(_ string, isGone bool) bool { return !isGone })
	return r, book, gone, nil
}

// readDirectories returns the directories whose records this run maintains: those of consumers, units and stack files, and the test
// directories under a pattern. A directory counts only if its value is true.
func readDirectories(g gathered) map[string]bool {
	dirs := maps.Clone(g.rules.units.Unlocked)
	if dirs == nil {
		dirs = map[string]bool{}
	}
	for _, dir := range matchedUnits(g) {
		dirs[dir] = true
	}
	for _, c := range g.scope.consumers {
		dirs[c.LockDir()] = dirs[c.LockDir()] || c.IsRecorded()
	}
	for _, stack := range stackFiles(g) {
		dirs[path.Dir(stack)] = true
	}
	for _, d := range cmp.Or(g.rules.tree, &buildtree.Tree{}).All { // a stack or test directory may have lost its last unit or remote call
		isCovered := g.scope.patterns.Match(d.Path) && !d.IsFixture()
		if isCovered && (d.HasTestFiles || slices.Contains(d.Files, filekind.StackFile) && d.Settings().Terragrunt != buildtree.Off) {
			dirs[d.Path] = dirs[d.Path] || len(d.Configuration) == 0
		}
	}
	return dirs
}

// stackFiles returns the file that generates each generated unit, by the unit's directory.
func stackFiles(g gathered) map[string]string {
	files := map[string]string{}
	for dir, origin := range g.rules.units.Origins {
		files[dir] = origin.Stack
	}
	for _, c := range g.scope.consumers {
		if c.IsUnit() && c.Unit.Stack != "" {
			files[c.LockDir()] = c.Unit.Stack
		}
	}
	return files
}

// isLeftBehind reports whether the code of a directory under a pattern has been moved or deleted without its versions file.
func (g gathered) isLeftBehind(dir string) bool {
	d := cmp.Or(g.rules.tree, &buildtree.Tree{}).Dirs[dir]
	return d != nil && !d.IsFixture() && g.scope.patterns.Match(dir) && !g.hasConfiguration(dir)
}

// hasConfiguration reports whether dir has a Terraform or OpenTofu file, a Terragrunt unit or a stack file. It looks at the disk, because
// the tree lacks excluded files.
func (co checkout) hasConfiguration(dir string) bool {
	return slices.ContainsFunc(fsutil.Names(co.abs(dir)), func(name string) bool { // Git leaves ignored files behind
		return filekind.IsConfiguration(name, provider.OpenTofu) || filekind.IsUnitFile(name) || name == filekind.StackFile
	})
}

// addRecords puts the working tree's records into files.Book, with moves applied and the former format converted. It also sets g.records
// and g.input.Gone. It fails if a directory's own locked.tfversions has no code beside it, unless --deleted names the directory.
func (g *gathered) addRecords(files *pin.Files) error {
	if g.isHandWritten() {
		return nil
	}
	stored, book, gone, err := findRecords(*g, g.input.Absent)
	if err != nil {
		return err
	}
	g.records, files.Book = stored, files.Moves.Apply(book)
	former.NewConversion(*files, pin.EntriesOf(g.Verify.Request, g.facts), g.dir).Complete(files, g.scope.consumers)
	isRead := readDirectories(*g)
	for dir := range files.Converted {
		gone[dir] = !isRead[dir] && !g.input.Absent[dir] && !g.hasConfiguration(dir)
	}
	maps.DeleteFunc(gone, func(dir string, isGone bool) bool { return !isGone || files.Book[dir] == nil })
	g.input.Gone = gone
	for _, dir := range slices.Sorted(maps.Keys(gone)) {
		if files.Book[dir].Role == tfversions.InOwnFile && dir != path.Dir(g.mirror.name) && !g.input.IsDeleted(dir) {
			return fmt.Errorf("%s %w. If the code has moved, move this file with it. Otherwise delete the file",
				path.Join(dir, tfversions.FileName), errOrphan)
		}
	}
	return nil
}

// pastRecords is like history, but the reader also reads the locked.tfversions files of a commit. It ignores the directories whose records
// this run does not maintain. present has the records of the working tree.
func (g gathered) pastRecords(consumers []*pin.Consumer, present tfversions.Book) history.Reader {
	w := g.history(consumers)
	w.Present = present
	w.IsIgnored = func(dir string) bool {
		isUnread := g.records.files[dir] == nil && present[dir] == nil && fsutil.Exists(g.abs(path.Join(dir, tfversions.FileName)))
		return g.records.leftAlone[dir] || isUnread
	}
	return w
}

// blocksOfAbsent returns the versions that HEAD's records require for the directories that are not checked out, except shared modules. The
// lines of mirror_json cannot tell that, because a line may have a version that was rolled back.
func (g gathered) blocksOfAbsent(ctx context.Context) (blocks tfversions.Blocks) {
	if len(g.input.Absent) == 0 {
		return nil
	}
	head, err := g.pastRecords(nil, tfversions.Book{}).Offline().At(ctx, "HEAD")
	if err != nil { // a partial clone may lack the files
		return nil
	}
	for dir, r := range head.Book {
		if g.input.Absent[dir] && r.Role != tfversions.SharedModule {
			blocks = append(blocks, r.Blocks.Where(func(b tfversions.Block) bool { return b.State == tfversions.Required })...)
		}
	}
	return blocks
}
