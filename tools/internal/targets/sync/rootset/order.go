package rootset

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/statelink"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
)

const inferredComment = "# inferred"

func isInferred(e build.Expr) bool {
	return slices.ContainsFunc(e.Comment().Suffix, func(c build.Comment) bool { return strings.TrimSpace(c.Token) == inferredComment })
}

// fullLabel returns a label that is written in the package as //package:name, which is how roots are labelled.
func fullLabel(d *buildtree.Directory, text string) string {
	dir, name := d.SplitLabel(text)
	if dir == "" {
		return text
	}
	return bazellabel.Of(dir, name)
}

// orderMode says what sync does about the states that a root reads.
type orderMode int

const (
	ignoreOrder orderMode = iota
	warnOfOrder
	writeOrder
)

func (r *Root) orderMode() orderMode {
	s := r.pkg.Settings()
	isComputed := r.Rule != nil && r.Rule.Attr("after") != nil && !isList(r.Rule.Attr("after"))
	switch {
	case s.Order == buildtree.Off, r.isReplaced, isComputed, !r.IsEditable("after"), !r.Module.IsValid():
		return ignoreOrder
	case s.Order == buildtree.On, s.Environments.IsEnabled():
		return writeOrder
	}
	return warnOfOrder
}

func isList(e build.Expr) bool {
	_, ok := e.(*build.ListExpr)
	return ok
}

// orderer puts roots after those whose states they read.
type orderer struct {
	tree     *buildtree.Tree
	states   Evaluator
	roots    []*Root
	byLabel  map[string]*Root
	base     string // the directory that the files of references are relative to
	findings *buildtree.Findings
}

func newOrderer(t *buildtree.Tree, states Evaluator, roots []*Root, base string, findings *buildtree.Findings) orderer {
	byLabel := map[string]*Root{}
	for _, r := range roots {
		byLabel[r.Label()] = r
	}
	return orderer{tree: t, states: states, roots: roots, byLabel: byLabel, base: base, findings: findings}
}

// infer decides on the inferred entries of after, and reports what it cannot order.
func (o orderer) infer() {
	links, unresolved := o.states.findLinks(o.roots)
	unresolved = slices.DeleteFunc(unresolved, func(u statelink.Unresolved) bool {
		return u.IsExternal(o.byLabel[u.Reader].pkg.Settings().ExternalStates)
	})
	order, earlier := writtenOrder(o.tree, o.roots)
	var wanted, unordered []statelink.Link
	for _, l := range links {
		switch reader := o.byLabel[l.Reader]; reader.orderMode() {
		case writeOrder:
			if !slices.Contains(order[l.Reader], l.Upstream) && o.canSee(reader, o.byLabel[l.Upstream]) {
				wanted = append(wanted, l)
			}
		case warnOfOrder:
			unordered = append(unordered, l)
		}
	}
	// In a new cycle the earlier entries stay. Those that no reference confirms give way silently.
	confirmed := slices.DeleteFunc(slices.Clone(wanted), func(l statelink.Link) bool { return !earlier[l] })
	added := slices.DeleteFunc(slices.Clone(wanted), func(l statelink.Link) bool { return earlier[l] })
	cyclic := order.Extend(confirmed)
	cyclic = append(cyclic, order.Extend(added)...)
	if len(cyclic) > 0 {
		o.findings.Warn("these references form a cycle, so sync does not order them: %s. Write after by hand for the one that matters, "+
			"and mark the other root's after with `# keep`", o.findings.List(xslices.Map(cyclic, statelink.Link.String)))
	}
	doubtful := o.doubtfulLinks(earlier, unresolved)
	cyclic = append(cyclic, order.Extend(doubtful)...)
	accepted := slices.DeleteFunc(slices.Concat(wanted, doubtful), func(l statelink.Link) bool { return slices.Contains(cyclic, l) })
	o.applyOrder(accepted)
	o.reportReaders(order, unordered, unresolved)
}

// doubtfulLinks returns the earlier links that an unresolved reference may still mean. A missing order is worse than a
// needless one.
func (o orderer) doubtfulLinks(earlier map[statelink.Link]bool, all []statelink.Unresolved) []statelink.Link {
	readsUnknown, readsForeign := map[string]bool{}, map[string]bool{}
	for _, u := range all {
		if u.IsStatic {
			readsForeign[u.Reader] = true
		} else {
			readsUnknown[u.Reader] = true
		}
	}
	var links []statelink.Link
	for l := range earlier {
		upstream := o.byLabel[l.Upstream]
		isUnseen := upstream == nil && o.tree.IsUnreadable(bazellabel.Package(l.Upstream))
		if !isUnseen && (upstream == nil || upstream.isReplaced) {
			continue
		}
		if readsUnknown[l.Reader] || readsForeign[l.Reader] && (isUnseen || !o.states.hasKnownState(upstream)) {
			links = append(links, l)
		}
	}
	return links
}

func (e Evaluator) hasKnownState(r *Root) bool {
	return r.Module.IsValid() && e.Evaluate(r).State.Address.IsKnown()
}

