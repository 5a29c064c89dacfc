package fastplan

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

func TestBackendsThatMayStartPrograms(t *testing.T) {
	home := t.TempDir()
	if err := fsutil.Write(filepath.Join(home, ".aws", "credentials"), []byte("[a]\ncredential_process = a\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		backend tfcli.Backend
		home    string
		want    bool
	}{
		{tfcli.Backend{}, home, false},
		{tfcli.Backend{Type: "s3", Config: tfcli.Settings{"key": "a", "shared_config_files": nil}}, t.TempDir(), false},
		{tfcli.Backend{Type: "s3", Config: tfcli.Settings{"shared_credentials_file": "a"}}, t.TempDir(), true},
		{tfcli.Backend{Type: "s3"}, home, true},
		{tfcli.Backend{Type: "azurerm"}, home, false},
		{tfcli.Backend{Type: "kubernetes"}, home, true},
	} {
		if got := mayStartProgram(accessTo(c.backend), process.Env{"HOME=" + c.home}, home); got != c.want {
			t.Errorf("%v: got %t", c.backend, got)
		}
	}
}

func TestEncryptionThatMayStartPrograms(t *testing.T) {
	for block, want := range map[string]bool{
		`key_provider "pbkdf2" "it" {}`:                                  false,
		`method "aes_gcm" "it" {}`:                                       false,
		`key_provider "aws_kms" "it" { region = "here" }`:                false,
		`key_provider "aws_kms" "it" { shared_config_files = ["here"] }`: true,
		`key_provider "azure_vault" "it" {}`:                             true,
		`method "external" "it" {}`:                                      true,
	} {
		dir := t.TempDir()
		if err := fsutil.Save(filepath.Join(dir, "main.tf"), "terraform {\nencryption {\n"+block+"\n}\n}\n"); err != nil {
			t.Fatal(err)
		}
		c, err := config.Read(dir, config.Options{Tool: provider.OpenTofu})
		if err != nil || len(c.Encryption) != 1 {
			t.Fatalf("%s: got %v, %v", block, c, err)
		}
		if got := mayStartProgram(c.Encryption[0], process.Env{"HOME=" + dir}, dir); got != want {
			t.Errorf("%s: got %t", block, got)
		}
	}
}

func TestDescriptorOfRegularFileIsStream(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "prod.tfvars"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	link := file.Name() + ".link"
	if err := os.Symlink(file.Name(), link); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{
		file.Name(): false, file.Name() + ".new": false, link: false, fmt.Sprint("/dev/fd/", file.Fd()): true,
	} {
		if got := IsStream(name); got != want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
