package backend

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
)

// settings reads "key=a bucket=b".
func settings(text string) tfcli.Settings {
	s := tfcli.Settings{}
	for pair := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(pair, "=")
		s[name] = value
	}
	return s
}

// situation is a root with an s3 block. Each text has settings, and is empty if there are none.
type situation struct {
	block, declared, record, plain, shell string
	follows, isUpstream                   bool
}

func (s situation) factors(t *testing.T) factors {
	dir := filepath.Join(t.TempDir(), "live")
	record := func(text string) tfcli.InitializedBackend {
		if text == "" {
			return tfcli.InitializedBackend{Type: tfcli.Local}
		}
		return tfcli.InitializedBackend{Type: "s3", Config: settings(s.block + " " + text), Found: true}
	}
	f := factors{
		Block: &config.Backend{Type: "s3", Settings: map[string]cty.Value{}}, Checkout: filepath.Dir(dir), Source: dir, Package: dir, Dir: dir,
		record: record(s.record), initialized: s.record != "", plain: record(s.plain),
		line: tfcli.Command("init"), given: settings(s.shell), isUpstream: s.isUpstream, context: stateaddr.Context{Dir: dir},
	}
	for name := range settings(s.block) {
		f.Block.Settings[name] = cty.StringVal(settings(s.block).Text(name))
	}
	for pair := range strings.FieldsSeq(s.shell) {
		f.line = f.line.With(tfcli.Option("backend-config", pair))
	}
	if s.declared != "" {
		f.Declared = &Declaration{Settings: settings(s.declared)}
	}
	if f.initialized {
		f.note = Note{Dir: "live", Follows: s.follows, Plain: f.Identity(f.record.Backend)}
	}
	return f
}

func TestDecide(t *testing.T) {
	const bucket = "bucket=b"
	for name, c := range map[string]struct {
		situation
		location     string
		reconfigures bool // otherwise init stops if the record differs
	}{
		"first run follows plain init":   {situation{block: bucket, plain: "key=prod"}, "b/prod", false},
		"later run follows plain init":   {situation{block: bucket, record: "key=dev", plain: "key=prod", follows: true}, "b/prod", false},
		"own settings are kept":          {situation{block: bucket, record: "key=dev"}, "b/dev", false},
		"shell wins over plain init":     {situation{block: bucket, plain: "key=prod", shell: "key=dev"}, "b/dev", false},
		"declared ignores plain init":    {situation{block: bucket, declared: "key=dev", plain: "key=prod"}, "b/dev", false},
		"declared wins over the block":   {situation{block: "bucket=b key=a", declared: "key=dev"}, "b/dev", false},
		"edited key is a backend change": {situation{block: bucket, declared: "key=new", record: "key=old"}, "b/new", false},
		"new credentials are none":       {situation{block: bucket, declared: "key=a", record: "key=a token=1", shell: "token=2"}, "b/a", true},
		"shell repeats the key":          {situation{block: bucket, declared: "key=dev", shell: "key=dev"}, "b/dev", false},
		"shell adds bucket and endpoint": {situation{declared: "key=dev", shell: "bucket=b endpoint=s3.test"}, "b/dev", false},
		"shell changes a block's region": {situation{block: "bucket=b region=a", declared: "key=dev", shell: "region=b"}, "b/dev", false},
		"upstream ignores the shell":     {situation{block: bucket, declared: "key=a", shell: "key=b bucket=c", isUpstream: true}, "b/a", false},
		"unknown address is not assumed": {situation{declared: "key=dev", record: "key=dev"}, "", false},
	} {
		f := c.factors(t)
		d, err := decide(f)
		location := f.address(f.outcome(d)).Location
		reconfigures := f.line.With(d.flags...).Enabled("reconfigure")
		if err != nil || location != c.location || reconfigures != c.reconfigures {
			t.Errorf("%s: got %q, reconfigure %t, %v", name, location, reconfigures, err)
		}
	}
}

