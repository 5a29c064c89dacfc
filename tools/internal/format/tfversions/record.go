// Package tfversions reads and writes locked.tfversions, the file in which a directory holds its versions. docs/contributing/formats.md
// describes the syntax.
//
// A [Record] has the versions of one directory. It is in that directory's own file, or else in a section of another file; see [Role].
// The package knows no constraints, so a lookup takes a function that says which versions are allowed.
package tfversions

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// FileName is the base name of every versions file.
const FileName = "locked.tfversions"

// Role says where a record is stored.
type Role int

// The values of Role. The top file is the one beside providers.json.
const (
	InOwnFile     Role = iota
	Directory          // in the top file: it is in a submodule or ignored, reads all its own files, cannot be planned, or was moved there
	SharedModule       // in the top file: the module follows its callers, and has no state
	GeneratedUnit      // in the file beside the stack file that generates it
)

// Record has the versions of one directory. Its methods accept nil, which stands for a directory that is not locked.
type Record struct {
	ID   string
	Role Role

	// IsUnlocked marks a unit whose source cannot be locked, or a stack file with such a block. It may run the tip of any branch.
	IsUnlocked bool

	Blocks  Blocks
	Unit    Blocks            // the providers in which the directory's Terragrunt unit differs from the module there
	Targets map[string]Blocks // the sources in which a root target differs from its directory; see TargetName
}

// Book has records by their directories, which are relative to the workspace.
type Book map[string]*Record

// State says why a record has a block.
type State int

// The values of State.
const (
	Required State = iota
	Kept           // only the state may need the provider
	Removed        // its call or generated unit is gone. It needs no package, and applies again if that returns. Never a Git ref
)

// Block is one version of a provider or module.
type Block struct {
	Kind   fact.Subject
	Source string // with its host and without a subdirectory. That of a Git repository has its ref, but never a locked_commit
	// Version is the commit if the source is a Git ref that may move. Any other module outside registries has none.
	Version string
	Calls   []string // the sites of its calls, as in config.RemoteCall; see Normal
	// LocalCalls are the sites of the directory's local calls, if the source is a Git ref that may move. Any of them may be a working copy
	// of that ref, whose changes are applied before they are merged.
	LocalCalls []string
	State      State

	// Rival is never stored. If both sides of a conflict have changed the version, it is the other side's.
	Rival string
}

// SourceSite stands in Block.LocalCalls for the source of a unit, which has no site.
const SourceSite = "source"

// Blocks are those of one record, or of one part of it.
type Blocks []Block

// All returns the blocks of the directory itself.
func (r *Record) All() Blocks {
	if r == nil {
		return nil
	}
	return r.Blocks
}

// OfUnit returns the blocks that count for a source in the directory's Terragrunt unit. If the unit differs from the module in its
// directory, the constraints of the files that run allow only one of the two versions.
func (r *Record) OfUnit(source string, allows func(version string) bool) Blocks {
	if r != nil && len(r.Unit.Find(source, "", allows)) > 0 {
		return r.Unit.Of(source)
	}
	return r.All().Of(source)
}

// OfTarget returns the blocks that count for a source in a root target. The removed section of a former root hides no current block.
func (r *Record) OfTarget(name, source string) Blocks {
	own, ofDirectory := r.OfOwnTarget(name, source), r.All().Of(source)
	if len(own) == 0 || !slices.ContainsFunc(own, Block.IsCurrent) && slices.ContainsFunc(ofDirectory, Block.IsCurrent) {
		return ofDirectory
	}
	return own
}

// OfOwnTarget is OfTarget without the blocks of the directory.
func (r *Record) OfOwnTarget(name, source string) Blocks {
	if r == nil {
		return nil
	}
	return r.Targets[name].Of(source)
}

// TargetName returns the key of a label in Record.Targets. A label in the directory's own package omits that package, so that it
// survives a rename.
func TargetName(dir, label string) string {
	if name, isOwn := strings.CutPrefix(label, "/"+path.Join("/", dir)+":"); isOwn {
		return ":" + name
	}
	return label
}

// Parts returns the blocks of the directory, of its unit and of its targets together.
func (r *Record) Parts() Blocks {
	if r == nil {
		return nil
	}
	all := slices.Concat(r.Blocks, r.Unit)
	for _, name := range slices.Sorted(maps.Keys(r.Targets)) {
		all = append(all, r.Targets[name]...)
	}
	return all
}

// IsEmpty reports whether a record says nothing, and so need not be stored.
func (r *Record) IsEmpty() bool { return r == nil || !r.IsUnlocked && len(r.Parts()) == 0 }

// NewID returns the id of a directory that has had none. It derives from the path, so two people who lock one directory write the same
// file. It has only decimal digits, because a spelling checker finds words in hexadecimal ones, and readers take those for a checksum.
func NewID(dir string, isTaken func(id string) bool) string {
	for attempt := 0; ; attempt++ {
		if id := fmt.Sprintf("%08d", binary.BigEndian.Uint64(hashOfPath(dir, attempt))%100_000_000); !isTaken(id) {
			return id
		}
	}
}

