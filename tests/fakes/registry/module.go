package registry

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/hashicorp/go-version"
)

// moduleService is where modules are served. Discovery names it once the host has a module.
const moduleService = "/v1/modules/"

// Module is one module of a host.
type Module struct {
	host *Host
	name string // acme/net/aws

	versions []*ModuleVersion // guarded by registry.mu
}

// ModuleVersion is one version of a module.
type ModuleVersion struct {
	module *Module
	number string

	// Guarded by registry.mu.
	location string // in the header
	json     string // location in the body
	archive  []byte // that the registry keeps
	ttl      time.Duration
}

// Module is the module "namespace/name/system" of the host, made at the first call without versions.
func (h *Host) Module(name string) *Module {
	if strings.Count(name, "/") != 2 {
		panic(fmt.Sprintf("registry: %q is no namespace/name/system", name))
	}
	h.registry.mu.Lock()
	defer h.registry.mu.Unlock()
	if h.modules[name] == nil {
		h.modules[name] = &Module{host: h, name: name}
	}
	return h.modules[name]
}

// Version is the version of that number, which may be any text. It is made at the first call, and listed in that order;
// later calls change the location. That is what the download call answers with, in the header X-Terraform-Get; an empty
// one sends no header.
func (m *Module) Version(number, location string) *ModuleVersion {
	m.host.registry.mu.Lock()
	defer m.host.registry.mu.Unlock()
	for _, v := range m.versions {
		if v.number == number {
			v.location = location
			return v
		}
	}
	v := &ModuleVersion{module: m, number: number, location: location}
	m.versions = append(m.versions, v)
	return v
}

// JSON answers the download call with a body that names a location, as registry.opentofu.org does. A location in the
// header goes on being sent; terraform reads only that one.
func (v *ModuleVersion) JSON(location string) *ModuleVersion {
	return v.set(func() { v.json = location })
}

// Archive lets the registry itself keep the version, a .tar.gz, as GitLab does: each download call answers with a new
// relative link, whose secret works for ttl. A ttl of 0 never ends by time; ExpireURLs ends all at once.
func (v *ModuleVersion) Archive(data []byte, ttl time.Duration) *ModuleVersion {
	return v.set(func() { v.archive, v.ttl = data, ttl })
}

func (v *ModuleVersion) set(change func()) *ModuleVersion {
	v.module.host.registry.mu.Lock()
	defer v.module.host.registry.mu.Unlock()
	change()
	return v
}

// moduleRouteLocked finds out what a path below moduleService means; registry.mu is held.
func (h *Host) moduleRouteLocked(path string, req *http.Request) (route, bool) {
	rest, ok := strings.CutPrefix(path, moduleService)
	if !ok {
		return route{}, false
	}
	parts := strings.Split(rest, "/")
	m := h.modules[strings.Join(parts[:min(3, len(parts))], "/")]
	var to route
	switch {
	case len(parts) == 4 && parts[3] == "versions":
		to.endpoint = EndpointModuleVersions
		if m != nil {
			to.serve = m.listAnswer
		}
	case len(parts) == 5 && parts[4] == "download":
		to.endpoint, to.version = EndpointModuleDownload, parts[3]
		if v := m.versionLocked(parts[3]); v != nil {
			to.serve = func() *answer { return v.downloadAnswer(path) }
		}
	case len(parts) == 5 && parts[4] == "file":
		to.endpoint, to.version = EndpointModuleArchive, parts[3]
		if v := m.versionLocked(parts[3]); v != nil {
			to.serve = func() *answer { return v.archiveAnswer(req.URL.Query().Get("token")) }
		}
	}
	return to, to.endpoint != ""
}

// versionLocked is the version that clients ask for, nil if there is none. They use the canonical form: 1.3.0 for v1.3.
func (m *Module) versionLocked(number string) *ModuleVersion {
	if m == nil {
		return nil
	}
	for _, v := range m.versions {
		listed, err := version.NewVersion(v.number)
		if v.number == number || err == nil && listed.String() == number {
			return v
		}
	}
	return nil
}

func (m *Module) listAnswer() *answer {
	m.host.registry.mu.Lock()
	defer m.host.registry.mu.Unlock()
	versions := make([]map[string]string, 0, len(m.versions))
	for _, v := range m.versions {
		versions = append(versions, map[string]string{"version": v.number})
	}
	return jsonAnswer(map[string]any{"modules": []any{map[string]any{"versions": versions}}})
}

// downloadAnswer is the answer of the download call at a path.
func (v *ModuleVersion) downloadAnswer(path string) *answer {
	r := v.module.host.registry
	r.mu.Lock()
	defer r.mu.Unlock()
	a := newAnswer(http.StatusNoContent, "", nil)
	if v.json != "" {
		a = jsonAnswer(map[string]string{"location": v.json})
	}
	location := v.location
	if v.archive != nil {
		secret := r.grantLocked(grant{module: v}, v.ttl)
		location = strings.TrimSuffix(path, "download") + "file?" + url.Values{"token": {secret}}.Encode() + "&archive=tgz"
	}
	if location != "" {
		a.header.Set("X-Terraform-Get", location)
	}
	return a
}

// archiveAnswer is the archive that the registry keeps, for who has a secret that works.
func (v *ModuleVersion) archiveAnswer(secret string) *answer {
	r := v.module.host.registry
	r.mu.Lock()
	defer r.mu.Unlock()
	if g := r.grants[secret]; g == nil || g.module != v || g.ended(r.now()) {
		return refusedLink()
	}
	return bytesAnswer(v.archive, nil)
}
