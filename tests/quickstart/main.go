// Command quickstart shows the way from tools/install to an applied plan, and then a CI job that needs only the repository
// cache. An embedded registry serves a small provider, and is gone for that job.
//
// Where no Bazel can be had, it does the same with the helper and terraform alone.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"rules_tf_mirror/tests/registry"
	"rules_tf_mirror/tests/testtools"
	"rules_tf_mirror/tests/workspace"
)

const (
	registryHost = "registry.terraform.io"
	example      = "example" // the folder of the workspace
)

// configuration is the example: live/main.tf.
const configuration = `terraform {
  required_providers {
    demo = {
      source  = "acme/demo"
      version = "~> 1.0"
    }
  }
}

resource "demo_pet" "pet" {
  prefix = "my"
}

output "pet" {
  value = demo_pet.pet.id
}
`

func main() {
	log.SetFlags(0)
	log.SetPrefix("quickstart: ")
	verbose := flag.Bool("v", false, "show what Bazel prints")
	keep := flag.Bool("keep", false, "keep the example workspace")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	fmt.Println("Looking for Bazel and terraform…")
	bazel, err := testtools.Bazel(ctx)
	if err != nil {
		fmt.Printf("%v.\nRunning the helper without Bazel, which would run these steps as part of the build.\n", err)
	}
	if err := run(ctx, bazel, *verbose, *keep); err != nil {
		log.Fatal(err)
	}
}

// run shows the example; bazel is empty if there is none.
func run(ctx context.Context, bazel string, verbose, keep bool) (err error) {
	dir, err := os.MkdirTemp("", "rules_tf_mirror-quickstart-")
	if err != nil {
		return err
	}
	defer func() {
		if keep {
			fmt.Printf("\nWorkspace kept at %s\n", filepath.Join(dir, example))
		} else {
			err = errors.Join(err, workspace.RemoveAll(dir))
		}
	}()
	fmt.Println("Compiling a small provider for the example; the first run takes a few minutes…")
	reg, err := registry.New(registry.Options{Dir: dir})
	if err != nil {
		return err
	}
	defer reg.Close()
	platforms := registry.Platforms("darwin_amd64", "darwin_arm64", "linux_amd64", "linux_arm64", "windows_amd64")
	if err := workspace.ServeDemo(reg.Host(registryHost), platforms); err != nil {
		return err
	}
	d := &demo{dir: dir, reg: reg, verbose: verbose, terraform: findTerraform()}
	fmt.Println("A local test registry stands in for " + registryHost + ".")
	if bazel == "" {
		return d.withoutBazel(ctx)
	}
	return d.withBazel(ctx, bazel)
}

// findTerraform returns the path of terraform, or "". It follows links, because one in /tmp dangles in Bazel's sandbox.
func findTerraform() string {
	path, err := exec.LookPath(cmp.Or(os.Getenv("TERRAFORM"), "terraform"))
	if err != nil {
		return ""
	}
	// The link of a version manager leads to a program that has to see the link's name.
	if target, err := filepath.EvalSymlinks(path); err == nil && strings.HasPrefix(filepath.Base(target), "terraform") {
		return target
	}
	return path
}

// demo is where one run works.
type demo struct {
	dir       string
	reg       *registry.Registry
	verbose   bool
	terraform string // empty if there is none on this machine
}

// stopRegistry makes the registry, and the host with its packages, dead.
func (d *demo) stopRegistry() {
	d.reg.Host(registryHost).SetDown(true)
	d.reg.Host("releases." + registryHost).SetDown(true)
}

// step runs a command and prints what it did.
func (d *demo) step(title, command string, run func() (output string, err error)) error {
	fmt.Printf("\n── %s\n   $ %s\n", title, command)
	d.reg.Reset()
	start := time.Now()
	output, err := run()
	if err != nil {
		return fmt.Errorf("%s: %w\n%s", command, err, output)
	}
	for line := range strings.Lines(output) {
		if strings.TrimSpace(line) != "" {
			fmt.Print("   ", line)
		}
	}
	requests := d.reg.Count(registry.Filter{NotEndpoint: registry.EndpointConnect})
	fmt.Printf("   (%d requests, %.1f seconds)\n", requests, time.Since(start).Seconds())
	return nil
}