// HexadecimalID returns the id that a directory got first while ids were hexadecimal. Stored files still have those.
func HexadecimalID(dir string) string { return hex.EncodeToString(hashOfPath(dir, 0)[:4]) }

func hashOfPath(dir string, attempt int) []byte {
	sum := sha256.Sum256([]byte(dir + "\n" + strconv.Itoa(attempt)))
	return sum[:]
}

// Of returns the blocks of a source.
func (all Blocks) Of(source string) Blocks {
	return all.Where(func(b Block) bool { return b.Source == source })
}

// Where returns the blocks for which a function is true.
func (all Blocks) Where(is func(Block) bool) (found Blocks) {
	return xslices.Filter(all, is)
}

// IsCurrent reports whether the mirror has to have the block's package.
func (b Block) IsCurrent() bool { return b.State != Removed }

// Names reports whether the block names a call.
func (b Block) Names(site string) bool { return slices.Contains(b.Calls, site) }

// Find returns the allowed block of a provider or a call. The result has several blocks if all fit the call, and none names it. Such a call
// is not locked, and neither is one whose block is Removed.
func (all Blocks) Find(source, site string, allows func(version string) bool) Blocks {
	allowed := all.Where(func(b Block) bool { return b.Source == source && allows(b.Version) })
	if named := allowed.Where(func(b Block) bool { return b.Names(site) }); len(named) > 0 {
		return Blocks{slices.MaxFunc(named, compareBlocks)} // each instance of a local module may compute its own constraint
	}
	current := allowed.Where(Block.IsCurrent)
	if len(current) == 0 {
		return allowed
	}
	// The site of a call in a local module has the path to that module, which changes if either directory moves.
	hasName := func(call string) bool { return path.Base(call) == path.Base(site) }
	if alike := current.Where(func(b Block) bool { return slices.ContainsFunc(b.Calls, hasName) }); len(alike) == 1 {
		return alike
	}
	return current
}

// Versions returns the version of each block.
func (all Blocks) Versions() (versions []string) {
	return xslices.Map(all, func(b Block) string { return b.Version })
}

// Normal returns the blocks as they are stored: sorted, once for each version, and with calls only where they tell versions apart.
// The refs of one Git repository count as its versions, but they name their calls only if one of them may move. A local call
// counts as a further ref.
func (all Blocks) Normal() (normal Blocks) {
	count, hasVersion := map[string]int{}, map[string]bool{}
	for _, b := range slices.SortedStableFunc(slices.Values(all), compareBlocks) {
		if last := len(normal) - 1; last >= 0 && compareBlocks(normal[last], b) == 0 {
			normal[last].Calls = append(normal[last].Calls, b.Calls...)
			normal[last].LocalCalls = append(normal[last].LocalCalls, b.LocalCalls...)
			normal[last].State = min(normal[last].State, b.State)
			continue
		}
		b.Calls, b.LocalCalls = slices.Clone(b.Calls), slices.Clone(b.LocalCalls)
		normal = append(normal, b)
	}
	for _, b := range normal {
		count[b.Repository()]++
		hasVersion[b.Repository()] = hasVersion[b.Repository()] || b.Version != ""
	}
	for i, b := range normal {
		normal[i].LocalCalls = slices.Compact(slices.Sorted(slices.Values(b.LocalCalls)))
		hasOther := count[b.Repository()] > 1 && hasVersion[b.Repository()] || len(b.LocalCalls) > 0
		if normal[i].Calls = nil; hasOther {
			normal[i].Calls = slices.Compact(slices.Sorted(slices.Values(b.Calls)))
		}
	}
	return normal
}

// Repository returns the source without its ref and other arguments.
func (b Block) Repository() string {
	repository, _, _ := strings.Cut(b.Source, "?")
	return repository
}

// Equal reports whether two lists have the same blocks in the same order.
func (all Blocks) Equal(other Blocks) bool {
	return slices.EqualFunc(all, other, func(a, b Block) bool {
		hasSameCalls := slices.Equal(a.Calls, b.Calls) && slices.Equal(a.LocalCalls, b.LocalCalls)
		return a.Source == b.Source && a.Version == b.Version && a.State == b.State && hasSameCalls
	})
}

// compareBlocks puts providers before modules, and older versions of a source first.
func compareBlocks(a, b Block) int {
	switch {
	case a.Kind == fact.OfProvider && b.Kind != fact.OfProvider:
		return -1
	case a.Kind != fact.OfProvider && b.Kind == fact.OfProvider:
		return 1
	case a.Source != b.Source:
		return cmp.Compare(a.Source, b.Source)
	case a.Version == b.Version:
		return 0
	}
	// A commit is no version, and goes by its text.
	return cmp.Or(provider.CompareVersions(a.Version, b.Version), cmp.Compare(a.Version, b.Version))
}
