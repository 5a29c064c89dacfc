package tfversions

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
)

const commit = "af9631a44e2b71a4bdbed3c8382759ee17924c65"

const sample = header + `id = "3fa29c1e"

provider "acme/widget" {
  version = "6.2.0" # 3fa29c1e
}

module "git::https://git.acme.dev/dns.git" {
  ref    = "main"
  commit = "` + commit + `" # 3fa29c1e
}

module "acme/net/aws" {
  version = "1.1.0" # 3fa29c1e

  calls = ["module.a"]
}

module "acme/net/aws" {
  version = "1.2.0" # 3fa29c1e

  calls = ["module.b"]

  removed = true
}

target ":prod" {
  provider "acme/widget" {
    version = "6.1.0" # 3fa29c1e
  }
}

shared_module "modules/net" {
  id = "0000000a"
}
`

func sampleFile() File {
	branch := Block{Kind: fact.OfModule, Source: "git::https://git.acme.dev/dns.git?ref=main", Version: commit}
	return File{
		".": {
			ID: "3fa29c1e", Blocks: append(blocks("widget 6.2.0; net 1.1.0 module.a; net 1.2.0 module.b removed"), branch).Normal(),
			Targets: map[string]Blocks{":prod": blocks("widget 6.1.0")},
		},
		"modules/net": {ID: "0000000a", Role: SharedModule},
	}
}

func TestLayoutChangesNothing(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"as written": sample,
		"CRLF":       strings.ReplaceAll(sample, "\n", "\r\n"),
		"a BOM":      "\ufeff" + sample,
		"another layout": `shared_module "modules/net" { id = "0000000a" }
			module "registry.terraform.io/acme/net/aws" {
				removed=true
				calls = [
					"module.b", // a comment
				]
				version="1.2.0"
			}
			module "git::https://git.acme.dev/dns.git?ref=main" { commit = "` + commit + `" }
			target ":prod" {
				provider "Acme/Widget" { version = "6.1.0" }
			}
			module "acme/net/aws" {
				calls = ["module.a"]
				version = "1.1.0" # ffffffff
			}
			provider "acme/widget" { version = "6.2.0" }
			id = "3fa29c1e"`,
	} {
		t.Run(name, func(t *testing.T) {
			f, err := Parse(FileName, []byte(text), tool)
			equal(t, err, nil)
			equal(t, f, sampleFile())
		})
	}
}

