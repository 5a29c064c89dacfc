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

// command is a step of the example: a title, and the arguments of Bazel.
type command struct{ title, args string }

var (
	firstCommands = []command{
		{"Generate the BUILD files, and select, verify and lock the provider", "run //:sync"},
		{"Test the module", "test //..."},
		{"Plan", "run //live:tf -- plan -no-color"},
		{"Apply the saved plan", "run //live:tf -- apply -no-color"},
	}
	jobCommands = []command{
		{"CI: verify the lockfile", "run --lockfile_mode=off //:providers_lock -- --check --base " + workspace.BaseRef},
		{"CI: test", "test --lockfile_mode=error //..."},
		{"CI: plan (the clone has no copy of the local state)", "run --lockfile_mode=error //live:tf -- plan -no-color"},
	}
)

func (d *demo) withBazel(ctx context.Context, bazel string) error {
	ws, err := d.newWorkspace(bazel)
	if err != nil {
		return err
	}
	if err := d.install(ctx, ws); err != nil {
		return err
	}
	if err := d.runBazel(ctx, ws, firstCommands); err != nil {
		return err
	}
	job, err := d.newJob(ctx, ws)
	if err != nil {
		return err
	}
	if err := d.runBazel(ctx, job, jobCommands); err != nil {
		return err
	}
	// With --keep, Bazel can go on after this program has ended.
	return ws.Append(".bazelrc", fmt.Sprintf("startup --output_base=%s\ncommon --repository_cache=%s\n", ws.OutputBase, ws.RepositoryCache))
}

// runBazel runs commands on one server, and stops it.
func (d *demo) runBazel(ctx context.Context, ws *workspace.Workspace, commands []command) error {
	defer func() { _ = ws.Shutdown(context.WithoutCancel(ctx)) }()
	for _, c := range commands {
		err := d.step(c.title, "bazel "+c.args, func() (string, error) {
			args := strings.Fields(c.args)
			result, err := ws.Run(ctx, args[0], args[1:]...)
			if err == nil && result.ExitCode != 0 {
				err = errors.New(result.Stderr)
			}
			return result.Stdout, err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// newWorkspace writes the example's Terraform files.
func (d *demo) newWorkspace(bazel string) (*workspace.Workspace, error) {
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
	if d.terraform == "" {
		direct += ",releases.hashicorp.com"
	}
	ws.Env = append(ws.Env, "NO_PROXY="+direct, "no_proxy="+direct,
		"SSL_CERT_FILE="+d.reg.CABundleFile(), "GIT_SSL_CAINFO="+d.reg.CABundleFile())
	fmt.Printf("\nlive/main.tf of the example:\n\n%s", configuration)
	if err := ws.Write("live/backend.tf", backend); err != nil {
		return nil, err
	}
	return ws, ws.Write("live/main.tf", configuration)
}

func (d *demo) install(ctx context.Context, ws *workspace.Workspace) error {
	checkout, err := os.Getwd()
	if err != nil {
		return err
	}
	err = d.step("Install the rules", "./tools/install "+ws.Dir, func() (string, error) { return ws.Install(ctx, checkout) })
	if err != nil {
		return err
	}
	// Bazelisk has already downloaded this version.
	version, err := os.ReadFile(".bazelversion")
	if err != nil {
		return err
	}
	if err := ws.Write(".bazelversion", string(version)); err != nil || d.terraform == "" {
		return err
	}
	return ws.Append("MODULE.bazel", fmt.Sprintf("\ntf.local(terraform = %q)\n", d.terraform))
}

// newJob commits the example, and prepares a CI job that can reach nothing.
func (d *demo) newJob(ctx context.Context, ws *workspace.Workspace) (*workspace.Workspace, error) {
	fmt.Println("\nThe files are committed now. A CI job follows, with a new clone, a new output base, and only content_addressable")
	fmt.Println("of the repository cache. It has no Go on PATH, and the registry is offline.")
	if err := ws.Commit(ctx); err != nil {
		return nil, err
	}
	job, err := ws.NewJob(ctx, filepath.Join(d.dir, "job"))
	if err != nil {
		return nil, err
	}
	path, err := workspace.PathWithoutGo(filepath.Join(d.dir, "job", "bin"))
	if err != nil {
		return nil, err
	}
	d.stopRegistry()
	// Without exceptions, every request goes to the embedded proxy, which counts it and knows no public host.
	job.Env = append(job.Env, "PATH="+path, "NO_PROXY=", "no_proxy=")
	return job, job.Restore(ws)
}
