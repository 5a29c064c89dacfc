//go:build unix

package schemacache

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const pet = "-- main.tf --\nresource \"random_pet\" \"a\" {}\n"

func TestRecord(t *testing.T) {
	if !bytes.Equal(record(t, "random").schema, record(t, "random").schema) {
		t.Error("two recordings differ")
	}
	if _, err := Record(t.Context(), testtools.Providers(t), random, MinBinarySize); !errors.Is(err, ErrUnsuitable) {
		t.Errorf("small provider: %v", err)
	}
	dir := t.TempDir()
	must(t, fsutil.Write(filepath.Join(dir, random, "1.0.0/plan9_arm/terraform-provider-random"), nil, 0o755))
	if _, err := Record(t.Context(), dir, random, 0); !errors.Is(err, ErrUnsuitable) {
		t.Errorf("other platform: %v", err)
	}
	for _, binary := range []string{"placeholder", "#!/bin/sh\nexit 2\n", "#!/bin/sh\necho '1|7|unix|socket|grpc'\n"} {
		must(t, fsutil.Write(binaryPath(dir, random), []byte(binary), 0o755))
		if schema, err := Record(t.Context(), dir, random, 0); err == nil || schema != nil {
			t.Errorf("%q: %d bytes, error %v", binary, len(schema), err)
		}
	}
}

// The schema file is that of another provider, which shows where the served schema came from.
func TestServedSchema(t *testing.T) {
	p := record(t, "random")
	p.schema = record(t, "local").schema
	for variable, want := range map[string]string{"TEST_TARGET=//a": "local_file", "RANDOM_BETA=1": "random_pet"} {
		o := newModule(t, terraformHost, pet+"# local_file\n", p)
		o.Environ = append(o.Environ, variable)
		s := Start(t.Context(), o)
		cmd := exec.CommandContext(t.Context(), testtools.Terraform(t), "providers", "schema", "-json")
		cmd.Dir, cmd.Env, cmd.Stderr = o.Dir, s.Environ(), t.Output()
		out, err := cmd.Output()
		s.Close()
		var served struct {
			Providers map[string]struct {
				Resources map[string]struct {
					Block struct{ Attributes map[string]any }
				} `json:"resource_schemas"`
			} `json:"provider_schemas"`
		}
		must(t, errors.Join(err, json.Unmarshal(out, &served)))
		var complete []string
		resources := served.Providers[random].Resources
		for name, resource := range resources {
			if len(resource.Block.Attributes) > 0 {
				complete = append(complete, name)
			}
		}
		if !slices.Equal(complete, []string{want}) || len(resources) < 2 {
			t.Errorf("with %s, %v of %d types have a schema, want %s", variable, complete, len(resources), want)
		}
	}
}

func TestPlainPath(t *testing.T) {
	p := record(t, "random")
	for name, change := range map[string]func(o *Options){
		"plan":              func(o *Options) { o.Args = []string{"plan"} },
		"unknown flag":      func(o *Options) { o.Args = append(o.Args, "-test-directory=../other") },
		"implicit flags":    func(o *Options) { o.Environ = append(o.Environ, "TF_CLI_ARGS_validate=-query") },
		"logging":           func(o *Options) { o.Environ = append(o.Environ, "TF_LOG=debug") },
		"CLI configuration": func(o *Options) { o.Environ = append(o.Environ, "TF_CLI_CONFIG_FILE=dev.tfrc") },
		"no schemas":        func(o *Options) { must(t, os.RemoveAll(o.Schemas)) },
		"truncated schema":  func(o *Options) { must(t, os.Truncate(filepath.Join(o.Schemas, random), 100)) },
		"broken binary":     func(o *Options) { must(t, fsutil.Write(binaryPath(o.PluginDir, random), nil, 0o755)) },
		"nested commands": func(o *Options) {
			*o = newModule(t, terraformHost, pet+"provisioner \"local-exec\" {}\n-- a.tftest.hcl --\nmock_provider \"random\" {}", p)
			o.Args = []string{"test"}
		},
	} {
		o := newModule(t, terraformHost, pet, p)
		change(&o)
		s := Start(t.Context(), o)
		if !slices.Equal(s.Environ(), o.Environ) {
			t.Errorf("%s: the environment is %q", name, s.Environ())
		}
		s.Close()
	}
}

func TestMocks(t *testing.T) {
	const mock, alias = "-- tests/a.tftest.hcl --\nmock_provider \"aws\" {}\n", "provider \"aws\" { alias = \"b\" }\n"
	for files, want := range map[string]bool{
		mock: true,
		"-- a.tftest.json --\n" + `{"mock_provider": {"aws": {}}}`:    true,
		"-- a.tftest.hcl --\n\ufeffmock_provider \"aws\" {\r\n}\r\n":  true,
		mock + "mock_" + alias + "-- main.tf --\n" + alias:            true,
		mock + "-- .terraform/modules/m/example/main.tf --\n" + alias: true,

		pet:                                    false,
		mock + alias:                           false,
		mock + "{":                             false,
		mock + "-- b.tftest.hcl --\n":          false,
		mock + "-- main.tf --\n" + alias:       false,
		mock + "-- child/main.tf --\n" + alias: false,
		mock + `mock_provider "aws" { alias = var.a }`: false,
	} {
		o := newModule(t, terraformHost, files)
		c, err := readConfiguration(o.Sources)
		must(t, err)
		if got := c.mocks(o.Dir, "aws"); got != want {
			t.Errorf("mocks = %t for\n%s", got, files)
		}
	}
}
