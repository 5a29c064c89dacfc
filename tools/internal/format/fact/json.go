package fact

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"reflect"
)

// Same reports whether two recorded values say the same; nil is no value.
func Same(a, b json.RawMessage) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	var x, y any
	return json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil && reflect.DeepEqual(x, y)
}

// Encode returns a value in JSON, with "<" and "&" as they are. It is for plain values, which cannot fail.
func Encode(value any) json.RawMessage {
	var out bytes.Buffer
	if err := write(&out, value, ""); err != nil {
		panic(err)
	}
	return bytes.TrimSpace(out.Bytes())
}

// Write writes a report in JSON, indented, with a final newline.
func Write(w io.Writer, value any) error { return write(w, value, "  ") }

func write(w io.Writer, value any, indent string) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", indent)
	return encoder.Encode(value)
}

// strictUnmarshal refuses unknown fields, which are spelling mistakes of people, and text behind the value.
func strictUnmarshal(data []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		return err
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return errors.New("there is text after the JSON value")
	}
	return nil
}
