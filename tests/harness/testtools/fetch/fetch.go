// Package fetch downloads the terraform, tofu, Terragrunt and providers that tests and the quickstart run, verified by tfmirror, into the
// user's cache directory.
package fetch

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"rules_tf_mirror/tests/harness/testtools"
)

var terraformPin = pin{variable: "TERRAFORM", tool: "terraform", version: "1.15.5", substitute: testtools.OtherTerraform}

var pins = []pin{
	terraformPin,
	{variable: "TERRAFORM_OLDEST", tool: "terraform", version: "1.5.7"},
	{variable: "TOFU", tool: "tofu", version: "1.11.5"},
	{variable: "PROVIDERS", providers: []entry{
		{"hashicorp/archive", "2.8.0"},
		{"hashicorp/external", "2.4.0"},
		{"hashicorp/local", "2.9.0"},
		{"hashicorp/null", "3.3.0"},
		{"hashicorp/random", "3.9.0"},
		{"hashicorp/tls", "4.3.0"},
	}},
	{variable: "AWS_MIRROR", providers: []entry{{"hashicorp/aws", "6.46.0"}}, onlyIfNamed: true},
	{variable: "TERRAGRUNT", tool: "terragrunt", version: "1.0.6", onlyIfNamed: true, substitute: testtools.OtherTerragrunt},
}

// Variables writes a NAME=path line for each of the named variables, or of all, that is not set. What is unavailable is logged and
// left out, unless it is required. A failed verification is always an error.
func Variables(ctx context.Context, names []string, require bool, out io.Writer) error {
	wanted, err := selectPins(pins, names, os.Getenv)
	if err != nil || len(wanted) == 0 {
		return err
	}
	f, err := newFetcher(require)
	if err != nil {
		return err
	}
	return f.fetchAll(ctx, wanted, out)
}

// Terraform returns $TERRAFORM, or else the path that Variables gives it. If there is none, the error is ErrUnavailable.
func Terraform(ctx context.Context) (string, error) {
	if path := os.Getenv(terraformPin.variable); path != "" {
		return path, nil
	}
	f, err := newFetcher(false)
	if err != nil {
		return "", err
	}
	return f.locate(ctx, terraformPin)
}

func newFetcher(require bool) (fetcher, error) {
	cache, err := testtools.CacheDir()
	if err != nil {
		return fetcher{}, fmt.Errorf("no directory for the tools: %w", err)
	}
	return fetcher{cache: filepath.Join(cache, "tools"), client: newClient(), require: require}, nil
}
