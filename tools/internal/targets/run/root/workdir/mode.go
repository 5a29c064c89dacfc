package workdir

import (
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// ErrNotInPlace says that in_place = True is impossible.
var ErrNotInPlace = errors.New("cannot run in place")

// Conditions decide where a root runs.
type Conditions struct {
	InPlace     *bool  // the attribute
	Obstacle    string // why the source directory is not the whole configuration
	StagedPlan  bool   // the command applies a plan that was made in a staged tree
	HasDeps     bool   // tfvars_deps
	StagedState bool   // the state was found to refer to the staged tree
}

// WhyStaged returns why the root cannot run in its source directory. It is empty if it can.
func (c Conditions) WhyStaged() (string, error) {
	isSet := c.InPlace != nil
	switch {
	case isSet && !*c.InPlace:
		return "it has in_place = False", nil
	case isSet && c.Obstacle != "":
		return "", fmt.Errorf("%w because %s.\nChange that, or remove in_place = True", ErrNotInPlace, c.Obstacle)
	case c.Obstacle != "":
		return c.Obstacle, nil
	case c.StagedPlan:
		return "the plan was made there", nil
	case isSet:
		return "", nil
	case c.HasDeps:
		return "it has tfvars_deps; in_place = True would change the paths in those variables", nil
	case c.StagedState:
		return "its state may depend on paths there; set in_place = True and review the plan to change that", nil
	}
	return "", nil
}

// Obstacle returns why the files in the source directory are not those of the target. It is empty if they are.
func Obstacle(t *target.Root) (string, error) {
	if len(t.Generated) > 0 {
		return t.Generated[0] + " is generated or in another repository", nil
	}
	for _, dir := range t.Directories {
		entries, err := os.ReadDir(t.SourcePath(dir))
		if err != nil {
			return "", err
		}
		for _, entry := range entries {
			name := path.Join(dir, entry.Name())
			if !entry.IsDir() && t.Omits(name) && !slices.Contains(t.VarFiles, name) {
				return "srcs omits " + t.Show(t.SourcePath(name)), nil
			}
		}
	}
	return "", nil
}

// IsStagedPlan reports whether a plan was made in a staged tree: it has a generated file, or a lock without hashes.
func IsStagedPlan(plan tfcli.PlanFile) bool {
	return plan.LacksHashes() || slices.ContainsFunc(plan.Files, isGenerated)
}

func isGenerated(name string) bool { return strings.HasPrefix(name, filekind.GeneratedPrefix) }
