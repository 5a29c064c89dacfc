package session

import (
	"context"
	"os/exec"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/fastplan"
)

// planned is a session as fast plans see it.
type planned struct{ *Session }

func (p planned) Describe() fastplan.Description {
	t := p.Runner.Target
	return fastplan.Description{
		Terminal: t.Terminal, Enabled: t.FastPlans, Mode: fastplan.ModeOf(t.Environ), Tool: t.Tool,
		Dir: p.Runner.Dir, Environ: p.Runner.Environ, Config: p.Config,
		Backend: p.Backend.Current(), LocalState: p.Backend.LocalState(), Overridden: p.Providers.Overridden,
		Scratch: t.Scratch, Shared: t.Shared, SizeNote: t.Store.Path("state-size.json"),
		HoldsResult: t.Shared != "", // the summary of //tf:roots quotes the log
	}
}

func (p planned) Command(ctx context.Context, line tfcli.CommandLine) *exec.Cmd {
	return p.Runner.Command(ctx, line)
}

func (p planned) State(ctx context.Context) (tfcli.State, error) { return p.Backend.State(ctx) }

func (p planned) Sizes() map[provider.Address]int64 { return p.Providers.Sizes() }

func (p planned) Verified(ctx context.Context, sources []string) (map[string]string, error) {
	return p.Providers.Verified(ctx, sources)
}
