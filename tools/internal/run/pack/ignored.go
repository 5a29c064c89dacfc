package pack

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/user"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// AddUnlessIgnored adds files, given as in Files, except those that Git ignores. A glob cannot tell them, and they may hold secrets.
func (m *Module) AddUnlessIgnored(ctx context.Context, files map[string]string) error {
	repositories := map[string]*git.Repository{}
	names := map[string]map[string][]string{} // in the archive, by repository and by the name there
	for name, file := range files {
		// The execution root has links into the checkout. Behind a link of the checkout, it is the target that may be a secret.
		repo, inRepository, err := git.Find(fsutil.RealPath(file))
		if err != nil {
			return err
		}
		if repo == nil || !strings.HasPrefix(name, "_main/") {
			m.Files[name] = file
			continue
		}
		if repositories[repo.Dir] == nil {
			repositories[repo.Dir], names[repo.Dir] = repo, map[string][]string{}
		}
		names[repo.Dir][inRepository] = append(names[repo.Dir][inRepository], name)
	}
	for dir, repo := range repositories {
		ignored, err := ignoredAmong(ctx, repo, slices.Collect(maps.Keys(names[dir])))
		if err != nil {
			return fmt.Errorf("cannot tell which files of %s Git ignores, and those must stay out of the archive: %w\n"+
				"Put git on the PATH of actions, or list the files in data, with `# keep`", m.Label, err)
		}
		for _, name := range ignored {
			delete(names[dir], name)
		}
		for _, name := range slices.Concat(slices.Collect(maps.Values(names[dir]))...) {
			m.Files[name] = files[name]
		}
	}
	return nil
}

func ignoredAmong(ctx context.Context, repo *git.Repository, names []string) ([]string, error) {
	runner := repo.WorkTree(repo.Dir)
	runner.Input = strings.Join(names, "\x00") + "\x00"
	if me, err := user.Current(); err == nil && os.Getenv("HOME") == "" { // an action has none, and the user's own patterns are there
		runner.Env = []string{"HOME=" + me.HomeDir}
	}
	out, err := runner.Run(ctx, "check-ignore", "-z", "--stdin")
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 { // none is ignored
		return nil, nil
	}
	return strings.Split(out, "\x00"), err
}
