package tfcli

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"path"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
)

// Field numbers and values of the messages Change and DynamicValue in planfile.proto.
const (
	valuesField  = 2
	msgpackField = 1

	deleteAction = 5
	forgetAction = 8
)

var errWireType = errors.New("the plan has a field of an unknown type")

// PlannedChange is what a plan file has about one instance of a resource or a data source.
type PlannedChange struct {
	address string
	planned []byte // the new values, in msgpack
}

// IsResourceIn reports whether the change is that of a managed resource in a module call, or in a module below it. The key has the
// names of the calls, joined with dots. It is empty for the root module.
func (c PlannedChange) IsResourceIn(key string) bool {
	if unmanagedAddress.MatchString(c.address) {
		return false
	}
	prefix := "module." + strings.ReplaceAll(key, ".", ".module.") + "."
	return key == "" || strings.HasPrefix(WithoutKeys(c.address), prefix)
}

// Names reports whether the planned values have a path that ends with a file's relative path. It may be part of a longer text, and may
// be spelled as in "${path.module}/../fn.zip".
func (c PlannedChange) Names(file string) bool {
	const maxPath = 4096
	base := []byte(path.Base(file))
	for end := 0; ; {
		at := bytes.Index(c.planned[end:], base)
		if at < 0 {
			return false
		}
		end += at + len(base)
		text := strings.ReplaceAll(string(c.planned[max(0, end-maxPath):end]), `\`, "/")
		if strings.HasSuffix(path.Clean(text), file) {
			return true
		}
	}
}

// HasPlannedChange reports whether a plan that is not encrypted has a change that matches. It has one change in memory at a time, and
// skips the resources that stay as they are.
func HasPlannedChange(file string, matches func(PlannedChange) bool) (found bool, err error) {
	err = withMember(file, "tfplan", func(content io.Reader) error {
		message := bufio.NewReader(content)
		var value bytes.Buffer
		for !found {
			if _, err := message.Peek(1); err == io.EOF {
				return nil
			}
			number, err := readField(message, &value)
			if err != nil {
				return err
			}
			if number == resourceChangesField {
				change, isChanged := parseChange(value.Bytes())
				found = isChanged && matches(change)
			}
		}
		return nil
	})
	return found, err
}

func parseChange(resource []byte) (_ PlannedChange, isChanged bool) {
	change := field(resource, changeField)
	action := field(change, actionField)
	if len(action) == 0 { // the action that does nothing is zero, and so left out
		return PlannedChange{}, false
	}
	c := PlannedChange{address: string(field(resource, addressField))}
	if values := fields(change, valuesField); len(values) > 0 && action[0] != deleteAction && action[0] != forgetAction {
		c.planned = field(values[len(values)-1], msgpackField)
	}
	return c, true
}

// readField reads the next field of a protobuf message. It leaves value empty for a number.
func readField(message *bufio.Reader, value *bytes.Buffer) (protowire.Number, error) {
	value.Reset()
	tag, err := binary.ReadUvarint(message)
	if err != nil {
		return 0, err
	}
	number, kind := protowire.DecodeTag(tag)
	if kind != protowire.VarintType && kind != protowire.BytesType {
		return 0, errWireType
	}
	size, err := binary.ReadUvarint(message)
	if err == nil && kind == protowire.BytesType {
		_, err = io.CopyN(value, message, int64(size))
	}
	return number, err
}
