package lockfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shell"
)

// head is the revision that need not exist.
const head = "HEAD"

// Other names can mean a branch of somebody who wants to be the base.
var fullName = lazyregexp.New(`^(HEAD|refs/.+|[0-9a-f]{40}|[0-9a-f]{64})$`)

// FactsAt returns the facts of an extension in the lockfile at path, as the git revision has it. A revision without the
// file has none. The error for a revision that the clone lacks has the command that fetches it.
func FactsAt(ctx context.Context, path, revision string, extension ID) (fact.Facts, error) {
	b, err := bazelAt(ctx, path, revision)
	if b == nil {
		return fact.Facts{}, err
	}
	return b.Facts(extension)
}

// bazelAt reads the lockfile at path as the git revision has it. It is nil if the revision has no such file. For "HEAD"
// it is also nil where there is no git, no repository, or no commit yet.
func bazelAt(ctx context.Context, path, revision string) (*Bazel, error) {
	if base, last, isRange := strings.Cut(revision, ".."); isRange && base != "" {
		if base == "HEAD" { // a branch would be compared with itself
			base = cmp.Or(strings.TrimPrefix(last, "."), base)
		}
		return nil, &hub.Correction{Reason: "--base takes one revision, not a range", Old: "--base=" + revision, New: []string{"--base=" + base}}
	}
	if !fullName.MatchString(git.Qualify(revision)) && !git.IsRelativeToHead(revision) {
		reason := fmt.Sprintf("%q is ambiguous: a pull request's branch can have a short name such as main", revision)
		id, _ := git.Runner{Dir: filepath.Dir(path)}.Line(ctx, "rev-parse", "--disambiguate="+revision) // it looks at no branch or tag
		for _, name := range []string{"origin/" + revision, id} {
			if meant, _ := git.At(filepath.Dir(path), name); meant != nil && name != "" && meant.Resolve(ctx) == nil {
				return nil, &hub.Correction{Reason: reason, Old: "--base=" + revision, New: []string{"--base=" + name}}
			}
		}
		return nil, errors.New(reason + ". Use origin/BRANCH, a full name such as refs/remotes/origin/main, or a full commit id")
	}
	base, err := git.At(filepath.Dir(path), revision)
	if base == nil {
		if err == nil && revision != head {
			err = fmt.Errorf("%s is not in a Git repository; omit --base to verify everything", path)
		}
		return nil, err
	}
	base.IsOffline = revision == head
	err = base.Resolve(ctx)
	var exit *exec.ExitError
	switch unknown := errors.As(err, &exit) && exit.ExitCode() == 1; {
	case err == nil:
	case revision == head && (unknown || errors.Is(err, exec.ErrNotFound)):
		return nil, nil
	case unknown:
		return nil, unknownRevision(revision, base.IsShallow(ctx))
	default:
		return nil, err
	}
	name := filepath.Base(path)
	exists, isRegular, err := base.Stat(ctx, name)
	if !exists {
		return nil, err
	}
	file := printable.Short(revision, 100) + ":" + base.Path(name)
	if !isRegular {
		return nil, fmt.Errorf("%s is not a regular file. Commit the file itself, not a symlink", file)
	}
	text, err := base.Read(ctx, name)
	if err != nil {
		return nil, err
	}
	return parseBazel(file, text)
}

// unknownRevision says that the clone lacks a revision, and which git command fetches it.
func unknownRevision(revision string, shallow bool) error {
	if git.IsRelativeToHead(revision) && shallow {
		return fmt.Errorf("revision %s is not in this clone, which is shallow; fetch it first:\ngit fetch --unshallow origin", revision)
	}
	if git.IsRelativeToHead(revision) {
		return fmt.Errorf("revision %s does not exist, because HEAD has no such ancestor; omit --base to verify everything", revision)
	}
	wanted := git.Qualify(revision)
	suffix := strings.IndexAny(wanted, "~^") // as in origin/main~1
	if suffix >= 0 {
		wanted = wanted[:suffix]
	}
	if branch, ok := strings.CutPrefix(wanted, "refs/remotes/origin/"); ok {
		wanted = "refs/heads/" + branch + ":" + wanted // the short name could be a tag
	} else if strings.HasPrefix(wanted, "refs/") {
		wanted += ":" + wanted
	}
	command, reason := "git fetch origin ", ""
	if shallow { // in a complete clone, --depth would cut the history off
		command, reason = "git fetch --depth=1 origin ", ", which is shallow"
		if suffix >= 0 {
			command = "git fetch --unshallow origin "
		}
	}
	return errors.New(printable.Lines(fmt.Sprintf("revision %s is not in this clone%s; fetch it first:\n%s",
		revision, reason, command+shell.Word(wanted))))
}
