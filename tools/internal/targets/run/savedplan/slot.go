package savedplan

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Suffixes of a slot's files.
const (
	planSuffix    = ".tfplan"
	destroySuffix = ".destroy.tfplan"
	recordSuffix  = ".planned"
	writtenSuffix = ".written" // has Local.Written; the record itself keeps its time, and the format of its release
)

// Slot holds the last plan of one target and workspace, with its record.
type Slot struct{ prefix string }

// NewSlot returns the slot of a workspace in a target's directory of plans.
func NewSlot(dir, workspace string) Slot { return Slot{filepath.Join(dir, workspace)} }

// path returns the plan file. The name tells a destroy plan even if it is encrypted.
func (s Slot) path(destroys bool) string {
	if destroys {
		return s.prefix + destroySuffix
	}
	return s.prefix + planSuffix
}

// Saved is the content of a slot.
type Saved struct {
	Description
	File     string // empty unless the plan is to be applied, and is in the slot
	Destroys bool   // by the name of File
	Made     time.Time
	// Replay has the flags of a speculative plan with their values. The slot is as private as a plan file.
	Replay []tfcli.Flag

	text string // of the record
}

// recordFile is the format of a slot's record.
type recordFile struct {
	Description
	Replay []tfcli.Flag `json:",omitempty"`
}

// Read returns the last plan, or nil if there is none.
func (s Slot) Read() *Saved {
	info, err := os.Stat(s.prefix + recordSuffix)
	if err != nil {
		return nil
	}
	var content recordFile
	text := fsutil.Load(s.prefix + recordSuffix)
	if strings.HasPrefix(text, "h1:") {
		content.Tree = text
	} else {
		fsutil.LoadJSON(s.prefix+recordSuffix, &content) // a damaged record matches nothing
	}
	saved := &Saved{Description: content.Description, Made: info.ModTime(), Replay: content.Replay, text: text}
	saved.Written = fsutil.Load(s.prefix + writtenSuffix)
	for _, destroys := range []bool{false, true} {
		if fsutil.Exists(s.path(destroys)) {
			saved.File = s.path(destroys)
			saved.Destroys = destroys
		}
	}
	if saved.StateVersion == "" { // earlier releases have left these in the plan file
		plan := tfcli.ReadPlan(saved.File)
		saved.StateVersion = plan.StateVersion
		saved.Prior = plan.Prior
		saved.Losses = plan.Losses
	}
	return saved
}

// DependsOnState reports whether a change of the state matters to the next apply.
func (s *Saved) DependsOnState() bool { return s.File != "" || s.StateVersion != "" }

// NoteWrite makes a plan stale, because a command of its root has written a version of the state. It leaves a newer plan alone.
func (s Slot) NoteWrite(plan *Saved, version string) error {
	if fsutil.Load(s.prefix+recordSuffix) != plan.text {
		return nil
	}
	return fsutil.Save(s.prefix+writtenSuffix, version)
}

// Begin discards the last plan before plan or apply makes a new one, with these flags and TF_VAR_* variables. Until Save or
// Clear, the slot says that planning has failed. Only success releases the flags of an earlier plan.
func (s Slot) Begin(flags Flags, variables ...string) error {
	if !flags.Restrain() {
		flags = nil
	}
	if last := s.Read(); last != nil {
		flags = slices.Concat(last.Flags.Except(flags), flags)
	}
	if len(flags)+len(variables) == 0 {
		return s.Clear()
	}
	return s.Save(Saved{Outcome: Failed, Flags: flags, Variables: variables})
}

// Save replaces the slot's content. It copies the plan's File. If another run saves at the same time, the record may be
// left with that run's file, which Check notices.
func (s Slot) Save(plan Saved) error {
	text, err := json.Marshal(recordFile{plan.Description, plan.Replay})
	if err != nil {
		return err
	}
	if err := fsutil.Write(s.prefix+recordSuffix, text, 0o600); err != nil {
		return err
	}
	if err := s.remove(planSuffix, destroySuffix, writtenSuffix); err != nil || plan.File == "" {
		return err
	}
	return fsutil.CopyWithMode(plan.File, s.path(plan.Destroys)) // the mode is part of the digest
}

// CopyTo makes File a copy that no other run can replace.
func (s *Saved) CopyTo(file string) error {
	if s.File == "" {
		return nil
	}
	if err := fsutil.CopyWithMode(s.File, file); err != nil {
		return err
	}
	s.File = file
	return nil
}

// Claim returns a function that clears the slot, unless another run has saved a plan since.
func (s Slot) Claim() (release func() error) {
	record := fsutil.Load(s.prefix + recordSuffix)
	return func() error {
		if fsutil.Load(s.prefix+recordSuffix) != record {
			return nil
		}
		return s.Clear()
	}
}

// Clear removes the plan and its record.
func (s Slot) Clear() error { return s.remove(planSuffix, destroySuffix, recordSuffix, writtenSuffix) }

func (s Slot) remove(suffixes ...string) error {
	for _, suffix := range suffixes {
		if err := os.RemoveAll(s.prefix + suffix); err != nil {
			return err
		}
	}
	return nil
}
