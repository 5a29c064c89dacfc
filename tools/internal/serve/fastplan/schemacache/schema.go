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

// encode returns the content of a schema file, which decodeSchema reads.
func (s schema) encode() []byte {
	return appendField(appendField(nil, fileProvider, s.provider), fileIdentities, s.identities)
}

// decodeSchema parses the content of a schema file. It fails if the provider's schema is missing, but not if the identities are.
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

// trim returns the schema with an empty block for each resource and data source type for which isUsed is false. The names of those types
// remain, for "Did you mean" suggestions. All other parts stay, including the identities.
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

// keep returns the schema without the resource, data source, list and identity types that are not in types. Unlike after trim, Terraform
// then refuses another type instead of reading it with a wrong schema. found has those of types that the provider offers. A name is in
// found once for each kind of type that has it.
func (s schema) keep(types []string) (kept schema, found []string, err error) {
	if kept.provider, found, err = keepEntries(s.provider, types, responseResources, responseDataSources, responseLists); err != nil {
		return kept, nil, err
	}
	if s.identities != nil {
		kept.identities, _, err = keepEntries(s.identities, types, identitySchemas)
	}
	return kept, found, err
}

// keepEntries returns a protobuf message without those entries of the maps mapFields whose keys are not in keys. Other fields stay. found
// has the keys of the entries that were kept.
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

// sortFields returns a protobuf message with its top-level fields sorted by number, and then by value. That makes a response reproducible,
// since Go encodes maps in random order. The order of its repeated fields must not matter.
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

// fields splits a protobuf message into its top-level fields, in their order. It fails if the message is malformed.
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

// lookUp returns the value of the last field with that number in a protobuf message, or nil if there is none or the message is malformed.
func lookUp(message []byte, number protowire.Number) []byte {
	all, _ := fields(message)
	for _, f := range slices.Backward(all) {
		if f.number == number {
			return f.value
		}
	}
	return nil
}

// appendField appends a length-delimited field to a protobuf message.
func appendField(message []byte, number protowire.Number, value []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(message, number, protowire.BytesType), value)
}
