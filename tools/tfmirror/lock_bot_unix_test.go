//go:build unix

package main

import (
	"fmt"
	"os"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// A bot's pull request upgrades dev within its constraint, and edits only the lock file, as docs/integrations/bots.md describes.
func TestBotEditsOnlyLockFile(t *testing.T) {
	terraform := testtools.Terraform(t)
	t.Parallel()
	h := &timeline{T: t, path: os.Getenv("PATH")}
	w := team{T: t, reg: registry.Start(t), tool: provider.Terraform, platform: hostPlatform}
	c := h.newWorkingCopy(w, &releases{
		toolScript: fmt.Sprintf("#!/bin/sh\nexec %q \"$@\"\n", terraform),
		providers:  map[string]*registry.Version{}, contents: map[string]string{},
	})
	h.colleague = c
	c.initialize()
	c.write(".gitignore", ".terraform\n")
	old := h.releaseProviders()
	for _, dir := range []string{"dev", "prod"} {
		c.write(dir+"/main.tf", revealing(dir, "demo", "~> 1.0")+localBackend)
		c.passes(dir, terraform, "providers", "lock")
	}
	c.commit()
	c.lock(0)
	c.commit()
	c.git("tag", "base")

	proposed := h.releaseProviders()
	c.remove("dev/" + stage.LockFile)
	c.passes("dev", terraform, "providers", "lock")
	c.commit()
	h.releaseProviders() // while the pull request is open
	c.lock(1, "--check", "--base=refs/tags/base")

	c.lock(0)
	c.expectSame("the files that locking changes", bazelLock+"\ndev/locked.tfversions\nproviders.json", c.git("diff", "--name-only"))
	c.commit()
	c.passesGate()
	for dir, version := range map[string]string{"dev": proposed, "prod": old} {
		o := c.passes(dir, c.withMirror("--locked", "sh", "-ec", "terraform init; terraform plan")...)
		c.expectSame("the providers of "+dir, []string{"demo@" + version}, o.providers)
	}
}
