package config

import "testing"

func TestEncryptionOnly(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"main.tf": {
			"\ufeffterraform {\r\nbackend \"s3\" {}\r\nencryption {}\r\n}\r\nresource \"a\" \"b\" {}\r\nlocals { key = \"é\" }",
			"terraform {\nencryption {}\n}\nlocals { key = \"é\" }\n",
		},
		"main.tofu.json": {
			`{"terraform": [{"cloud": {}}, {"encryption": {"state": {}}}], "module": {}, "variable": {"n": {"default": 1e400}}}`,
			`{"terraform":[{},{"encryption":{"state":{}}}],"variable":{"n":{"default":1e400}}}`,
		},
	} {
		if got, err := EncryptionOnly(name, []byte(c.text)); err != nil || string(got) != c.want {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}
