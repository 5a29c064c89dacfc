package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tests/workspace"
)

// backend makes sync declare a root module.
const backend = `terraform {
  backend "local" {}
}
`

func (d *demo) withBazel(ctx context.Context, bazel string) error {
	ws, err := d.newWorkspace(bazel)
	if err != nil {
		return err
	}
	defer func() { _ = ws.Shutdown(context.WithoutCancel(ctx)) }()
	step := func(title, command string) error {
		return d.step(title, "bazel "+command, func() (string, error) {
			args := strings.Fields(command)
			result, err := ws.Run(ctx, args[0], args[1:]...)
			if err == nil && result.ExitCode != 0 {
				err = errors.New(result.Stderr)
			}
			return result.Stdout, err
		})
	}
	for _, s := range [][2]string{
		{"Generate the BUILD files, and select, verify and lock the provider", "run @rules_tf_mirror//tf:sync"},
		{"Test the module", "test //..."},
		{"Plan", "run //live:tf -- plan -no-color"},
		{"Apply the saved plan", "run //live:tf -- apply -no-color"},
	} {
		if err := step(s[0], s[1]); err != nil {
			return err
		}
	}
	d.stopRegistry()
	err = step("Plan again with the registry offline", "run //live:tf -- plan -no-color")
	if err != nil {
		return err
	}
	return step("For CI: the generated files are up to date", "run --lockfile_mode=error @rules_tf_mirror//tf:sync -- --check")
}

// newWorkspace writes the example. Its .bazelrc has what Bazel needs to go on after this program has ended.
func (d *demo) newWorkspace(bazel string) (*workspace.Workspace, error) {
	root, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	ws := &workspace.Workspace{
		Bazel: bazel, Dir: filepath.Join(d.dir, example), Env: os.Environ(),
		OutputBase: filepath.Join(d.dir, "output_base"), RepositoryCache: filepath.Join(d.dir, "repository_cache"),
	}
	if d.verbose {
		ws.Log = os.Stderr
	}
	if err := ws.Connect(d.reg); err != nil {
		return nil, err
	}
	// Go gets the modules of the helper past the embedded registry.
	direct := workspace.PublicHosts()
	module := workspace.Module{Source: root, Attrs: []string{`mirror_json = "//:providers.json"`}, Register: true}
	if d.terraform == "" {
		direct += ",releases.hashicorp.com"
		module.Attrs = append(module.Attrs, `version = "1.11.4"`)
	} else {
		module.Deps = []string{fmt.Sprintf("tf.local(terraform = %q)", d.terraform)}
	}
	ws.Env = append(ws.Env, "NO_PROXY="+direct, "no_proxy="+direct,
		"SSL_CERT_FILE="+d.reg.CABundleFile(), "GIT_SSL_CAINFO="+d.reg.CABundleFile())
	rc := fmt.Sprintf("startup --output_base=%s\ncommon --repository_cache=%s\n", ws.OutputBase, ws.RepositoryCache)
	fmt.Printf("\nMODULE.bazel of the example:\n\n%s\nlive/main.tf:\n\n%s\n", module, configuration)
	return ws, errors.Join(
		ws.Write("MODULE.bazel", module.String()), ws.Write("live/backend.tf", backend),
		ws.Write("live/main.tf", configuration), ws.Write(".bazelrc", rc),
	)
}
