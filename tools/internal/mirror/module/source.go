package module

import (
	"errors"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	tfaddr "github.com/hashicorp/terraform-registry-address"
	"github.com/opentofu/svchost"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Source is the address of a remote module.
type Source struct {
	// Package names what is fetched, which may hold many modules: "registry.terraform.io/acme/net/aws", or the normal
	// form of a direct source, such as "git::https://github.com/acme/net.git?ref=v1.2.0".
	Package string
	Subdir  string // the module's folder in the package; empty: the top

	// One of these is set.

	registry *registrySource
	git      *gitSource
	archive  *archiveSource
	page     *url.URL // responds with another source, in X-Terraform-Get
}

// registrySource is a module that a registry knows by versions.
type registrySource struct {
	host string // for display
	path string // namespace/name/system
}

// gitSource is a repository, and what to check out there.
type gitSource struct {
	url string
	ref string // branch, tag or commit; empty: the default branch
}

// archiveSource is an archive on a web server.
type archiveSource struct {
	url      *url.URL
	kind     string // as unpack takes it; empty if only the content tells
	checksum string // as written, such as sha256:HEX; may be empty
	login    *source.ModuleLogin
}

// IsRegistry reports whether a registry has versions of the module.
func (s Source) IsRegistry() bool { return s.registry != nil }

// String returns the normal form, which modules.json has (R-MOD-14).
func (s Source) String() string { return joinSubdir(s.Package, s.Subdir) }

func joinSubdir(address, subdir string) string {
	if subdir == "" {
		return address
	}
	address, query, found := strings.Cut(address, "?")
	if found {
		query = "?" + query
	}
	return address + "//" + subdir + query
}

// splitSubdir separates package and folder, which are on both sides of the first "//" behind the scheme (R-MOD-13).
func splitSubdir(text string) (address, subdir string, err error) {
	address, query, hasQuery := strings.Cut(text, "?")
	scheme := strings.Index(address, "://")
	if scheme < 0 {
		scheme = -len("://")
	}
	begin := scheme + len("://")
	if i := strings.Index(address[begin:], "//"); i >= 0 {
		address, subdir = address[:begin+i], path.Clean(address[begin+i+2:])
	}
	if subdir == "." {
		subdir = ""
	}
	if hasQuery {
		address += "?" + query
	}
	if subdir == ".." || strings.HasPrefix(subdir, "../") {
		err = errors.New("its subdirectory is outside the package")
	}
	return address, strings.TrimPrefix(subdir, "/"), err
}

// Shown returns a source as messages may have it: without a login, and of its arguments only ref.
func Shown(source string) string {
	address, query, _ := strings.Cut(source, "?")
	if scheme, rest, ok := strings.Cut(address, "://"); ok {
		authority, path, _ := strings.Cut(rest, "/")
		address = scheme + "://" + authority[strings.LastIndex(authority, "@")+1:] + "/" + path
	}
	arguments, version, _ := strings.Cut(query, " ")
	if values, err := url.ParseQuery(arguments); err == nil && values.Get("ref") != "" {
		address += "?ref=" + values.Get("ref")
	}
	return printable.Short(strings.TrimSpace(address+" "+version), 300)
}

// secretArgument matches names of arguments that may be a login.
var secretArgument = regexp.MustCompile(`(?i)auth|credential|jwt|key|pass|pwd|secret|signature|token|^(code|sig)$`)

// holdsSecret reports whether a URL has a login. With ssh the user alone is none.
func holdsSecret(u *url.URL) bool {
	_, found := u.User.Password()
	found = found || u.User != nil && u.Scheme != "ssh"
	for name := range u.Query() {
		found = found || secretArgument.MatchString(name)
	}
	return found
}

// minTokenLength is the length of the shortest access tokens of publicHosts.
const minTokenLength = 20

var publicHosts = []string{"bitbucket.org", "dev.azure.com", "github.com", "gitlab.com"}

// hasAccountName reports whether the user of a Git URL is only an account name, as in the clone URLs of Azure DevOps and
// Bitbucket. Hosts also accept a token there, so the name must be too short for one, or appear elsewhere in the URL.
func hasAccountName(u *url.URL) bool {
	_, hasPassword := u.User.Password()
	name := strings.ToLower(u.User.Username())
	isShort := len(name) < minTokenLength && slices.Contains(publicHosts, u.Host)
	isRepeated := strings.HasPrefix(strings.ToLower(u.Path), "/"+name+"/") || strings.HasPrefix(u.Host, name+".")
	return !hasPassword && (isShort || isRepeated || name == "git")
}

// ParseSource reads the source of a module block (R-MOD-8 to 19). It becomes a part of the lockfile, so one with a
// secret is an error. Errors do not repeat the source.
func ParseSource(text string, tool provider.Tool) (Source, error) {
	s, u, err := parseSource(text, tool)
	if s.git != nil && hasAccountName(u) {
		u.User = nil
	}
	if err == nil && u != nil && holdsSecret(u) {
		err = errors.New("it contains credentials, which terraform would print and record.\n" +
			"Remove them, including any user name. Git uses your SSH keys and credential helpers; archives use ~/.netrc")
	}
	return s, err
}

// parseSource also returns the URL of a direct source.
func parseSource(text string, tool provider.Tool) (Source, *url.URL, error) {
	if config.IsLocal(text) {
		return Source{}, nil, errors.New("it is a local path, not a remote module")
	}
	m, notRegistry := tfaddr.ParseModuleSource(text)
	if notRegistry == nil {
		host := tool.DefaultHost()
		if address, _, _ := splitSubdir(text); strings.Count(address, "/") == 3 {
			host = svchost.ForDisplay(m.Package.Host.String())
			if _, err := provider.ParseHost(host); err != nil {
				return Source{}, nil, fmt.Errorf("its host: %w", err)
			}
		}
		r := &registrySource{host, m.Package.ForRegistryProtocol()}
		return Source{Package: host + "/" + r.path, Subdir: m.Subdir, registry: r}, nil, nil
	}
	address, subdir, err := splitSubdir(text)
	if err != nil {
		return Source{}, nil, err
	}
	getter, address := cutGetter(address)
	if getter == "" || getter == "git" {
		for _, read := range []func(string) (address, subdir string, ok bool){readSCP, readGitHub, readBitbucket} {
			if found, folder, ok := read(address); ok {
				getter, address, subdir = "git", found, path.Join(folder, subdir)
				break
			}
		}
	}
	u, err := url.Parse(address)
	if err != nil || u.Scheme == "" || u.Host == "" {
		if strings.HasPrefix(address, "/") {
			return Source{}, nil, errors.New("absolute paths are not supported. Use a relative path in the workspace, such as ../net")
		}
		return Source{}, nil, fmt.Errorf("it is not a local path (./ or ../), a repository or an archive.\n"+
			"As a registry address: %s", printable.Line(notRegistry.Error()))
	}
	s := Source{Package: address, Subdir: subdir}
	switch {
	case getter == "git":
		s.Package = "git::" + address
		s.git, err = readGit(u)
	case (getter == "" || getter == u.Scheme) && (u.Scheme == "https" || u.Scheme == "http"):
		if a := readArchive(u); a.kind != "" {
			s.archive = a
		} else if s.page = a.url; a.checksum != "" {
			err = errors.New("a checksum requires an archive; append its type, such as &archive=zip")
		}
	case getter == "":
		err = fmt.Errorf("unsupported scheme %s. Use a registry, git:: or an https archive", u.Scheme)
	default:
		err = fmt.Errorf("unsupported source type %s::. Use a registry, git:: or an https archive", getter)
	}
	return s, u, err
}

var getterPattern = regexp.MustCompile(`^([A-Za-z0-9]+)::(.+)$`)

// cutGetter separates what forces a way of fetching, as in git::https://example.com/net.
func cutGetter(address string) (getter, rest string) {
	if found := getterPattern.FindStringSubmatch(address); found != nil {
		return found[1], found[2]
	}
	return "", address
}

var scpPattern = regexp.MustCompile(`^git@([^/:]+):([^?]+)(\?.*)?$`)

// readSCP reads git@example.com:acme/net.git.
func readSCP(address string) (found, subdir string, ok bool) {
	parts := scpPattern.FindStringSubmatch(address)
	if parts == nil {
		return "", "", false
	}
	u := url.URL{Scheme: "ssh", User: url.User("git"), Host: parts[1], Path: "/" + strings.TrimPrefix(parts[2], "/")}
	if query, err := url.ParseQuery(strings.TrimPrefix(parts[3], "?")); err == nil {
		u.RawQuery = query.Encode() // sorted
	}
	return u.String(), "", true
}

// readGitHub reads github.com/acme/net, which may be followed by a folder.
func readGitHub(address string) (found, subdir string, ok bool) {
	return readHost(address, "github.com", true)
}

// readBitbucket reads bitbucket.org/acme/net.
func readBitbucket(address string) (found, subdir string, ok bool) {
	return readHost(address, "bitbucket.org", false)
}

func readHost(address, host string, mayHaveFolder bool) (found, subdir string, ok bool) {
	address, query, hasQuery := strings.Cut(address, "?")
	parts := strings.SplitN(address, "/", 4)
	if parts[0] != host || len(parts) < 3 || len(parts) == 4 && !mayHaveFolder {
		return "", "", false
	}
	if len(parts) == 4 {
		subdir = parts[3]
	}
	found = "https://" + strings.TrimSuffix(strings.Join(parts[:3], "/"), ".git") + ".git"
	if hasQuery {
		found += "?" + query
	}
	return found, subdir, true
}

// readGit separates the arguments that terraform understands from what it passes on to the server (R-MOD-17).
func readGit(u *url.URL) (*gitSource, error) {
	if u.Scheme != "https" && u.Scheme != "http" && u.Scheme != "ssh" && u.Scheme != "git" {
		return nil, fmt.Errorf("unsupported Git URL scheme %s", u.Scheme)
	}
	asked, query := *u, u.Query()
	g := &gitSource{ref: query.Get("ref")}
	query.Del("ref")
	query.Del("depth")
	asked.RawQuery = query.Encode()
	g.url = asked.String()
	if strings.HasPrefix(g.ref, "-") {
		return nil, errors.New("its ref begins with a dash")
	}
	return g, nil
}

// readArchive finds out which kind of archive a URL leads to (R-MOD-18).
func readArchive(u *url.URL) *archiveSource {
	asked, query := *u, u.Query()
	a := &archiveSource{url: &asked, checksum: query.Get("checksum")}
	a.kind = archiveKind(u.Path)
	if query.Has("archive") {
		a.kind = archiveKind("x." + query.Get("archive"))
	}
	query.Del("archive")
	query.Del("checksum")
	asked.RawQuery = query.Encode()
	return a
}

// archiveKind returns the kind of archive that a name has, empty for none.
func archiveKind(name string) string {
	for _, ending := range []struct{ suffix, kind string }{
		{".zip", "zip"}, {".tar.gz", "tar.gz"}, {".tgz", "tar.gz"}, {".tar.bz2", "tar.bz2"}, {".tbz2", "tar.bz2"},
		{".tar.xz", "tar.xz"}, {".txz", "tar.xz"},
	} {
		if strings.HasSuffix(name, ending.suffix) {
			return ending.kind
		}
	}
	return ""
}

// Short returns the source as people write it in MODULE.bazel: without the tool's own registry.
func (s Source) Short(tool provider.Tool) string {
	return strings.TrimPrefix(s.String(), tool.DefaultHost()+"/")
}
