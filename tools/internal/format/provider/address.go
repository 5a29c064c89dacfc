// Package provider has the vocabulary of providers as terraform and tofu understand it: source addresses, versions,
// constraints, platforms and package hashes.
//
// The tools' own libraries judge what is valid. This package adds what an installer must refuse besides, and errors
// that say what to write. Nothing here asks the network. Errors are plain; whoever reads an entry or an answer gives
// them a kind.
package provider

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	tfaddr "github.com/hashicorp/terraform-registry-address"
	otaddr "github.com/opentofu/registry-address/v2"
	"github.com/opentofu/svchost"
)

// Tool is the program that will use the providers. It decides the default host and some rules of addresses.
type Tool string

// The tools.
const (
	Terraform Tool = "terraform" // HashiCorp's terraform
	OpenTofu  Tool = "tofu"      // OpenTofu
)

// ParseTool returns the tool of that name.
func ParseTool(name string) (Tool, error) {
	switch tool := Tool(name); tool {
	case Terraform, OpenTofu:
		return tool, nil
	}
	return "", fmt.Errorf(`tool %q is not known; write "terraform" or "tofu"`, name)
}

// Other returns OpenTofu for Terraform, and the reverse.
func (t Tool) Other() Tool {
	if t == OpenTofu {
		return Terraform
	}
	return OpenTofu
}

// DefaultHost returns the registry that an address without a host means.
func (t Tool) DefaultHost() string {
	if t == OpenTofu {
		return "registry.opentofu.org"
	}
	return "registry.terraform.io"
}

// defaultNamespace is the namespace of an address of one part.
const defaultNamespace = "hashicorp"

// Address is the normalised source address of a provider. Addresses made by ParseAddress are equal exactly if they
// name the same provider, so the type can be a map key. The zero value names none.
type Address struct {
	Host      string // for comparing and for URLs: lower case, punycode, ":port" unless it is 443
	Namespace string // normalised Unicode
	Type      string // normalised Unicode
}

// String returns host/namespace/type with the host in Unicode. Fact keys, JSON, dependency locks and directories have
// this form.
func (a Address) String() string {
	if a == (Address{}) {
		return ""
	}
	return a.DisplayHost() + "/" + a.Namespace + "/" + a.Type
}

// DisplayHost returns the host with its port in Unicode, for people and for paths.
func (a Address) DisplayHost() string { return svchost.ForDisplay(a.Host) }

// Short returns the address as people write it: without the tool's default host.
func (a Address) Short(tool Tool) string {
	if a.Host == tool.DefaultHost() {
		return a.Namespace + "/" + a.Type
	}
	return a.String()
}

// Compare orders addresses as dependency locks do.
func (a Address) Compare(b Address) int {
	return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Type, b.Type))
}

// ParseAddress reads [host/][namespace/]type by the rules of the tool. An address that names nothing that can be
// installed is an error.
func ParseAddress(source string, tool Tool) (Address, error) {
	a, err := readAddress(source, tool)
	if err == nil {
		_, err = ParseHost(a.DisplayHost())
	}
	if err == nil {
		// The libraries look for forbidden characters before they normalise, and normalising can produce them: U+3002
		// becomes a dot. Fact keys and dependency locks are read again, so such a name is refused.
		if again, _ := readAddress(a.String(), tool); again != a {
			err = fmt.Errorf("it normalizes to %q, which is not allowed", a)
		}
	}
	inTool := a.Host == "terraform.io" || tool == OpenTofu && a.Host == "opentofu.org"
	switch {
	case err != nil:
	case a.Namespace == otaddr.LegacyProviderNamespace:
		err = fmt.Errorf(`the legacy namespace "-" cannot be installed; write the publisher's, for example %q`,
			defaultNamespace+"/"+a.Type)
	case a.Namespace == otaddr.BuiltInProviderNamespace && inTool:
		err = fmt.Errorf("it is built into %s: there is no package to install; remove the entry", tool)
	}
	if err != nil {
		return Address{}, fmt.Errorf("source %q: %w", source, err)
	}
	return a, nil
}

// readAddress has the tool's own library read an address.
func readAddress(source string, tool Tool) (a Address, err error) {
	if !utf8.ValidString(source) {
		return Address{}, errors.New("it is not UTF-8") // the libraries can panic
	}
	if tool == OpenTofu {
		p, parseErr := otaddr.ParseProviderSource(source)
		a, err = Address{p.Hostname.String(), p.Namespace, p.Type}, parseErr
	} else {
		p, parseErr := tfaddr.ParseProviderSource(source)
		a, err = Address{p.Hostname.String(), p.Namespace, p.Type}, parseErr
	}
	if err != nil {
		return Address{}, err
	}
	if a.Namespace == otaddr.UnknownProviderNamespace {
		a.Namespace = defaultNamespace
	}
	return a, nil
}

// ParseHost returns the form of a host name, with an optional port, that Address.Host has. A host with a final
// dot is refused: it would name the same server and escape rules that are written for the name without it.
func ParseHost(given string) (string, error) {
	host, err := svchost.ForComparison(given)
	if err != nil {
		return "", err
	}
	name, _, _ := strings.Cut(string(host), ":")
	if before, ok := strings.CutSuffix(name, "."); ok {
		return "", fmt.Errorf("it ends with a dot; write %q", before)
	}
	if again, err := svchost.ForComparison(svchost.ForDisplay(string(host))); err != nil || again != host {
		return "", fmt.Errorf("it normalizes to %q, which is not a valid hostname", host)
	}
	return string(host), nil
}

// ValidAddresses parses sources, and skips the invalid ones.
func ValidAddresses(sources []string, tool Tool) (all []Address) {
	for _, source := range sources {
		if a, err := ParseAddress(source, tool); err == nil {
			all = append(all, a)
		}
	}
	return all
}

// ImpliedAddress returns the address that a local name without a source means, or the prefix of a resource type.
// builtIn is true for the provider inside the tool, which has no package.
func ImpliedAddress(name string, tool Tool) (a Address, builtIn bool, err error) {
	switch {
	case name == "terraform":
		return Address{}, true, nil
	case strings.Contains(name, "/"):
		return Address{}, false, fmt.Errorf("invalid local name %q: it contains a slash; use it as the source", name)
	}
	a, err = ParseAddress(name, tool)
	return a, false, err
}
