package fastplan

import (
	"cmp"
	"os/user"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// accessTo returns the type of a backend, which is local by default, and the names of its settings that are not null.
func accessTo(b tfcli.Backend) config.StateAccess {
	access := config.StateAccess{Type: cmp.Or(b.Type, tfcli.Local)}
	for name, value := range b.Config {
		if value != nil {
			access.Settings = append(access.Settings, name)
		}
	}
	return access
}

// mayStartProgram reports whether a backend, key provider or encryption method may start a program of the user's choice. Such a program may
// run Terraform in another directory, which would attach to this root module's providers.
//
// It returns true for every type that it does not know. For Google's types, the answer depends on whether executables are allowed, and for
// those of AWS on whether a credential_process may be configured. Any shared_* setting, or unknown settings, may configure one. For the
// other known types, such as local, http and azurerm, it returns false.
func mayStartProgram(access config.StateAccess, environ process.Env, dir string) bool {
	switch access.Type {
	case tfcli.Local, "consul", "http", "pg", "openbao", "pbkdf2", "aes_gcm", "unencrypted":
		return false
	case "azurerm": // it starts only `az version` and `az account`, and no setting names another command
		return false
	case "gcs", "gcp_kms":
		return environ.Get("GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES") == "1"
	case "s3", "aws_kms":
		isFileSetting := func(name string) bool { return strings.HasPrefix(name, "shared_") }
		namesFiles := access.HasUnknownSettings || slices.ContainsFunc(access.Settings, isFileSetting)
		return namesFiles || hasCredentialProcess(environ, dir)
	}
	return true
}

// hasCredentialProcess reports whether AWS's config or credentials file mentions credential_process anywhere. It does not look at the
// selected profile alone, since one profile can take its credentials from another. It finds the files through environ, or else in ~/.aws,
// and resolves a relative path from dir. An unreadable file mentions nothing.
func hasCredentialProcess(environ process.Env, dir string) bool {
	home := environ.Get("HOME")
	if home == "" {
		if current, err := user.Current(); err == nil {
			home = current.HomeDir
		}
	}
	for variable, name := range map[string]string{"AWS_CONFIG_FILE": "config", "AWS_SHARED_CREDENTIALS_FILE": "credentials"} {
		file := cmp.Or(environ.Get(variable), "~/.aws/"+name)
		if below, isInHome := strings.CutPrefix(file, "~/"); isInHome {
			file = filepath.Join(home, below)
		}
		if strings.Contains(strings.ToLower(fsutil.Load(fsutil.Absolute(dir, file))), "credential_process") {
			return true
		}
	}
	return false
}
