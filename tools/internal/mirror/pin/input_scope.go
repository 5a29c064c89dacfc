package pin

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
)

// FlagsForCalls returns the --root flags that limit an upgrade of a module to the consumers that have a call for which isMeant is true, and
// to the units that share a commit with them in a stack. It returns nil if an upgrade without --root would reach nothing else anyway, or if
// only a hand-written entry can be meant, since an upgrade with --root changes no such entry.
func (in Input) FlagsForCalls(source string, isMeant func(*Consumer, config.RemoteCall) bool) (flags []string) {
	if in.HandWritten {
		return nil
	}
	isOfSource := func(text string) bool { return sourceOf(sourceQuestion{text, in.Now.Tool}).Package == source }
	isHandWritten := func(m fact.Module) bool { return !m.Gathered && isOfSource(m.Source) }
	sparesSome := len(in.Absent) > 0 || slices.ContainsFunc(in.Manifest.Modules, isHandWritten)
	libraries := findLibraries(in)
	for _, c := range except(filter(filter(in.Consumers, (*Consumer).hasConfig), (*Consumer).IsReported), libraries.isCalled) {
		calls := filter(c.Config.Calls, func(call config.RemoteCall) bool { return isOfSource(call.Source) })
		if slices.ContainsFunc(calls, func(call config.RemoteCall) bool { return isMeant(c, call) }) {
			flags = append(flags, c.RootFlag())
		} else if len(calls) > 0 {
			sparesSome = true
		}
	}
	switch {
	case !sparesSome:
		return nil
	case len(flags) == 0 && len(in.Absent) > 0: // the meant directories are outside the sparse checkout, so the user has to name them
		return []string{"--root=//DIRECTORY"}
	}
	flags = append(flags, in.stackFlags(source, func(c *Consumer) bool { return slices.Contains(flags, c.RootFlag()) })...)
	slices.Sort(flags)
	return slices.Compact(flags)
}
