package tfcli

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/msgpack"
	"google.golang.org/protobuf/encoding/protowire"
)

// Field numbers and values of the message Plan in planfile.proto.
const (
	variablesField = 2
	targetsField   = 5
	backendField   = 13
	versionField   = 14
	replaceField   = 16
	modeField      = 17

	destroyMode     = 1
	refreshOnlyMode = 2
)

const lockMember = ".terraform.lock.hcl"

// PlanFile is what a plan file tells before its directory is initialized for `show`.
type PlanFile struct {
	Readable  bool     // an encrypted plan is not
	Release   string   // of the tool that has made it
	Lock      string   // the text of its dependency lock file
	Files     []string // base names, among them those of its configuration files
	Destroys  bool
	Variables map[string]cty.Value // without those that have their default
	Flags     []string             // the planning flags that it shows, without their values; -var and -var-file leave no trace

	// apply writes to this state, whatever the directory is initialized with.

	Backend   Backend
	Workspace string

	StateVersion string // of the state that it was made from
	Prior        Prior
	Losses       int // the objects that it destroys, replaces or forgets

	stored State
}

// ReadPlan reads a plan file. Any other file gives the zero value.
func ReadPlan(file string) PlanFile {
	archive, err := openPlan(file)
	if err != nil {
		return PlanFile{}
	}
	defer archive.Close()
	return readPlan(&archive.Reader)
}

func readPlan(archive *zip.Reader) PlanFile {
	lock, _ := fs.ReadFile(archive, lockMember)
	message, _ := fs.ReadFile(archive, "tfplan")
	plan := PlanFile{
		Readable:  true,
		Release:   string(field(message, versionField)),
		Lock:      string(lock),
		Destroys:  bytes.Equal(field(message, modeField), []byte{destroyMode}),
		Variables: map[string]cty.Value{},
	}
	for _, file := range archive.File {
		plan.Files = append(plan.Files, path.Base(file.Name))
	}
	for _, entry := range fields(message, variablesField) {
		if value, err := msgpack.Unmarshal(field(field(entry, 2), 1), cty.DynamicPseudoType); err == nil {
			plan.Variables[string(field(entry, 1))] = value
		}
	}
	backend := field(message, backendField)
	plan.Backend = Backend{Type: string(field(backend, 1)), Config: readSettings(field(field(backend, 2), 1))}
	plan.Workspace = string(field(backend, 3))
	plan.Flags = readFlags(message)
	plan.stored, plan.Prior = readPrior(archive)
	plan.StateVersion = plan.stored.Version()
	plan.Losses = readLosses(message)
	return plan
}

func readSettings(encoded []byte) Settings {
	kind, err := msgpack.ImpliedType(encoded)
	if err != nil || !kind.IsObjectType() {
		return nil
	}
	value, err := msgpack.Unmarshal(encoded, kind)
	if err != nil {
		return nil
	}
	return SettingsOf(value.AsValueMap())
}

func readFlags(message []byte) (names []string) {
	switch mode := field(message, modeField); {
	case bytes.Equal(mode, []byte{destroyMode}):
		names = append(names, "destroy")
	case bytes.Equal(mode, []byte{refreshOnlyMode}):
		names = append(names, "refresh-only")
	}
	if len(fields(message, replaceField)) > 0 {
		names = append(names, "replace")
	}
	if len(fields(message, targetsField)) > 0 {
		names = append(names, "target")
	}
	return names
}

// readPrior combines two files: tfstate has the lineage and the serial, but is refreshed, and tfstate-prev has the
// stored content.
func readPrior(archive *zip.Reader) (stored State, prior Prior) {
	read := func(name string) (s State) {
		text, _ := fs.ReadFile(archive, name)
		_ = json.Unmarshal(text, &s) // a missing one is empty
		return s
	}
	refreshed := read("tfstate")
	stored = read("tfstate-prev")
	stored.Lineage = refreshed.Lineage
	stored.Serial = refreshed.Serial
	prior = stored.Prior()
	prior.Objects = min(prior.Objects, refreshed.Prior().Objects) // a plan cannot lose what has been deleted outside terraform
	return stored, prior
}

// IsFrom reports whether the plan was made from a state, by the lineage and the serial that apply compares.
func (p PlanFile) IsFrom(s State) bool {
	return p.Readable && p.stored.Lineage == s.Lineage && p.stored.Serial == s.Serial
}

// StoredState returns the state that the plan was made from, as its backend has it.
func (p PlanFile) StoredState() State { return p.stored }

// LacksHashes reports whether the plan's lock file has providers, and no hashes.
func (p PlanFile) LacksHashes() bool {
	return strings.Contains(p.Lock, "\nprovider ") && !strings.Contains(p.Lock, "hashes = ")
}

// fields returns the encoded values of a repeated field of a protobuf message.
func fields(message []byte, want protowire.Number) (values [][]byte) {
	for {
		number, kind, length := protowire.ConsumeField(message)
		if length < 0 {
			return values
		}
		if value := message[protowire.SizeTag(number):length]; number == want {
			if kind == protowire.BytesType {
				value, _ = protowire.ConsumeBytes(value)
			}
			values = append(values, value)
		}
		message = message[length:]
	}
}

func field(message []byte, number protowire.Number) []byte {
	return slices.Concat(fields(message, number)...)
}
