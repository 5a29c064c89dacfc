package ci

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/record"
	"rules_tf_mirror/tools/internal/targets/run/rollout/ci/sealed"
)

const (
	plansFile  = "plans.gpg"
	ticketFile = "ticket.json"
)

// ticket is what Apply needs besides the plans. It is encrypted with them, so only a job with the key can have written it.
type ticket struct {
	Name        string   `json:"name"`
	Environment string   `json:"environment,omitempty"`
	Base        string   `json:"base,omitempty"` // the commit of the last apply, if the plans were compared with it
	Patterns    []string `json:"patterns,omitempty"`
	Ignore      []string `json:"ignore,omitempty"`
	Roots       int      `json:"roots"` // zero if there is nothing to apply

	Version   record.Version   `json:"version"` // of the record when the plans were made
	Started   record.LastApply `json:"started"`
	Completed record.LastApply `json:"completed"`
}

// plans is a decrypted plansFile.
type plans struct {
	ticket
	id  string
	dir string // temporary
}

// idOf returns the ID by which a person approves exactly these plans.
func idOf(archive []byte) string { return fmt.Sprintf("%.8x", sha256.Sum256(archive)) }

// seal writes plansFile, and returns its ID.
func (j Job) seal(dir string, t ticket) (string, error) {
	if err := fsutil.SaveJSON(filepath.Join(dir, ticketFile), t); err != nil {
		return "", err
	}
	defer os.Remove(filepath.Join(dir, ticketFile))
	var archive bytes.Buffer
	if err := sealed.Write(&archive, j.Key, dir, fsutil.ListFiles(dir)); err != nil {
		return "", err
	}
	return idOf(archive.Bytes()), fsutil.Write(j.artifact(plansFile), archive.Bytes(), 0o644)
}

func (j Job) unseal() (p plans, err error) {
	archive, err := os.ReadFile(j.artifact(plansFile))
	if err != nil {
		return p, fmt.Errorf("%w. Download the artifact of the job that ran `%s`", err, j.Kind.command("plan"))
	}
	p.id = idOf(archive)
	if p.dir, err = sealed.Extract(bytes.NewReader(archive), j.Key); err != nil {
		return p, fmt.Errorf("cannot decrypt %s with %s: %w", plansFile, KeyVariable, err)
	}
	if !fsutil.LoadJSON(filepath.Join(p.dir, ticketFile), &p.ticket) {
		return p, errors.Join(fmt.Errorf("%s was not written by the step plan. %s", plansFile, planAgain), os.RemoveAll(p.dir))
	}
	return p, nil
}
