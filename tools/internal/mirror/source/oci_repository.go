package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"
	ociregistry "oras.land/oras-go/v2/registry"
	"oras.land/oras-go/v2/registry/remote/auth"
	"oras.land/oras-go/v2/registry/remote/credentials"

	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/provider"
)

// ociRepository returns the repository of a provider, whose host stands in it as people write it. The template must use
// each part of the provider's address, unless the include patterns name exactly one: else two providers would share a
// repository.
func ociRepository(m cliconfig.Method, a provider.Address) (ociregistry.Reference, error) {
	template, diags := hclsyntax.ParseTemplate([]byte(m.RepositoryTemplate), "repository_template", hcl.InitialPos)
	if diags.HasErrors() {
		return ociregistry.Reference{}, fmt.Errorf("invalid template: %s", diags[0].Detail)
	}
	included := map[string]map[string]bool{"hostname": {}, "namespace": {}, "type": {}}
	for _, p := range m.Include {
		included["hostname"][p.Host], included["namespace"][p.Namespace], included["type"][p.Type] = true, true, true
	}
	for _, traversal := range template.Variables() {
		delete(included, traversal.RootName())
	}
	for _, name := range []string{"hostname", "namespace", "type"} {
		if values, unused := included[name]; unused && (len(values) != 1 || values["*"]) {
			return ociregistry.Reference{}, fmt.Errorf("it does not use ${%s}, so different providers would share a "+
				`repository; add it, or name exactly one in "include"`, name)
		}
	}
	value, diags := template.Value(&hcl.EvalContext{Variables: map[string]cty.Value{
		"hostname":  cty.StringVal(a.DisplayHost()),
		"namespace": cty.StringVal(a.Namespace),
		"type":      cty.StringVal(a.Type),
	}})
	if diags.HasErrors() {
		return ociregistry.Reference{}, errors.New(diags[0].Detail)
	}
	text, err := convert.Convert(value, cty.String)
	if err != nil || text.IsNull() || !text.IsKnown() {
		return ociregistry.Reference{}, errors.New("it does not evaluate to a string")
	}
	reference, err := ociregistry.ParseReference(text.AsString())
	if err != nil || reference.Reference != "" {
		return ociregistry.Reference{}, fmt.Errorf("it evaluates to %q for %s, which is not a repository address; "+
			"expected HOST/NAME without a tag", text.AsString(), a)
	}
	return reference, nil
}

// containerCredential looks a host up in the files of container tools, at the first request that is refused without.
func containerCredential(getenv func(string) string) auth.CredentialFunc {
	return func(ctx context.Context, host string) (auth.Credential, error) {
		for _, path := range credentialFiles(getenv) {
			if _, err := os.Stat(path); err != nil {
				continue
			}
			store, err := credentials.NewStore(path, credentials.StoreOptions{})
			if err != nil { // the cause may quote the file
				return auth.EmptyCredential, fmt.Errorf("the credentials file %s cannot be read; correct it", path)
			}
			found, err := credentials.Credential(store)(ctx, host)
			if err != nil {
				return auth.EmptyCredential, fmt.Errorf("the credentials of host %s in %s cannot be read", host, path)
			}
			if found != auth.EmptyCredential {
				return found, nil
			}
		}
		return auth.EmptyCredential, nil
	}
}

// credentialFiles returns where container tools store credentials, in order.
func credentialFiles(getenv func(string) string) []string {
	home := cmp.Or(getenv("HOME"), getenv("USERPROFILE"))
	files := []string{
		filepath.Join(cmp.Or(getenv("XDG_CONFIG_HOME"), home+"/.config"), "containers", "auth.json"),
		filepath.Join(cmp.Or(getenv("DOCKER_CONFIG"), home+"/.docker"), "config.json"),
	}
	if runtime := getenv("XDG_RUNTIME_DIR"); runtime != "" {
		files = append([]string{filepath.Join(runtime, "containers", "auth.json")}, files...)
	}
	return files
}
