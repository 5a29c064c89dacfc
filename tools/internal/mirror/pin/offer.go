package pin

// offer is the release that an upgrade proposes to a use or to a hand-written entry.
type offer struct {
	version string // empty until the registry has answered, and if the query or its result has failed
	isNamed bool   // by --upgrade=SOURCE:VERSION

	query   Requirement // what the upgrade allows; the Catalog finds its newest release
	isKnown bool        // the registry has answered the query, or failed
}

// upgradeOffer decides which published release an upgrade may select. The upgrades of providers, registry modules, nested modules, tools
// and hand-written entries all pass through it, once for each use or entry.
//
// To limit upgrades, narrow the query with a further constraint. provider.ParseVersion gives the parts of current. For example, this line
// keeps the major version of 1.4.0. Without its lower bound, an older hand-written entry could satisfy the query:
//
//	query = query.and(">= 1.4.0, < 2.0")
//
// The upgrade then selects only a version that the query allows, whether it comes from the registry, from the callers of a library, or
// from the entries of a hand-written mirror. Each use has its own query, which is not recorded in any file. The registry's answers
// already respect exclude_versions and minimum_release_age.
//
// current is the version that the use or entry would have without the upgrade. The query must allow it, because the use keeps that version
// if there is nothing to upgrade to. A limit has to expect these values:
//
//   - If the constraint no longer allows the use's own version, current is another locked version, or empty. That happens in a first lock,
//     after an edit of the constraint, and if the new release of a module requires more.
//   - current may be a prerelease, which only an exact constraint allows.
//   - current may be in exclude_versions. The query then fails if it allows no other release.
//
// --upgrade=SOURCE:VERSION selects its version whatever the query is.
func (in Input) upgradeOffer(use Use, current string, a Answers) offer {
	query := use.Requirement
	if named := in.Upgrade.Sources[use.Source]; named != "" {
		return offer{version: named, isNamed: true, query: query}
	}
	newest, isKnown := a.newest(Use{Requirement: query, Call: use.Call})
	if a.wouldGoBack(query, current) { // prod has taken a recent release by name, and must not return to the newest one that is old enough
		newest = current
	}
	return offer{version: newest, query: query, isKnown: isKnown}
}

// withOffer returns the situation of a use with what its upgrade offers: the version that --upgrade names, or else the query and the
// registry's answer to it. It changes nothing if the use is not upgraded, or if a promotion has named its version.
func (in Input) withOffer(s situation, use Use, a Answers) situation {
	if isPromoted := s.named != ""; !s.isUpgraded || isPromoted {
		return s
	}
	staying := s
	staying.isUpgraded, staying.published = false, ""
	current := staying.decide().version
	if s.aim() == toEntries && s.Allows(s.old) { // the entries have been upgraded already, and staying may follow them
		current = s.old
	}
	o := in.upgradeOffer(use, current, a)
	if o.isNamed {
		s.named = o.version
	} else {
		s.query, s.published, s.isQueried = o.query, o.version, o.isKnown
	}
	return s
}

// offerToEntry returns the release that is offered to a hand-written entry. Without an upgrade, the offer is the newest allowed release,
// which only an entry without a version selects.
func (in Input) offerToEntry(e Entry, a Answers) offer {
	o := offer{query: e.Requirement}
	if in.Upgrade.namesEverywhere(e.Source) {
		o = in.upgradeOffer(Use{Requirement: e.Requirement}, e.Version, a)
	}
	if o.version == "" { // selectEntries has to see a failed release too, because the entry then keeps even an excluded version
		o.version = a.published[o.query.Key()]
	}
	return o
}
