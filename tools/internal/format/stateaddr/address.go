// Package stateaddr computes where a backend keeps the state of a workspace, so that two root modules, or a plan and a
// later run, can be compared.
package stateaddr

import (
	"cmp"
	"crypto/sha256"
	"fmt"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/process"
)

// Address identifies a state. It has no credential.
type Address struct {
	Backend   string `json:"backend"`            // the backend's type
	Server    string `json:"server,omitempty"`   // empty for the backend's default
	Location  string `json:"location,omitempty"` // of this workspace's state on the server; empty if the address is unknown
	Workspace string `json:"workspace"`
	// Tenant is a digest of what a proxy routes by, such as the part of a Postgres user name that names a project.
	Tenant string `json:"tenant,omitempty"`
	// Former is a digest of Server and Location as format generation 4 computed them. The addresses that it has stored lack it, and
	// so do those of the backends that are located as they were.
	Former string `json:"former,omitempty"`
}

// SharedAdvice ends the message about two roots with one state.
const SharedAdvice = "Give each its own workspace, backend_files or backend_config. TF_CLI_ARGS_init and TF_WORKSPACE reach every root"

// Context is what a backend's settings are relative to.
type Context struct {
	Workspace string      // empty for the default workspace
	Environ   process.Env // supplies the settings that the backend lacks
	Dir       string      // terraform's working directory, absolute
	Checkout  string      // a local state in it is named relative to it, which is the same on every machine
}

// Of returns the address of a state. It is unknown for a backend that is not understood, or lacks a setting.
func Of(b tfcli.Backend, c Context) Address {
	c.Workspace = cmp.Or(c.Workspace, tfcli.DefaultWorkspace)
	a := Address{Backend: b.Type, Workspace: c.Workspace}
	s := source{b.Config, c}
	if locate := locators[b.Type]; locate != nil {
		a.Server, a.Location = locate(s)
	}
	if !a.IsKnown() {
		a.Server = ""
		return a
	}
	if locate := formerLocators[b.Type]; locate != nil {
		a.Former = shortDigest(locate(s))
	}
	if b.Type == postgres {
		a.Tenant = postgresTenant(s)
	}
	return a
}

// IsKnown reports whether the address locates a state.
func (a Address) IsKnown() bool { return a.Location != "" }

// Same reports whether two addresses are known to name one state.
func (a Address) Same(b Address) bool {
	areKnown := a.IsKnown() && b.IsKnown()
	if !areKnown || a.service() != b.service() {
		return false
	}
	if a.Former == "" || b.Former == "" {
		return a.formerPlace() == b.formerPlace()
	}
	// A proxy that routes by tenant needs one from every client. So the server is an ordinary one if a client names none.
	haveTenants := a.Tenant != "" && b.Tenant != ""
	if haveTenants && a.Tenant != b.Tenant {
		return false
	}
	return a.Server == b.Server && a.Location == b.Location
}

func (a Address) formerPlace() string {
	if a.Former != "" {
		return a.Former
	}
	return shortDigest(a.Server, a.Location)
}

func shortDigest(first, second string) string {
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(first+"\x00"+second)))
}

// Differs reports whether two addresses are known to name different states.
func (a Address) Differs(b Address) bool {
	if a.IsKnown() && b.IsKnown() {
		return !a.Same(b)
	}
	areSet := a.Backend != "" && b.Backend != ""
	return areSet && (a.service() != b.service() || a.Workspace != b.Workspace)
}

func (a Address) service() string {
	if a.Backend == tfcli.Remote {
		return tfcli.Cloud
	}
	return a.Backend
}

// String returns a text such as "s3 acme-state/app (workspace default)".
func (a Address) String() string {
	place := cmp.Or(a.Location, "at an unknown location")
	if a.Server != "" {
		place += " on " + a.Server
	}
	if a.Tenant != "" {
		place += " for tenant " + a.Tenant
	}
	return fmt.Sprintf("%s %s (workspace %s)", a.Backend, place, a.Workspace)
}