func TestContradictions(t *testing.T) {
	for shell, want := range map[string]contradiction{
		"key=prod":              {"key"},
		"bucket=c token=1":      {"bucket"},
		"endpoint=other.test":   {"endpoint"},
		"use_lockfile=false":    {"use_lockfile"},
		"key=prod bucket=other": {"bucket", "key"},
	} {
		_, err := decide(situation{block: "bucket=b endpoint=s3.test", declared: "key=dev use_lockfile=true", shell: shell}.factors(t))
		if got, _ := errors.AsType[contradiction](err); !slices.Equal(got, want) {
			t.Errorf("%s: got %v %v", shell, got, err)
		}
	}
}

func TestMigrationSource(t *testing.T) {
	local := func(path string) tfcli.Backend {
		return tfcli.Backend{Type: tfcli.Local, Config: settings("path=" + path)}
	}
	one, two := []tfcli.Backend{local("a")}, []tfcli.Backend{local("a"), local("b")}
	for name, c := range map[string]struct {
		flag, record    string
		found, reported []tfcli.Backend // in the directory; by a run that has stopped
		want            string          // the type of the backend that init finds recorded
		isAmbiguous     bool
	}{
		"no migration":                         {flag: "upgrade", found: one},
		"one state":                            {flag: "migrate-state", found: one, want: tfcli.Local},
		"two states":                           {flag: "migrate-state", found: two, isAmbiguous: true},
		"-force-copy takes no unreported file": {flag: "force-copy", found: one},
		"-force-copy after a stop":             {flag: "force-copy", record: "key=a", reported: one, want: tfcli.Local},
		"own record comes first":               {flag: "migrate-state", record: "key=a", found: one, want: "s3"},
	} {
		f := situation{block: "bucket=b", record: c.record}.factors(t)
		f.line = f.line.With(tfcli.Switch(c.flag))
		f.otherStates = c.found
		f.note.Bypassed = c.reported
		d, err := decide(f)
		got := ""
		if d.record.Found {
			got = d.record.Type
		}
		if _, isAmbiguous := errors.AsType[ambiguousSources](err); got != c.want || isAmbiguous != c.isAmbiguous {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

// The root has run in live, and is now staged.
func TestLocalStateStaysWhenStaged(t *testing.T) {
	for recorded, want := range map[string]string{
		"prod.tfstate":           "live/prod.tfstate",
		"../states/prod.tfstate": "states/prod.tfstate",
		"":                       "live/terraform.tfstate",
	} {
		f := situation{record: "path=" + recorded}.factors(t)
		f.Block.Type = tfcli.Local
		f.record.Type = tfcli.Local
		f.Staged = true
		f.Dir = filepath.Join(f.Checkout, ".bazel-tf", "src", "live")
		d, err := decide(f)
		if got := f.outcome(d).In(f.Dir).StateFile(tfcli.DefaultWorkspace); err != nil || got != filepath.Join(f.Checkout, want) {
			t.Errorf("path = %q: got %s, %v", recorded, got, err)
		}
	}
}

func TestDivergence(t *testing.T) {
	f := situation{block: "bucket=b", record: "key=dev", plain: "key=prod"}.factors(t)
	f.plainFile = Write{"now", "here"}
	dev, prod := f.Identity(f.record.Backend), f.Identity(f.plain.Backend)
	for name, c := range map[string]struct {
		plain string
		file  Write
		want  error
	}{
		"plain init has moved":      {dev, Write{}, errDiverged},
		"plain init was repeated":   {prod, Write{"earlier", "here"}, errDiverged},
		"both were restored":        {prod, Write{"earlier", "elsewhere"}, nil},
		"the target has chosen":     {prod, f.plainFile, nil},
		"a note without PlainFile":  {prod, Write{}, nil},
		"a record without any note": {"", Write{}, errDiverged},
	} {
		f.note.Plain, f.note.PlainFile = c.plain, c.file
		if _, err := decide(f); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestRepeatedPlainInitStopsOnlyForOtherStates(t *testing.T) {
	for added, want := range map[string]error{"max_retries=9": nil, "workspace_key_prefix=other": errDiverged} {
		f := situation{block: "bucket=b", record: "key=prod " + added, plain: "key=prod"}.factors(t)
		f.note.Plain, f.note.PlainFile, f.plainFile = f.Identity(f.plain.Backend), Write{"earlier", "here"}, Write{"now", "here"}
		if _, err := decide(f); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", added, err, want)
		}
	}
}
