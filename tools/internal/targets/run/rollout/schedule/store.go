package schedule

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
	"rules_tf_mirror/tools/internal/targets/run/usercheck"
)

// Files in a directory of plans.
const (
	manifestFile = "manifest.json"
	summaryFile  = summary.JSONFile
	markdownFile = "summary.md"
	archivesDir  = "archives"

	planSuffix = ".tfplan"
	jsonSuffix = ".tfplan.json"
	logSuffix  = ".txt"
)

var errModified = errors.New("missing or modified since planning. Copy the whole directory, or plan again")

// Saved is a directory of plans.
type Saved struct {
	Schema   int                  `json:"schema"`
	Roots    map[string]savedRoot `json:"roots"`
	Deleted  []string             `json:"deleted"`
	Revision string               `json:"revision,omitempty"` // of the checkout that was planned

	Orphaned []deployment.Orphan `json:"orphaned,omitempty"`
	Base     string              `json:"base,omitempty"` // as in Rollout

	// A job with other variables may find other dependencies among plain directories.

	Order     []graph.Node        `json:"order,omitempty"`
	Upstream  graph.Upstream      `json:"upstream,omitempty"`
	Unordered map[string][]string `json:"unordered,omitempty"`

	dir string
}

// schema is that of a new manifest. Schema 1 has no savedRoot.Record.
const schema = 2

type savedRoot struct {
	Status   summary.Status         `json:"status"`
	SHA256   string                 `json:"sha256"`             // of its files, so that the plan that is applied is the one that is shown
	Archives map[string]string      `json:"archives,omitempty"` // by output_path, the SHA-256 that names the file in archivesDir
	Record   *savedplan.Description `json:"record"`
	Checks   usercheck.Results      `json:"checks,omitempty"` // at planning; an apply runs them again

	Former        *deployment.Relocation `json:"former,omitempty"` // for an apply that has to plan again
	FormerUnknown bool                   `json:"former_unknown,omitempty"`
	Left          []inventory.Left       `json:"left,omitempty"`
	Stage         Stage                  `json:"stage,omitempty"`

	// Schema 1 has these instead of Record.

	Upstream string            `json:"upstream,omitempty"`
	Watched  map[string]string `json:"watched,omitempty"`
	Kept     map[string]string `json:"kept,omitempty"`
	Outdated bool              `json:"outdated,omitempty"`
}

func (s savedRoot) record() savedplan.Description {
	if s.Record != nil {
		return *s.Record
	}
	return savedplan.Description{Outputs: s.Upstream, Watched: s.Watched, Kept: s.Kept, Outdated: s.Outdated}
}

