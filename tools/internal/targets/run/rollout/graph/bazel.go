package graph

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/bazel"
)

// Bazel queries and builds the roots of a workspace.
type Bazel struct {
	bazel.Runner

	DeletedPackages []string // queries do not see them
}

// FindBazel returns the Bazel that has built an executable.
func FindBazel(executable, workspace string) (*Bazel, error) {
	runner, err := bazel.Find(executable, workspace)
	if err != nil {
		return nil, err
	}
	return &Bazel{Runner: *runner}, nil
}

const queriedAttributes = "abandoned_states,after,args,backend,backend_config,backend_files,before_apply,data,env,module,providers," +
	"remote_modules,srcs,tags,tfvars,tfvars_contents,tfvars_deps,tfvars_from,tfvars_from_outputs,var_files,workspace"

// query returns the rules that an expression matches. A broken package is an error, since it may have roots.
func (b *Bazel) query(ctx context.Context, expression string) (rules []*Rule, err error) {
	flags := []string{
		"--output=streamed_jsonproto", "--order_output=no", "--implicit_deps", "--tool_deps", "--noconsistent_labels",
		"--noproto:default_values", "--noproto:locations", "--proto:output_rule_attrs=" + queriedAttributes,
	}
	for some := range slices.Chunk(b.DeletedPackages, 200) { // the length of one argument is limited
		flags = append(flags, "--deleted_packages="+strings.Join(some, ","))
	}
	stdout, err := b.Query(ctx, expression, flags)
	if err != nil {
		return nil, err
	}
	for decoder := json.NewDecoder(stdout); decoder.More(); {
		var target struct{ Rule *Rule }
		if err := decoder.Decode(&target); err != nil {
			return nil, fmt.Errorf("invalid output of bazel query: %w", err)
		}
		if target.Rule != nil {
			rules = append(rules, target.Rule)
		}
	}
	return rules, nil
}

// Build builds roots in one invocation, and returns the launchers of those that succeeded, by label.
func (b *Bazel) Build(ctx context.Context, labels []string) (map[string]string, error) {
	if len(labels) == 0 {
		return nil, nil
	}
	built, err := b.Runner.Build(ctx, labels)
	launchers := map[string]string{}
	for _, label := range built.Labels {
		if file := built.Files[Path(label)]; file != "" {
			launchers[label] = filepath.Join(built.ExecRoot, file)
		}
	}
	return launchers, err
}
