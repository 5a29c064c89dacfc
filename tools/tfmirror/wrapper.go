package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"

	"rules_tf_mirror/tools/internal/serve/withmirror"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/process"
)

// wrap runs the helper as the terraform, tofu or terragrunt that with_mirror has put on PATH. All arguments are the tool's.
func (env *environment) wrap(ctx context.Context, parameters json.RawMessage) error {
	var settings wrapper.Settings
	if err := json.Unmarshal(parameters, &settings); err != nil {
		return fail(codeNotRun, fmt.Errorf("invalid settings beside %s: %w.\nRun with_mirror again", env.args[0], err))
	}
	if withmirror.IsTerragrunt(env.args[0]) {
		return env.becomeTerragrunt(ctx, settings, env.args, os.Environ())
	}
	terminal := process.Terminal{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Foreground: env.foreground, StandsForCommand: true}
	code, err := wrapper.Run(ctx, settings, env.args[1:], os.Environ(), terminal)
	if err != nil {
		return fail(codeNotRun, err)
	}
	return fail(code, nil)
}
