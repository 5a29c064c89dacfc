package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"rules_tf_mirror/tests/harness/workspace"
)

const activate = "source .rules_tf_mirror/activate"

// runCommands runs commands on the workspace's server.
func (s *story) runCommands(ctx context.Context, ws *workspace.Workspace, commands []command) error {
	for _, c := range commands {
		err := s.step(c.title, c.line, func() (string, error) {
			if words := strings.Fields(c.line); words[0] == "bazel" {
				return runBazel(ctx, ws, words[1], words[2:])
			}
			return runShortCommand(ctx, ws, c.line)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func runBazel(ctx context.Context, ws *workspace.Workspace, command string, args []string) (string, error) {
	result, err := ws.Run(ctx, command, args...)
	if err == nil && result.ExitCode != 0 {
		err = errors.New(result.Stderr)
	}
	return notices(result.Stderr) + result.Stdout, err
}

func runShortCommand(ctx context.Context, ws *workspace.Workspace, line string) (string, error) {
	client, err := writeClient(ws)
	if err != nil {
		return "", err
	}
	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(ctx, "bash", "-c", activate+" && exec "+line)
	cmd.Dir = ws.Dir
	// Each clone has its own cache directory, as on another machine.
	cmd.Env = append(slices.Clone(ws.Env), "BAZEL="+client, "TFMIRROR_REPOSITORY_CACHE="+ws.RepositoryCache,
		"XDG_CACHE_HOME="+ws.OutputBase+".cache")
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if ws.Log != nil {
		cmd.Stderr = io.MultiWriter(&stderr, ws.Log)
	}
	cmd.WaitDelay = 10 * time.Second // After Ctrl-C, Bazel's client may still hold the pipes.
	if err := cmd.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%w\n%s", err, &stderr)
	}
	return notices(stderr.String()) + stdout.String(), nil
}

// writeClient returns a script through which a short command reaches the example's server and repository cache, and not the user's.
func writeClient(ws *workspace.Workspace) (string, error) {
	client, rc := ws.OutputBase+".sh", ws.OutputBase+".bazelrc"
	options := fmt.Sprintf("common --repository_cache='%s' %s\n", ws.RepositoryCache, strings.Join(ws.Flags, " "))
	const script = "#!/bin/sh\nunset XDG_CACHE_HOME\nexec '%s' --bazelrc='%s' --output_base='%s' %s \"$@\"\n"
	return client, errors.Join(
		os.WriteFile(rc, []byte(options), 0o644),
		os.WriteFile(client, fmt.Appendf(nil, script, ws.Bazel, rc, ws.OutputBase, ws.LauncherOptions()), 0o755),
	)
}
