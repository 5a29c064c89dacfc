package modinstall_test

import (
	"errors"
	"os"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

func TestVersionOfACall(t *testing.T) {
	block := func(version string, calls ...string) tfversions.Block {
		return recordstest.Module(fullNet, version, calls...)
	}
	removed := block("1.0.0")
	removed.State = tfversions.Removed
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0", "1.1.0", "1.2.0")
	b.lock(net+" 1.0.0", net+" 1.1.0", net+" 1.2.0")
	b.mirror.ModuleEntries = []stage.ModuleEntry{{Source: fullNet, Constraint: "1.0.0"}}
	b.write("main.tf", call("m", net, "~> 1.0"))
	for name, c := range map[string]struct {
		blocks   tfversions.Blocks
		want     string
		warnings int
		err      error
	}{
		"one block":    {blocks: tfversions.Blocks{block("1.0.0")}, want: "1.0.0"},
		"named":        {blocks: tfversions.Blocks{block("1.0.0", "module.m"), block("1.2.0", "module.n")}, want: "1.0.0"},
		"unnamed":      {blocks: tfversions.Blocks{block("1.0.0", "module.a"), block("1.2.0", "module.n")}, err: modinstall.ErrSeveralBlocks},
		"restored":     {blocks: tfversions.Blocks{block("1.0.5")}, err: records.ErrLacking},
		"returning":    {blocks: tfversions.Blocks{removed}, want: "1.0.0", warnings: 1},
		"another call": {blocks: tfversions.Blocks{recordstest.Module(fullNet+"x", "1.0.0")}, want: "1.1.0", warnings: 1},
	} {
		b.must(os.RemoveAll(b.path(".terraform")))
		recordstest.Write(t, b.path("."), c.blocks...)
		locked := b.in(".")
		locked.Records.NextLock = func(string) (records.Forecast, error) {
			return records.Forecast{IsCovered: true, Record: &tfversions.Record{Blocks: tfversions.Blocks{block("1.1.0")}}}, nil
		}
		result, err := locked.Install(b.Context(), modinstall.Command{Line: tfcli.CommandLine{Command: "init"}})
		if !errors.Is(err, c.err) || len(result.Warnings) != c.warnings {
			t.Errorf("%s: got %q and %v, want %d warnings and %v", name, result.Warnings, err, c.warnings, c.err)
		} else if err == nil {
			b.wantFile("m/main.tf", "# "+c.want)
		}
	}
}

func TestReturnFromAnUnlockedTrial(t *testing.T) {
	for _, isMerged := range []bool{true, false} {
		b := newBed(t, provider.Terraform)
		repo := b.Host("git.acme.dev").Repository("infra/base")
		locked := repo.Commit(registry.Files{"main.tf": "# locked"})
		source := "git::" + repo.URL() + "?ref="
		b.lock(source + "main")
		trial := repo.Commit(registry.Files{"main.tf": "# tried"})
		repo.Branch("feature", trial).Branch("main", locked)
		b.write("main.tf", call("m", source+"feature", ""))
		b.bare("init")
		if isMerged {
			repo.Branch("main", trial)
		}

		b.write("main.tf", call("m", source+"main", ""))
		check := func() error { return b.in(".").CheckTrials(t.Context(), "", b.refresh().Calls) }
		for range 2 { // the first command replaces the clone
			if err := check(); errors.Is(err, records.ErrBehindTrial) != isMerged {
				t.Errorf("with isMerged = %t: %v", isMerged, err)
			}
		}
		b.lock(source + "main")
		b.must(check())
	}
}
