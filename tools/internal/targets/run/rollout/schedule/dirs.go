package schedule

import "os"

// MakeDirs creates Shared, and ArchiveDir if the plans may be applied. remove deletes both.
func (r *Rollout) MakeDirs(keepsPlans bool) (remove func(), err error) {
	remove = func() { _, _ = os.RemoveAll(r.Shared), os.RemoveAll(r.ArchiveDir) } // an empty path removes nothing
	if r.Shared, err = os.MkdirTemp("", "tf-run-"); err == nil && keepsPlans {
		r.ArchiveDir, err = os.MkdirTemp("", "tf-archives-")
	}
	if err != nil {
		remove()
	}
	return remove, err
}