func TestErrorsNameTheLine(t *testing.T) {
	t.Parallel()
	const version, section = `  version = "6.2.0" # 3fa29c1e` + "\n", `shared_module "modules/net" {`
	for name, c := range map[string]struct {
		old, now string
		line     int
		want     error
	}{
		"conflict markers":         {version, "<<<<<<< HEAD\n" + version + "=======\n" + version + ">>>>>>> main\n", 5, ErrConflict},
		"a syntax error":           {`"6.2.0"`, `"6.2.0" "6.3.0"`, 5, ErrInvalid},
		"an empty file":            {sample, "", 1, ErrInvalid},
		"no id":                    {`id = "3fa29c1e"`, "", 1, ErrInvalid},
		"a short id":               {`id = "3fa29c1e"`, `id = "3fa2"`, 2, ErrInvalid},
		"a section without an id":  {`id = "0000000a"`, "", 33, ErrInvalid},
		"an unknown attribute":     {version, version + "hashes = []\n", 6, ErrInvalid},
		"a repeated attribute":     {version, version + version, 6, ErrInvalid},
		"an attribute of a module": {version, version + "calls = []\n", 6, ErrInvalid},
		"an attribute in a target": {`target ":prod" {`, "target \":prod\" {\nid = \"3fa29c1e\"", 28, ErrInvalid},
		"an unknown block":         {`provider "acme`, `resource "acme`, 4, ErrInvalid},
		"a block in a provider":    {version, version + "hashes {}\n", 6, ErrInvalid},
		"a block without a label":  {`provider "acme/widget"`, "provider", 4, ErrInvalid},
		"no provider's source":     {`"acme/widget"`, `"a/b/c/d"`, 4, ErrInvalid},
		"a repeated provider":      {section, "provider \"acme/widget\" { version = \"1.0.0\" }\n" + section, 33, ErrInvalid},
		"a repeated version":       {`"1.2.0"`, `"1.1.0"`, 19, ErrInvalid},
		"a repeated ref":           {section, "module \"git::https://git.acme.dev/dns.git\" { ref = \"main\" }\n" + section, 33, ErrInvalid},
		"a provider twice": {
			section, strings.Repeat("target \":qa\" {\nprovider \"a/b\" { version = \"1.0.0\" }\n}\n", 2) + section, 37, ErrInvalid,
		},
		"a repeated section":        {section, "directory \"modules/net\" { id = \"0000000b\" }\n" + section, 34, ErrInvalid},
		"a section for itself":      {`"modules/net"`, `"."`, 33, ErrInvalid},
		"an absolute path":          {`"modules/net"`, `"/net"`, 33, ErrInvalid},
		"a path that is not clean":  {`"modules/net"`, `"modules//net"`, 33, ErrInvalid},
		"no version":                {version, "", 4, ErrInvalid},
		"a constraint":              {`"6.2.0"`, `"~> 6.2"`, 5, ErrInvalid},
		"a provider with a v":       {`"6.2.0"`, `"v6.2.0"`, 5, ErrInvalid},
		"a module with a v":         {`"1.1.0"`, `"v1.1.0"`, 14, ErrInvalid},
		"two numbers":               {`"6.2.0"`, `"6.2"`, 5, ErrInvalid},
		"a leading zero":            {`"6.2.0"`, `"6.02.0"`, 5, ErrInvalid},
		"a space":                   {`"6.2.0"`, `"6.2.0 "`, 5, ErrInvalid},
		"a number":                  {`"6.2.0"`, `6`, 5, ErrInvalid},
		"an expression":             {`"6.2.0"`, `"6.${1 + 1}.0"`, 5, ErrInvalid},
		"a short commit":            {commit, commit[:12], 10, ErrInvalid},
		"calls that are no list":    {`["module.a"]`, `"module.a"`, 16, ErrInvalid},
		"a mark that is no Boolean": {"removed = true", `removed = "true"`, 24, ErrInvalid},
	} {
		f, err := Parse(FileName, []byte(strings.Replace(sample, c.old, c.now, 1)), tool)
		if f != nil || !errors.Is(err, c.want) || !strings.HasPrefix(err.Error(), fmt.Sprintf("%s:%d: ", FileName, c.line)) {
			t.Errorf("%s: got %v, want %v in line %d", name, err, c.want, c.line)
		}
	}
}

func TestUTF16IsInvalid(t *testing.T) {
	t.Parallel()
	if _, err := Parse(FileName, []byte("\xff\xfei\x00d\x00"), tool); !errors.Is(err, ErrInvalid) {
		t.Errorf("got %v", err)
	}
}

// Two upgrades of one root target can each add its section, and Git merges them without a conflict.
func TestRepeatedSectionsAreJoined(t *testing.T) {
	t.Parallel()
	const id = "id = \"3fa29c1e\"\n"
	const gadget, widget = "provider \"a/gadget\" { version = \"1.0.0\" }\n", "provider \"a/widget\" { version = \"2.0.0\" }\n"
	for _, heading := range []string{"target \":prod\" {\n", "unit {\n"} {
		want, err := Parse(FileName, []byte(id+heading+gadget+widget+"}\n"), tool)
		equal(t, err, nil)
		got, err := Parse(FileName, []byte(id+heading+widget+"}\n"+heading+gadget+"}\n"), tool)
		equal(t, err, nil)
		equal(t, got, want)
	}
}
