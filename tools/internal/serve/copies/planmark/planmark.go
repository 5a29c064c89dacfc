// Package planmark records in a saved plan which packages it was made with. A plan has the configuration of its modules, but its apply
// reads their scripts and data files from the disk. So a plan is applied only with the same packages, whichever machine has made it.
//
// A plan of the bare tool has no mark, and tells only the sources and versions of its modules. An encrypted plan tells only
// what its mark has. Anyone can read that mark, so it names no source.
package planmark

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Members of a plan file.
const (
	markMember    = "rules_tf_mirror/packages.json"
	recordsMember = "tfconfig/modules.json"
)

// Advice follows each refusal of a plan.
const Advice = "Plan again, or check out the commit of the saved plan"

// ErrFilesMissing fails `apply FILE`, which would run or upload another file in place of the one that the plan was made with.
var ErrFilesMissing = errors.New("the plan was made with rewritten files that this directory lacks")

// Mark has the verified packages of a plan.
type Mark struct {
	Source  Package            `json:"source,omitzero"`   // of the Terragrunt unit
	Modules map[string]Package `json:"modules,omitempty"` // by the key of the call
}

// Package is what a copy had when the plan was made. Its Content is empty if that is unknown.
type Package struct {
	Name    string `json:"name"` // for people
	Content string `json:"content"`

	// Rewritten has the data files of the package that differed after the plan, such as a committed zip file that it has packed anew.
	Rewritten inplace.Files `json:"rewritten,omitempty"`

	// These are set only for a module that the configuration calls. They stand in for the record that an encrypted plan hides.

	Version string `json:"version,omitempty"`
	Dir     string `json:"dir,omitempty"` // of the copy, as the root module spells it

	// These are set only for the source of a unit.

	Subdir *string `json:"subdir,omitempty"` // of the package, as its registry has named it
	Query  string  `json:"query,omitempty"`  // Terragrunt's hash of the query, which has the ref or the version
}

// Plan is what a plan file tells of its modules.
type Plan struct {
	Mark
	Records map[string]config.ModuleEntry // of the remote modules, by key; without sources if the plan is encrypted
	Saved   time.Time                     // of the file

	file        string
	isEncrypted bool
}

// Read returns the mark of a plan file, and the records of its remote modules. For an encrypted plan, it derives the records from the mark.
// It returns the zero value for a file that is missing or is no plan. It reads neither the changes nor the states. A call with an absolute
// path, which is installed as a link, counts as local.
func Read(file string) Plan {
	info, err := os.Stat(file)
	if err != nil {
		return Plan{}
	}
	p := Plan{Records: map[string]config.ModuleEntry{}, Saved: info.ModTime(), file: file, isEncrypted: tfcli.IsEncryptedPlan(file)}
	tfcli.ReadFromPlan(file, markMember, &p.Mark)
	if p.isEncrypted {
		for key, pkg := range p.Modules {
			if pkg.Dir != "" {
				p.Records[key] = config.ModuleEntry{Key: key, Version: pkg.Version, Dir: pkg.Dir}
			}
		}
		return p
	}
	var records []config.ModuleEntry
	if !tfcli.ReadFromPlan(file, recordsMember, &records) {
		return Plan{}
	}
	for _, r := range records {
		if isLink := strings.HasPrefix(r.Source, "file://"); r.Key != "" && !config.IsLocal(r.Source) && !isLink {
			p.Records[r.Key] = r
		}
	}
	return p
}

// CheckRewritten returns ErrFilesMissing if the apply may read a file in wrong. These are the files in the copy dir that differ from the
// rewritten ones with which the plan was made. The apply may read them if the plan changes a resource in the call key, or a change names
// one of the files. An empty key means every resource. It also returns that error if wrong has files, and the plan's changes cannot be
// read.
//
// A module may pack its committed zip file again in each plan, and the apply of an unrelated change does not need the result. An encrypted
// plan hides its changes, so it always passes, as with plain Terraform.
func (p Plan) CheckRewritten(key, dir string, wrong inplace.Files) error {
	if len(wrong) == 0 || p.isEncrypted {
		return nil
	}
	names := slices.Sorted(maps.Keys(wrong))
	isNeeded, err := tfcli.HasPlannedChange(p.file, func(c tfcli.PlannedChange) bool {
		return c.IsResourceIn(key) || slices.ContainsFunc(names, func(name string) bool { return c.Names(path.Join("modules", key, name)) })
	})
	if err == nil && !isNeeded {
		return nil
	}
	return fmt.Errorf("%w: %s in %s. Nothing was applied.\nCopy them from where the plan was made, or plan again here",
		ErrFilesMissing, printable.Few(names), dir)
}

// AddTo adds the mark to the plan file that Terraform has just saved. It does nothing if the mark is empty, or the file is no plan. In an
// encrypted plan, it replaces the name of the unit's source with its content hash. After an error, the plan can still be applied.
func (m Mark) AddTo(file string) error {
	switch {
	case m.Source.Content == "" && len(m.Modules) == 0:
		return nil
	case tfcli.IsEncryptedPlan(file):
		m.Source.Name = m.Source.Content // a module's name is only its version or commit
	case !tfcli.IsReadablePlan(file):
		return nil
	}
	if err := tfcli.AddToPlan(file, markMember, m); err != nil {
		return fmt.Errorf("cannot record the plan's modules in it, so its apply will not notice if a Git branch has moved: %w", err)
	}
	return nil
}
