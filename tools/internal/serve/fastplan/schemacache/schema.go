package schemacache

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// Field numbers of tfplugin5.proto and tfplugin6.proto, which agree on these. The generated Go types are internal to terraform.
const (
	responseResources    = 2 // GetProviderSchema.Response
	responseDataSources  = 3
	responseDiagnostics  = 4
	responseCapabilities = 6
	responseLists        = 9
	identitySchemas      = 1 // GetResourceIdentitySchemas.Response
	schemaIsOptional     = 2 // ServerCapabilities
	schemaBlock          = 2 // Schema
	identityDiagnostics  = 2 // GetResourceIdentitySchemas.Response
	entryKey             = 1 // an entry of any map
	entryValue           = 2
)

// Field numbers of a schema file, which is a protobuf message too.
const (
	fileProvider   = 1
	fileIdentities = 2
)

// schema holds a provider's encoded responses.
type schema struct {
	provider   []byte // GetProviderSchema
	identities []byte // GetResourceIdentitySchemas; nil if the provider predates them, or a recording has none
}

func (s schema) encode() []byte {
	return appendField(appendField(nil, fileProvider, s.provider), fileIdentities, s.identities)
}

func decodeSchema(file []byte) (schema, error) {
	s := schema{provider: lookUp(file, fileProvider), identities: lookUp(file, fileIdentities)}
	if len(s.identities) == 0 {
		s.identities = nil
	}
	if len(s.provider) == 0 {
		return s, errors.New("invalid schema file")
	}
	return s, nil
}

// isOptional reports whether the provider declares that it works without having received a schema request.
func (s schema) isOptional() bool {
	return bytes.Equal(lookUp(lookUp(s.provider, responseCapabilities), schemaIsOptional), []byte{1})
}

// trim empties the schemas of unused resource and data source types. Their names remain for "Did you mean" suggestions.
func (s schema) trim(isUsed func(name string) bool) (schema, error) {
	all, err := fields(s.provider)
	empty := appendField(nil, schemaBlock, nil)
	s.provider = nil
	for _, f := range all {
		if f.number == responseResources || f.number == responseDataSources {
			if name := lookUp(f.value, entryKey); !isUsed(string(name)) {
				f.encoded = appendField(nil, f.number, appendField(appendField(nil, entryKey, name), entryValue, empty))
			}
		}
		s.provider = append(s.provider, f.encoded...)
	}
	return s, err
}

// keep leaves out all resource and data source types but some, so that terraform refuses the others instead of reading them
// with a wrong schema. found has those that the provider offers.
func (s schema) keep(types []string) (kept schema, found []string, err error) {
	if kept.provider, found, err = keepEntries(s.provider, types, responseResources, responseDataSources, responseLists); err != nil {
		return kept, nil, err
	}
	if s.identities != nil {
		kept.identities, _, err = keepEntries(s.identities, types, identitySchemas)
	}
	return kept, found, err
}

// keepEntries removes the entries with other keys from some maps of a message.
func keepEntries(message []byte, keys []string, mapFields ...protowire.Number) (kept []byte, found []string, err error) {
	all, err := fields(message)
	kept = []byte{}
	for _, f := range all {
		if slices.Contains(mapFields, f.number) {
			key := string(lookUp(f.value, entryKey))
			if !slices.Contains(keys, key) {
				continue
			}
			found = append(found, key)
		}
		kept = append(kept, f.encoded...)
	}
	return kept, found, err
}

// sortFields makes a message reproducible whose repeated fields are unordered: Go encodes maps in random order.
func sortFields(message []byte) ([]byte, error) {
	all, err := fields(message)
	slices.SortFunc(all, func(a, b field) int { return cmp.Or(cmp.Compare(a.number, b.number), bytes.Compare(a.value, b.value)) })
	sorted := make([]byte, 0, len(message))
	for _, f := range all {
		sorted = append(sorted, f.encoded...)
	}
	return sorted, err
}

type field struct {
	number  protowire.Number
	value   []byte // without tag and length
	encoded []byte
}

func fields(message []byte) (all []field, err error) {
	for len(message) > 0 {
		number, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			return nil, protowire.ParseError(size)
		}
		_, _, tagSize := protowire.ConsumeTag(message)
		value := message[tagSize:size]
		if kind == protowire.BytesType {
			value, _ = protowire.ConsumeBytes(value)
		}
		all, message = append(all, field{number, value, message[:size]}), message[size:]
	}
	return all, nil
}

// lookUp returns the value of a field, or nil if it is absent or the message is malformed.
func lookUp(message []byte, number protowire.Number) []byte {
	all, _ := fields(message)
	for _, f := range slices.Backward(all) {
		if f.number == number {
			return f.value
		}
	}
	return nil
}

func appendField(message []byte, number protowire.Number, value []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(message, number, protowire.BytesType), value)
}
