package module

import (
	"context"
	"errors"
	"net/url"
	"path"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/source"
)

// maxHops is Terraform's limit on X-Terraform-Get redirections (R-MOD-5).
const maxHops = 10

// isIndirect reports whether a server chooses the repository or archive.
func (s Source) isIndirect() bool { return s.registry != nil || s.page != nil }

// locate follows a registry and X-Terraform-Get redirections to a repository or an archive. The Subdir of the result is
// the one that the servers chose. public reports whether a public host supplied the address.
func locate(
	ctx context.Context, set *source.Set, tool provider.Tool, s Source, version string,
) (direct Source, public bool, err error) {
	block := s.hostBlock(set)
	subdir := ""
	for hops := 0; s.isIndirect(); {
		var location *source.ModuleLocation
		switch {
		case s.IsRegistry():
			location, err = set.ModuleLocation(ctx, source.Module{Host: s.registry.host, Path: s.registry.path}, version)
		case hops == maxHops:
			err = fact.Errorf(fact.BadResponse, "the source exceeds the limit of %d X-Terraform-Get redirections", maxHops)
		default:
			hops++
			location, err = set.ModuleRedirect(ctx, s.page, public)
			err = block.Hide(err)
		}
		if err != nil {
			return Source{}, false, err
		}
		var u *url.URL
		if s, u, err = parseLocation(location, tool); err == nil && s.IsRegistry() {
			err = errors.New("it is another registry address")
		}
		if err != nil {
			return Source{}, false, fact.Errorf(fact.BadResponse, "the server returned an unusable module source: %w", block.Hide(err))
		}
		if public = public || location.Public; public {
			if err := set.CheckPublic(ctx, u); err != nil {
				return Source{}, false, err
			}
		}
		subdir = path.Join(s.Subdir, subdir)
	}
	s.Subdir = subdir
	return s, public, nil
}

func parseLocation(location *source.ModuleLocation, tool provider.Tool) (Source, *url.URL, error) {
	if location.Archive != nil {
		return Source{archive: &archiveSource{url: location.Archive, login: location.Login}}, location.Archive, nil
	}
	return parseSource(location.Source, tool)
}