func (e Evaluator) findLinks(roots []*Root) ([]statelink.Link, []statelink.Unresolved) {
	if !slices.ContainsFunc(roots, func(r *Root) bool { return r.Module.IsValid() && r.Module.Read.Deployment.ReadsState }) {
		return nil, nil
	}
	var evaluated []*deployment.Evaluated
	for _, r := range roots {
		if r.Module.IsValid() && !r.isReplaced {
			evaluated = append(evaluated, e.Evaluate(r))
		}
	}
	return deployment.ResolveLinks(evaluated)
}

// writtenOrder returns the order that is not for sync to change, and the entries that it has inferred before.
func writtenOrder(t *buildtree.Tree, roots []*Root) (order statelink.Order, inferred map[statelink.Link]bool) {
	order, inferred = statelink.Order{}, map[statelink.Link]bool{}
	for _, r := range roots {
		upstream := r.Describe(t).Upstream
		for _, e := range buildtree.Elements(r.Rule, "after") {
			i := slices.Index(upstream, fullLabel(r.pkg.Directory, e.Value))
			if i >= 0 && isInferred(e) && r.orderMode() == writeOrder {
				inferred[statelink.Link{Reader: r.Label(), Upstream: upstream[i]}] = true
				upstream = slices.Delete(upstream, i, i+1)
			}
		}
		for _, label := range upstream {
			order.Add(statelink.Link{Reader: r.Label(), Upstream: label})
		}
	}
	return order, inferred
}

// applyOrder gives the roots their entries.
func (o orderer) applyOrder(links []statelink.Link) {
	for _, r := range o.roots {
		if r.orderMode() == writeOrder {
			r.after = []string{}
		}
	}
	for _, l := range links {
		reader, upstream := o.byLabel[l.Reader], o.byLabel[l.Upstream]
		if slices.Contains(reader.after, l.Upstream) {
			continue
		}
		reader.after = append(reader.after, l.Upstream)
		if upstream != nil && !upstream.isVisibleTo(reader.pkg) && upstream.canShow() {
			upstream.viewers = append(upstream.viewers, reader.pkg.Pkg())
		}
	}
}

// reportReaders warns about unresolved references, and names the readers that no directive covers in one message.
func (o orderer) reportReaders(order statelink.Order, links []statelink.Link, all []statelink.Unresolved) {
	var readers []string
	for _, l := range links {
		if !order.Has(l) {
			readers = append(readers, l.String())
		}
	}
	var unresolved []statelink.Unresolved
	for _, u := range all {
		switch mode := o.byLabel[u.Reader].orderMode(); {
		case mode == writeOrder:
			u.File = path.Join(o.base, u.File)
			unresolved = append(unresolved, u)
		case mode == warnOfOrder && len(order[u.Reader]) == 0:
			readers = append(readers, u.Reader)
		}
	}
	o.reportUnresolved(unresolved)
	if len(readers) > 0 {
		o.findings.Warn("roots read other states with terraform_remote_state or tfe_outputs, and have no order: %s. "+
			"To have after written, add to the top-level BUILD file:\n    # %s", o.findings.List(readers), buildtree.Spell(buildtree.OrderDirective))
	}
}

// reportUnresolved warns of the references whose state is unknown, and names each known state that no root has once.
func (o orderer) reportUnresolved(all []statelink.Unresolved) {
	unknown := slices.DeleteFunc(slices.Clone(all), func(u statelink.Unresolved) bool { return u.IsStatic })
	if len(unknown) > 0 {
		o.findings.Warn("sync cannot order these references. If a root of this workspace has the state, add it to the reader's after; "+
			"`# keep` on after ends this warning:%s", o.findings.Lines(statelink.Describe(unknown, o.findings.List)))
	}
	readers := map[string][]string{}
	for _, u := range all {
		if u.IsStatic {
			readers[u.Locations[0]] = append(readers[u.Locations[0]], fmt.Sprintf("%s:%d (%s)", u.File, u.Line, u.Reader))
		}
	}
	var lines []string
	for _, location := range slices.Sorted(maps.Keys(readers)) {
		lines = append(lines, fmt.Sprintf("%s, read by %s", location, o.findings.List(readers[location])))
	}
	if len(lines) > 0 {
		o.findings.Warn("no root is known to have these states. Correct a misspelled one, or add its root to the reader's after and mark that "+
			"with `# keep`. For a state of another repository, add `# %s LOCATION` to the top-level BUILD file:%s",
			buildtree.Spell(buildtree.ExternalStateDirective), o.findings.Lines(lines))
	}
}

// canSee reports whether a reader may depend on a root, and warns if not.
func (o orderer) canSee(reader, upstream *Root) bool {
	if upstream.isVisibleTo(reader.pkg) || upstream.canShow() {
		return true
	}
	o.findings.Warn("%s reads the state of %s, whose visibility sync cannot edit. Extend it, and add that root to after",
		reader.Label(), upstream.Label())
	return false
}
