package starlark_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/starlark/fakebazel"
)

const soundList = `[
  "hashicorp/random:3.3.2",
  {
    "locked": "resolve/tool/terraform/~> 1.9",
    "version": "1.9.5"
  },
  {"provider": "hashicorp/random", "version": "3.3.2"},
  {"package": "acme/net/aws//sub", "version": "5.8.1"},
  {"package": "git::https://github.com/acme/base.git//x?ref=v1"},
  {"entry": "hashicorp/random:3.3.2", "wanted_by": ["a \"b\" \\"]}
]
`

// helperError returns what the helper says against a providers.json.
func (c *checkout) helperError(text string) string {
	c.write("providers.json", text)
	c.writeJSON("request.json", m{"mirror_json": "providers.json"})
	var response struct{ Error string }
	if err := json.Unmarshal([]byte(c.must(c.run(testtools.Helper(c), "parse", "--request", "request.json"))), &response); err != nil {
		c.Fatal(err)
	}
	return response.Error
}

func TestBothReadersAgreeOnProvidersJSON(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	facts := recorded(randomSource, "3.3.2")
	maps.Copy(facts, moduleFacts())
	read := func(text string) (*evaluation, error) {
		files := fakebazel.Files{"/ws/providers.json": text}
		e := &evaluation{t: t, tag: m{"platforms": twoPlatforms}, facts: facts, files: files, parses: true}
		return e, e.try()
	}
	edit := func(old, now string) string { return strings.Replace(soundList, old, now, 1) }
	var elements any
	_ = json.Unmarshal([]byte(soundList), &elements)
	formatted, _ := json.MarshalIndent(elements, "", "\t") // it also sorts the members, and escapes ">"
	sound, err := read(soundList)
	if err != nil {
		t.Fatal(err)
	}
	const limit = 32 << 20
	for name, row := range map[string]struct{ text, place string }{
		"as written":              {text: soundList},
		"CRLF":                    {text: strings.ReplaceAll(soundList, "\n", "\r\n")},
		"a byte order mark":       {text: "\ufeff" + soundList},
		"a formatter":             {text: string(formatted)},
		"a repeated line":         {text: edit(`  {"package"`, `  {"provider": "hashicorp/random", "version": "3.3.2"},`+"\n"+`  {"package"`)},
		"the largest size":        {text: soundList + strings.Repeat(" ", limit-len(soundList))},
		"one byte more":           {"\ufeff" + soundList + strings.Repeat(" ", limit-len(soundList)-2), "32 MiB"},
		"unknown in the record":   {edit(`"1.9.5"`, `"1.9.5",`+"\n"+`"why": "x"`), "line 6:"},
		"repeated in the record":  {edit(`"1.9.5"`, `"1.9.5",`+"\n"+`"version": "1.9.6"`), "line 6:"},
		"unknown in a line":       {edit(`"3.3.2"}`, `"3.3.2", "sha256": "x"}`), "line 7:"},
		"repeated in a line":      {edit(`"5.8.1"}`, `"5.8.1", "version": "5.8.1"}`), "line 8:"},
		"repeated with an escape": {edit(`"5.8.1"}`, `"5.8.1", "versio\u006e": "5.9.0"}`), "line 8:"},
		"a capital letter":        {edit(`"provider"`, `"Provider"`), "line 7:"},
		"two kinds":               {edit(`"5.8.1"}`, `"5.8.1", "provider": ""}`), "line 8:"},
		"another kind's member":   {edit(`"5.8.1"}`, `"5.8.1", "wanted_by": []}`), "line 8:"},
		"unknown in an entry":     {edit(`"wanted_by"`, `"wanted"`), "line 10:"},
		"repeated in an entry":    {edit(`"wanted_by"`, `"wanted_by": [], "wanted_by"`), "line 10:"},
		"a range":                 {edit(`"5.8.1"`, `"~> 5.8"`), "line 8:"},
		"an operator":             {edit(`"5.8.1"`, `"= 5.8.1"`), "line 8:"},
		"a provider with a v":     {edit(`"3.3.2"}`, `"v3.3.2"}`), "line 7:"},
		"no version":              {edit(`, "version": "3.3.2"`, ""), "line 7:"},
		"a number":                {edit(`"5.8.1"`, `5`), "line 8:"},
		"a version of a Git ref":  {edit(`ref=v1"`, `ref=v1", "version": "1.0.0"`), "line 9:"},
		"a leftover marker":       {edit(`  {"provider"`, "=======\n"+`  {"provider"`), "line 7:"},
		"CRLF and a mistake":      {"\ufeff" + strings.ReplaceAll(edit(`"provider"`, `"providers"`), "\n", "\r\n"), "line 7:"},
	} {
		message := c.helperError(row.text)
		e, err := read(row.text)
		switch {
		case row.place == "" && (message != "" || err != nil):
			t.Errorf("%s: the helper says %q, and the extension %v", name, message, err)
		case row.place == "":
			same(t, name+": processes", 0, len(e.ctx.Executed))
			same(t, name+": manifest", sound.hub()["manifest"], e.hub()["manifest"])
		case !strings.Contains(message, row.place) || err == nil || !strings.Contains(err.Error(), message):
			t.Errorf("%s: want one error with %q. The helper says %q, and the extension %v", name, row.place, message, err)
		}
	}

	// The extension has to let the lock target start, so it fails only the targets that need the mirror.
	conflict := edit(`  {"provider"`, "<<<<<<< ours\n||||||| base\n=======\n>>>>>>> theirs\n"+`  {"provider"`)
	for _, text := range []string{conflict, "\ufeff" + strings.ReplaceAll(conflict, "\n", "\r\n")} {
		e, err := read(text)
		if err != nil {
			t.Fatal(err)
		}
		for _, message := range []string{c.helperError(text), fmt.Sprint(e.hub()["conflicts"])} {
			same(t, message, true, strings.Contains(message, "line 7"))
		}
	}
}
