package committed

import (
	"context"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/dirmove"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// Commit returns the id of the revision.
func (r *Revision) Commit() string { return r.commit }

// IsShallow reports whether the clone lacks the beginning of the history.
func (r *Revision) IsShallow(ctx context.Context) bool {
	answer, _ := r.repo.Line(ctx, "rev-parse", "--is-shallow-repository")
	return answer == "true"
}

// Earlier returns the revision before the last commit that has changed a package's BUILD file or one of some paths. A merge counts as
// one commit. It is nil at the beginning of the history, also that of a shallow clone.
func (r *Revision) Earlier(ctx context.Context, pkg string, paths []string) (*Revision, error) {
	args := []string{"rev-list", "--max-count=1", "--first-parent", r.commit, "--"}
	for _, name := range append(buildFilesIn(pkg), paths...) {
		if filepath.IsLocal(name) {
			args = append(args, ":(literal)"+path.Join(r.prefix, name))
		}
	}
	commit, err := r.repo.Line(ctx, args...)
	if err != nil || commit == "" {
		return nil, err
	}
	earlier, err := r.At(ctx, commit+"^")
	if earlier != nil {
		earlier.next = commit
	}
	return earlier, err
}

// Next returns the commit that follows a revision which Earlier has returned. It is nil for any other.
func (r *Revision) Next(ctx context.Context) (*Revision, error) {
	if r.next == "" {
		return nil, nil
	}
	return r.At(ctx, r.next)
}

// PackagesThatHad returns those of some packages in whose BUILD file a commit has changed or deleted a line that matches a pattern.
func (r *Revision) PackagesThatHad(ctx context.Context, pattern string, packages []string) (map[string]bool, error) {
	const packagesPerCommand = 200
	found := map[string]bool{}
	for some := range slices.Chunk(packages, packagesPerCommand) {
		args := []string{
			"log", "-z", "--format=", "--name-only", "--no-show-signature", "--no-renames", "--no-textconv", "--diff-filter=DM",
			"-G" + pattern, r.commit, "--",
		}
		for _, pkg := range some {
			for _, name := range buildFilesIn(pkg) {
				args = append(args, ":(literal)"+path.Join(r.prefix, name))
			}
		}
		names, err := r.repo.Run(ctx, args...)
		if err != nil {
			return found, err
		}
		for name := range strings.FieldsFuncSeq(names, func(c rune) bool { return c == 0 }) {
			found[path.Dir(strings.TrimPrefix(name, r.prefix))] = true
		}
	}
	return found, nil
}

func buildFilesIn(pkg string) (names []string) {
	for _, base := range buildFiles {
		names = append(names, path.Join(pkg, base))
	}
	return names
}

// BuildFile returns the text that a package's BUILD file has in the revision, or nil.
func (r *Revision) BuildFile(ctx context.Context, pkg string) ([]byte, error) {
	names := buildFilesIn(pkg)
	texts, err := r.Read(ctx, names)
	for _, name := range names {
		if text, ok := texts[name]; ok {
			return text, nil
		}
	}
	return nil, err
}

// HasConfiguration reports whether a directory is a module in the revision.
func (r *Revision) HasConfiguration(dir string) bool {
	return slices.ContainsFunc(r.list(dir, func(base string) bool { return config.IsConfiguration(base, r.Tool) }), r.Has)
}

// HasObjectsOf reports whether a directory manages mostly the resources that another had in the revision, whatever their arguments.
func (r *Revision) HasObjectsOf(ctx context.Context, dir, former string) (bool, error) {
	isConfiguration := func(base string) bool { return config.IsConfiguration(base, r.Tool) }
	before, err := r.Read(ctx, r.list(former, isConfiguration))
	now := map[string][]byte{}
	for _, name := range r.list(dir, isConfiguration) {
		now[name], _ = textfile.Read(r.abs(name)) // an unreadable file is no evidence
	}
	return dirmove.NewContent(now, r.Tool).SharesObjects(dirmove.NewContent(before, r.Tool)), err
}
