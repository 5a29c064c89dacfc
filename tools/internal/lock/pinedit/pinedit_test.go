package pinedit

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

const (
	host   = "registry.terraform.io/"
	widget = host + "acme/widget"
)

// bed has real configurations. Its trials read them with the staged texts, and object to a directory whose constraints conflict.
type bed struct {
	*testing.T
	dir      string
	files    map[string]string
	roots    []string
	named    map[Name]string
	requires map[string]string // the constraint on widget of a module's release, such as "net 1.1.0"
	spoil    func(Proposal, *Trial)
	trials   int
}

func newBed(t *testing.T, files map[string]string) *bed {
	t.Parallel()
	b := &bed{T: t, dir: fsutil.RealPath(t.TempDir()), files: files, named: map[Name]string{}, requires: map[string]string{}}
	for name, text := range files {
		b.must(fsutil.Save(filepath.Join(b.dir, name), text))
	}
	return b
}

func (b *bed) must(err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func needsWidget(constraint string) string {
	return fmt.Sprintf("terraform {\n  required_providers {\n    widget = { source = \"acme/widget\", version = %q }\n  }\n}\n", constraint)
}

// calls returns a call of version 1.0.0 for each module.
func calls(names ...string) (text string) {
	for _, name := range names {
		text += fmt.Sprintf("module %q {\n  source  = \"acme/%[1]s/aws\"\n  version = \"1.0.0\"\n}\n", name)
	}
	return text
}

// upgrade names version 1.1.0 of widget or of some modules.
func (b *bed) upgrade(names ...string) {
	for _, name := range names {
		if name == "widget" {
			b.named[Name{Source: widget}] = "1.1.0"
		} else {
			b.named[Name{Source: host + "acme/" + name + "/aws"}] = "1.1.0"
		}
	}
}

func (b *bed) plan(staged hclfile.Staged) *pin.Plan {
	remote := func(call config.RemoteCall) *config.Remote {
		found := &config.Remote{Source: host + call.Source, Version: call.Version, Package: host + call.Source + "/" + call.Version}
		if constraint := b.requires[strings.Split(call.Source, "/")[1]+" "+call.Version]; constraint != "" {
			found.Providers = map[string]string{widget: constraint}
		}
		return found
	}
	p := &pin.Plan{Dir: b.dir, Now: pin.NewState(pin.Files{Tool: provider.Terraform}, nil), Upgrade: pin.Upgrade{Roots: b.roots}}
	p.Manifest = &fact.Request{Tool: provider.Terraform}
	o := config.Options{Tool: provider.Terraform, Base: b.dir, Install: config.InstallNothing, Remote: remote, Staged: staged}
	for _, dir := range xslices.Distinct(xslices.Map(slices.Collect(maps.Keys(b.files)), path.Dir)) {
		if read := config.ReadAll([]config.Job{{Dir: filepath.Join(b.dir, dir), Options: o}})[0]; path.Base(dir) != "library" {
			p.Consumers = append(p.Consumers, &pin.Consumer{Dir: dir, Config: read})
		}
	}
	return p
}

func (b *bed) try(p Proposal) Trial {
	b.trials++
	b.expectUnwritten()
	t := Trial{Plan: b.plan(p.Staged), Objections: func(c *pin.Consumer) []pin.Objection {
		return xslices.Map(c.Config.Errors, func(text string) pin.Objection { return pin.Objection{Reason: text} })
	}}
	if b.spoil != nil {
		b.spoil(p, &t)
	}
	return t
}

func (b *bed) expectUnwritten() {
	b.Helper()
	for name, text := range b.files {
		if now := fsutil.Load(filepath.Join(b.dir, name)); now != text {
			b.Errorf("%s was written:\n%s", name, now)
		}
	}
}

func (b *bed) request() Request {
	sources := map[string]string{}
	for name, version := range b.named {
		sources[name.Source] = version
	}
	return Request{Plan: b.plan(nil), Sources: sources, Named: b.named, Try: b.try}
}

// decide compares the refusals with a text such as "dev:net prod:widget", and the numbers of edits and trials.
func (b *bed) decide(refusals string, edits, trials int) *Result {
	b.Helper()
	result, err := Decide(b.Context(), b.request())
	b.must(err)
	b.expectUnwritten()
	got := xslices.Map(result.Refusals, func(r Refusal) string { return r.Dir + ":" + strings.Split(r.Source, "/")[2] })
	if strings.Join(xslices.Distinct(got), " ") != refusals || len(result.Edits) != edits || b.trials != trials {
		b.Fatalf("refusals %+v, %d edits and %d trials; want %q, %d and %d", result.Refusals, len(result.Edits), b.trials,
			refusals, edits, trials)
	}
	return result
}

func TestConflictCostsOneTrial(t *testing.T) {
	var names []string
	for i := range 30 {
		names = append(names, fmt.Sprint("m", i))
	}
	for name, own := range map[string]string{"with a range": "~> 1.0", "with another edit": "1.0.0"} {
		t.Run(name, func(t *testing.T) {
			b := newBed(t, map[string]string{"dev/main.tf": needsWidget(own) + calls(names...)})
			for _, name := range names {
				b.requires[name+" 1.0.0"], b.requires[name+" 1.1.0"] = ">= 1.0", ">= 1.1"
			}
			b.requires["m7 1.1.0"] = ">= 2.0"
			b.upgrade(append(names, "widget")...)
			b.decide("dev:m7", 29+strings.Count(own, "1.0.0"), 2)
		})
	}
}

func TestModuleReturnsIfItsRivalIsDropped(t *testing.T) {
	b := newBed(t, map[string]string{"dev/main.tf": needsWidget("1.0.0") + calls("net")})
	b.requires["net 1.1.0"] = "< 1.1"
	b.spoil = func(p Proposal, t *Trial) { // the provider is verified only once the conflict is gone
		if c := t.Plan.Consumers[0]; c.IsValid() && strings.Contains(string(p.Staged[filepath.Join(b.dir, "dev/main.tf")]), `"1.1.0" }`) {
			t.Failures = []pin.Failure{{Kind: pin.Provider, Source: widget, Version: "1.1.0", Err: errors.ErrUnsupported}}
		}
	}
	b.upgrade("widget", "net")
	result := b.decide("dev:widget", 1, 3)
	if _, isNamed := result.Sources[widget]; isNamed || !errors.Is(result.Refusals[0].Err, errors.ErrUnsupported) {
		t.Errorf("the failed version is still named, or its error is lost: %+v", result)
	}
}

func TestFailureThatNamesNoEdit(t *testing.T) {
	b := newBed(t, map[string]string{"a/main.tf": calls("net"), "b/main.tf": calls("db"), "c/main.tf": calls("db")})
	b.spoil = func(p Proposal, t *Trial) {
		if p.Staged[filepath.Join(b.dir, "a/main.tf")] != nil {
			*t = Trial{Err: errors.ErrUnsupported}
		}
	}
	b.upgrade("net", "db")
	b.decide("a:net", 2, 4)
}

func TestFailureWithoutEditsIsTheError(t *testing.T) {
	b := newBed(t, map[string]string{"dev/main.tf": calls("net", "db")})
	b.spoil = func(_ Proposal, t *Trial) { *t = Trial{Err: errors.ErrUnsupported} }
	b.upgrade("net", "db")
	if _, err := Decide(t.Context(), b.request()); !errors.Is(err, errors.ErrUnsupported) || b.trials != 2 {
		t.Errorf("error %v after %d trials", err, b.trials)
	}
}

func TestConflictElsewhereRefusesNoEdit(t *testing.T) {
	b := newBed(t, map[string]string{
		"dev/main.tf": "module \"l\" {\n  source = \"../library\"\n}\n", "library/main.tf": calls("net"),
		"broken/main.tf":  needsWidget("1.0.0") + calls("db"),
		"pending/main.tf": needsWidget("1.0.0") + calls("dns"),
	})
	b.requires["db 1.0.0"] = ">= 2.0"
	b.spoil = func(_ Proposal, t *Trial) { // as when only the trial downloads a new call
		t.Plan.Consumers[2].Config.AddError(errors.ErrUnsupported)
	}
	b.roots = []string{"//dev"}
	b.upgrade("net")
	b.decide("", 1, 2)
}

func TestGeneratedFileIsNotEdited(t *testing.T) {
	b := newBed(t, map[string]string{"dev/main.tf": "// Generated from a.hcl. DO NOT EDIT\n" + calls("net"), "prod/main.tf": calls("net")})
	b.upgrade("net")
	b.decide("dev:net", 1, 1)
}

func TestNamedSubdirectoryLeavesOthers(t *testing.T) {
	inSubdir := func(name string) string { return strings.Replace(calls("net"), "/aws", "/aws//"+name, 1) }
	b := newBed(t, map[string]string{"a/main.tf": inSubdir("a"), "b/main.tf": inSubdir("b")})
	b.named[Name{host + "acme/net/aws", "b"}] = "1.1.0"
	if file := b.decide("", 1, 1).Edits[0].File; file != "b/main.tf" {
		t.Errorf("edited %s", file)
	}
}

func TestWriteLeavesAllFilesIfOneWasSaved(t *testing.T) {
	b := newBed(t, map[string]string{"a/main.tf": calls("net"), "b/main.tf": calls("net")})
	b.upgrade("net")
	result, last := b.decide("", 2, 1), filepath.Join(b.dir, "b/main.tf")
	b.must(fsutil.Save(last, "# saved\n"))
	if written, err := result.Write(nil); len(written) > 0 || !errors.Is(err, ErrSaved) || fsutil.Load(last) != "# saved\n" {
		t.Errorf("wrote %d files, with the error %v", len(written), err)
	}
	b.must(fsutil.Save(last, calls("net")))
	b.expectUnwritten()
	_, err := result.Write(nil)
	if want := strings.Replace(calls("net"), "1.0.0", "1.1.0", 1); err != nil || fsutil.Load(last) != want {
		t.Errorf("got %q, %v", fsutil.Load(last), err)
	}
}
