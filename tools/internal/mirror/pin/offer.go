package pin

// offer is the release that an upgrade proposes to a use or to a hand-written entry.
type offer struct {
	version string // empty until the registry has answered, and if the query or its result has failed
	isNamed bool   // by --upgrade=SOURCE:VERSION

	query   Requirement // for which the Catalog has to find the newest release
	isKnown bool        // the registry has answered the query, or failed
}

// upgradeOffer decides which published release an upgrade may select. The upgrades of providers, registry modules, nested modules, tools
// and hand-written entries all pass through it, once for each use or entry.
//
// current is the version that the use or entry would have without the upgrade. It is empty if there is none, as in a first lock.
//
// To limit upgrades, narrow the query with [Requirement.and]. The Catalog finds the newest release for each distinct query, so two
// directories can get different releases for one constraint. Its answers already respect exclude_versions and minimum_release_age. A
// query is not recorded in any file, and it should allow current, because a query without any matching release is a failure.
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

// withOffer adds the offer of an upgrade to the situation of a use.
func (in Input) withOffer(s situation, use Use, a Answers) situation {
	if isPromoted := s.named != ""; !s.isUpgraded || isPromoted {
		return s
	}
	staying := s
	staying.isUpgraded, staying.published = false, ""
	o := in.upgradeOffer(use, staying.decide().version, a)
	if o.isNamed {
		s.named = o.version
	} else {
		s.query, s.published, s.isQueried = o.query, o.version, o.isKnown
	}
	return s
}

// offerToEntry returns the offer to a hand-written entry. Without an upgrade, that is the newest release, which only a new entry selects.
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
