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

// records are those that a run answers for. It leaves any other alone, such as that of a directory outside the requirements.
type records struct {
	files map[string]*versionsFile // that it may write, by directory
	homes map[string]string        // the directory of the file that has each record, by the path under which the record is stored

	doubled   []string // the directories of the files with a second record of a directory that says nothing else
	leftAlone map[string]bool
}

// errOrphan stops a run that would have to guess where the code of a directory has gone.
var errOrphan = errors.New("has no configuration beside it")

// findRecords returns the records of the scope, under the paths that they are stored with. gone has those without a configuration.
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
			case winner.Role == tfversions.GeneratedUnit && record.Role == tfversions.InOwnFile && stacks[dir] != "": // it is that of its template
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

// readDirectories returns those that can have a record, and those of their stack files.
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
	for _, d := range cmp.Or(g.rules.tree, &buildtree.Tree{}).All { // they may have lost their last unit or their last remote call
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

// hasConfiguration looks at the disk, because the tree lacks excluded files.
func (co checkout) hasConfiguration(dir string) bool {
	return slices.ContainsFunc(fsutil.Names(co.abs(dir)), func(name string) bool { // Git leaves ignored files behind
		return filekind.IsConfiguration(name, provider.OpenTofu) || filekind.IsUnitFile(name) || name == filekind.StackFile
	})
}

// addRecords completes the files and the input of a run with the records of the working tree, under their present paths.
func (g *gathered) addRecords(files *pin.Files) error {
	if g.mirror.path == "" {
		return nil
	}
	stored, book, gone, err := findRecords(*g, g.input.Absent)
	if err != nil {
		return err
	}
	g.records, files.Book = stored, files.Moves.Apply(book)
	former.NewConversion(*files, pin.EntriesOf(g.Lock.Request, g.facts), g.dir).Complete(files, g.scope.consumers)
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

// pastRecords returns a reader of other commits that also reads their records.
func (g gathered) pastRecords(consumers []*pin.Consumer, present tfversions.Book) history.Reader {
	w := g.history(consumers)
	w.Present = present
	w.IsIgnored = func(dir string) bool {
		isUnread := g.records.files[dir] == nil && present[dir] == nil && fsutil.Exists(g.abs(path.Join(dir, tfversions.FileName)))
		return g.records.leftAlone[dir] || isUnread
	}
	return w
}

// blocksOfAbsent returns pin.Input.OfAbsent. The lines of mirror_json cannot tell, because one may be a version that was rolled back.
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