// planPath returns a root's file, such as live+prod@tf.tfplan. Different labels have different files.
func planPath(dir, label, suffix string) string {
	escape := strings.NewReplacer("%", "%25", "+", "%2B", "@", "%40", `\`, "%5C", "/", "+", ":", "@")
	return filepath.Join(dir, escape.Replace(strings.TrimPrefix(label, "//"))+suffix)
}

func (root *Root) checksum() string {
	return fmt.Sprintf("%x", sha256.Sum256(slices.Concat(root.plan.Plan, root.plan.JSON, []byte(root.log))))
}

// Open reads the manifest of a directory that Save has written.
func Open(dir string) (*Saved, error) {
	s := &Saved{dir: dir}
	err := fsutil.ReadJSON(filepath.Join(dir, manifestFile), s)
	if err == nil && (s.Schema < 1 || s.Schema > schema || s.Roots == nil) {
		err = fmt.Errorf("%s has an unknown format", manifestFile)
	}
	if err != nil {
		return nil, fmt.Errorf("%s is not a complete result of `plan --out`: %w", dir, err)
	}
	return s, nil
}

// Labels returns the roots that were planned.
func (s *Saved) Labels() []string { return slices.Sorted(maps.Keys(s.Roots)) }

// Reserve makes a directory ready for Save. It must be empty or, with replace, hold earlier plans. These are removed
// now, so that they cannot pass for the result of a run that fails.
func Reserve(dir string, replace bool) error {
	if old, err := Open(dir); err == nil && !replace {
		return fmt.Errorf("%s already has plans. To apply them, use --from instead of --out", dir)
	} else if err == nil {
		return old.remove()
	}
	entries, _ := os.ReadDir(dir)
	ignore := filepath.Join(dir, ".gitignore")
	const ignoreAll = "# Plans hold secrets.\n*\n"
	if text, _ := os.ReadFile(ignore); len(entries) > 0 && string(text) != ignoreAll {
		return fmt.Errorf("%s is not empty. Give the plans a directory of their own", dir)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return fsutil.Write(ignore, []byte(ignoreAll), 0o600)
}

func (s *Saved) remove() error {
	files := []string{filepath.Join(s.dir, manifestFile), filepath.Join(s.dir, summaryFile), filepath.Join(s.dir, markdownFile)}
	for label, root := range s.Roots {
		for _, sum := range root.Archives {
			files = append(files, archivePath(s.dir, sum))
		}
		files = append(files, planPath(s.dir, label, planSuffix), planPath(s.dir, label, jsonSuffix), planPath(s.dir, label, logSuffix))
	}
	for _, file := range files {
		if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	_ = os.Remove(filepath.Join(s.dir, archivesDir)) // if it exists, and has no files of the user
	return nil
}

func archivePath(dir, sum string) string { return filepath.Join(dir, archivesDir, filepath.Base(sum)) }

// archives returns the verified archives of a root, as planning returned them.
func (s *Saved) archives(label string) (map[string]string, error) {
	copies := map[string]string{}
	for name, want := range s.Roots[label].Archives {
		file, err := filepath.Abs(archivePath(s.dir, want))
		if err != nil {
			return nil, err
		}
		if got, _ := provider.FileSHA256(file); got != want {
			return nil, fmt.Errorf("%s: %w", file, errModified)
		}
		copies[name] = file
	}
	return copies, nil
}

// Save writes the plans and the summaries. The manifest comes last, and marks the directory as complete.
func (r *Rollout) Save(dir string) (err error) {
	write := func(file string, content []byte) {
		if err == nil && len(content) > 0 {
			err = fsutil.Write(file, content, 0o600)
		}
	}
	s := Saved{Schema: schema, Roots: map[string]savedRoot{}, Deleted: r.Deleted, Revision: r.Revision, Orphaned: r.Orphans, Base: r.Base}
	s.Upstream, s.Unordered = r.Upstream, r.Unordered
	for _, root := range r.Roots {
		s.Order = append(s.Order, root.Node)
		sums := map[string]string{}
		for name, file := range root.plan.Archives {
			sums[name] = filepath.Base(file)
			err = cmp.Or(err, fsutil.CopyFile(file, archivePath(dir, sums[name]), 0o600))
		}
		s.Roots[root.Label] = savedRoot{
			Status: root.plannedStatus(), SHA256: root.checksum(), Archives: sums, Record: &root.plan.Record, Checks: root.plan.Checks,
			Former: root.Former, FormerUnknown: root.FormerUnknown, Left: root.Left, Stage: root.Stage,
		}
		write(planPath(dir, root.Label, planSuffix), root.plan.Plan)
		write(planPath(dir, root.Label, jsonSuffix), root.plan.JSON)
		write(planPath(dir, root.Label, logSuffix), []byte(root.log))
	}
	write(filepath.Join(dir, markdownFile), []byte(r.Summary().Markdown()))
	write(filepath.Join(dir, summaryFile), fact.Encode(r.Summary()))
	write(filepath.Join(dir, manifestFile), fact.Encode(s))
	return err
}

// plannedStatus disregards the checks, so that a later run can override them and apply the reviewed plan.
func (root *Root) plannedStatus() summary.Status {
	switch isBlocked := root.Status == summary.Failed && root.Checks.Block(); {
	case !isBlocked:
		return root.Status
	case root.plan.Changes:
		return summary.Planned
	}
	return summary.Unchanged
}

// Restore takes the place of Plan, and prints the saved plans. Apply plans the roots that have none.
func (r *Rollout) Restore(s *Saved) error {
	r.Orphans = s.Orphaned
	r.Base = s.Base
	r.Unordered = s.Unordered
	for _, root := range r.Roots {
		saved := s.Roots[root.Label]
		read := func(suffix string) []byte {
			content, _ := os.ReadFile(planPath(s.dir, root.Label, suffix)) // the checksum tells whether it may be missing
			return content
		}
		archives, err := s.archives(root.Label)
		if err != nil {
			return err
		}
		root.reviewed = saved.Checks
		root.Former = saved.Former
		root.FormerUnknown = saved.FormerUnknown
		root.Left = saved.Left
		root.Stage = saved.Stage
		root.plan = step.Response{
			Changes: saved.Status == summary.Planned, Plan: read(planSuffix), JSON: read(jsonSuffix), Record: saved.record(),
			Archives: archives, Checks: saved.Checks,
		}
		if root.log = string(read(logSuffix)); root.checksum() != saved.SHA256 {
			return fmt.Errorf("%s: %w", planPath(s.dir, root.Label, ".*"), errModified)
		}
		if err := r.restoreResult(root, saved.Status); err != nil {
			return fmt.Errorf("%s: %w", root.Label, err)
		}
		if root.Checks.Block() || root.Status == summary.Planned && !r.Quiet {
			fmt.Fprintf(r.Log, "%s: saved plan\n%s", root.Label, formatLog(r.Log, root.log))
		}
	}
	r.markProvisional()
	return nil
}

func (r *Rollout) restoreResult(root *Root, status summary.Status) error {
	record := root.plan.Record
	switch {
	case record.State.Differs(root.State):
		root.set(summary.Failed, fmt.Sprintf("the plan is for %s; nothing was applied", record.State))
	case status == summary.Applied:
		root.set(summary.Applied, "by an earlier run")
		root.Counts = &tfcli.Counts{}
		root.settled = true
	case status == summary.Unchanged, status == summary.Planned && len(root.plan.Plan) > 0:
		if names := record.ChangedAccounts(root.located.Accounts); names != "" && status == summary.Planned {
			root.Note = "changed since planning: " + names
		}
		return r.summarize(root)
	case status == summary.Excluded:
		root.set(summary.Excluded, excludedNote)
	case status == summary.Failed:
		root.set(summary.Failed, "no saved plan")
		root.retry = always
	default:
		root.set(summary.Waiting, "no saved plan")
	}
	return nil
}
