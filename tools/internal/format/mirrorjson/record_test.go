package mirrorjson

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
)

const (
	branchKey = "module/package/git::https://git.acme.dev/dns.git?ref=main"
	widgetKey = "resolve/registry.acme.dev/acme/widget/~> 1.0"
)

// recordedFile is a frozen sample of generation 18.
const recordedFile = `[
  "acme/gadget:1.4.0",
  {
    "locked": "module/package/git::https://git.acme.dev/dns.git?ref=main",
    "commit": "af9631a4af9631a4af9631a4af9631a4af9631a4"
  },
  {
    "locked": "module/resolve/registry.acme.dev/acme/net/aws/latest",
    "version": "5.8.1"
  },
  {
    "locked": "resolve/registry.acme.dev/acme/widget/~> 1.0",
    "version": "1.1.0"
  },
  {
    "locked": "resolve/tool/terraform/>= 1.9, < 2.0",
    "version": "1.9.5"
  },
  {
    "entry": "registry.acme.dev/acme/widget:~> 1.0",
    "wanted_by": [
      "main.tf: ~> 1.0"
    ]
  }
]
`

func TestRecordIsStored(t *testing.T) {
	for _, text := range []string{recordedFile, "\ufeff" + strings.ReplaceAll(recordedFile, "\n", "\r\n")} {
		file, err := Parse([]byte(text))
		equal(t, err, nil)
		equal(t, file.Record, fact.Decisions{
			branchKey: strings.Repeat("af9631a4", 5), widgetKey: "1.1.0",
			"module/resolve/registry.acme.dev/acme/net/aws/latest": "5.8.1", "resolve/tool/terraform/>= 1.9, < 2.0": "1.9.5",
		})
		equal(t, string(file.Format()), recordedFile)
	}
}

func TestEditedRecord(t *testing.T) {
	repeated := func(version string) string {
		return `"acme/gadget:1.4.0", {"locked": "` + widgetKey + `", "version": "` + version + `"}`
	}
	for name, c := range map[string]struct {
		old, now string
		isValid  bool
	}{
		"another version":         {`"1.1.0"`, `"1.0.0"`, true},
		"the same element twice":  {`"acme/gadget:1.4.0"`, repeated("1.1.0"), true},
		"two versions of one key": {`"acme/gadget:1.4.0"`, repeated("1.2.0"), false},
		"outside the constraint":  {`"1.1.0"`, `"2.0.0"`, false},
		"a short version":         {`"1.1.0"`, `"1.1"`, false},
		"a short commit":          {`af9631a4"`, `"`, false},
		"a version of a branch":   {`"commit"`, `"version"`, false},
		"a commit of a range":     {`"version": "5.8.1"`, `"commit": "5.8.1"`, false},
		"the key of a checksum":   {widgetKey, "verified/registry.acme.dev/acme/widget/1.1.0", false},
		"an entry too":            {`"version": "1.1.0"`, `"version": "1.1.0", "entry": "acme/widget"`, false},
	} {
		if _, err := Parse([]byte(strings.Replace(recordedFile, c.old, c.now, 1))); (err == nil) != c.isValid {
			t.Errorf("%s: error %v", name, err)
		}
	}
}

func TestMergeOfRecords(t *testing.T) {
	base := File{Record: fact.Decisions{"ours": "1", "theirs": "2", "both": "1", "dropped": "1"}}
	ours := File{Record: fact.Decisions{"ours": "2", "theirs": "2", "both": "2"}}
	theirs := File{Record: fact.Decisions{"ours": "1", "theirs": "1", "both": "3", "dropped": "1", "added": "1"}}
	equal(t, Merge(base, ours, theirs).Record, fact.Decisions{"ours": "2", "theirs": "1", "both": "2", "dropped": "1", "added": "1"})
}
