package tfcli

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"reflect"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// State is the part of a state file that the rules read.
type State struct {
	Lineage   string
	Serial    uint64
	Resources []struct {
		Mode, Type, Provider string
		Module, Name         string
		Instances            json.RawMessage
	}
	Outputs   Outputs
	Encrypted string `json:"encrypted_data"`
}

// Outputs has the outputs of a root module, by name.
type Outputs map[string]Output

// Output is a root module's output, as the state has it.
type Output struct {
	Value     json.RawMessage
	Sensitive bool
}

// Equals reports whether the output has a value, in whatever layout.
func (o Output) Equals(value json.RawMessage) bool {
	var own, other any
	return json.Unmarshal(o.Value, &own) == nil && json.Unmarshal(value, &other) == nil && reflect.DeepEqual(own, other)
}

// ReadState reads a state file. A missing or invalid one is empty.
func ReadState(file string) (s State) {
	fsutil.LoadJSON(file, &s)
	return s
}

// IsEmpty reports whether the state is known to have neither resources nor outputs.
func (s State) IsEmpty() bool {
	return len(s.Resources) == 0 && len(s.Outputs) == 0 && s.Encrypted == ""
}

// Size returns the bytes of the objects and the outputs.
func (s State) Size() (size int64) {
	for _, resource := range s.Resources {
		size += int64(len(resource.Instances))
	}
	for _, output := range s.Outputs {
		size += int64(len(output.Value))
	}
	return size
}

// Version changes whenever the state does. All empty states have the same, since some backends make one up at each read.
func (s State) Version() string {
	if s.IsEmpty() {
		return "empty"
	}
	return fmt.Sprintf("%s/%d", s.Lineage, s.Serial)
}

// HasResources reports whether the state manages an object.
func (s State) HasResources() bool { return s.Holds("{") }

var providerAddress = lazyregexp.New(`provider\["([^"]+)"\]`)

// Providers returns the sources of the providers that the state's resources belong to.
func (s State) Providers() (sources []string) {
	for _, resource := range s.Resources {
		if match := providerAddress.FindStringSubmatch(resource.Provider); match != nil && !slices.Contains(sources, match[1]) {
			sources = append(sources, match[1])
		}
	}
	return sources
}

// Types returns the types of the state's resources and data sources.
func (s State) Types() (types []string) {
	for _, resource := range s.Resources {
		types = append(types, resource.Type)
	}
	return types
}

// Addresses returns those of the managed resources that have an object, without instance keys.
func (s State) Addresses() (addresses []string) {
	for _, resource := range s.Resources {
		if resource.Mode == "managed" && bytes.Contains(resource.Instances, []byte("{")) {
			addresses = append(addresses, strings.TrimPrefix(WithoutKeys(resource.Module)+"."+resource.Type+"."+resource.Name, "."))
		}
	}
	return addresses
}

var instanceKey = lazyregexp.New(`\[("([^"\\]|\\.)*"|\d+)\]`)

// WithoutKeys returns an address without the instance keys of its modules and its resource.
func WithoutKeys(address string) string { return instanceKey.ReplaceAllString(address, "") }

// Holds reports whether the JSON of a managed resource contains one of some texts.
func (s State) Holds(texts ...string) bool {
	for _, resource := range s.Resources {
		contains := func(text string) bool { return bytes.Contains(resource.Instances, []byte(text)) }
		if resource.Mode == "managed" && slices.ContainsFunc(texts, contains) {
			return true
		}
	}
	return false
}

// ErrNoJSON says that a command has printed no result, as `state pull` does for an empty backend.
var ErrNoJSON = errors.New("the output has no JSON object")

// DecodeOutput reads the JSON object that a command has printed. Warnings may surround it.
func DecodeOutput(out []byte, into any) error {
	start := bytes.Index(append([]byte("\n"), out...), []byte("\n{"))
	if start < 0 {
		return ErrNoJSON
	}
	return json.NewDecoder(bytes.NewReader(out[start:])).Decode(into)
}

// HasLocalState reports whether a directory has the state of any Terraform workspace, or one that -state=prod.tfstate has written.
func HasLocalState(dir string) bool {
	return slices.ContainsFunc([]string{"*.tfstate", "terraform.tfstate.d/*/*.tfstate"}, func(pattern string) bool {
		states, _ := fs.Glob(os.DirFS(dir), pattern) // the patterns are valid
		return len(states) > 0
	})
}
