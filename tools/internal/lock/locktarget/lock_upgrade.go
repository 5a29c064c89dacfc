package locktarget

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/typo"
	"rules_tf_mirror/tools/internal/lock/pinedit"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/shell"
)

// ParseUpgrades parses the values of --upgrade, --root and --like into o.Upgrade. Each upgrade is "all", or a tool, a module or a provider
// with an optional ":VERSION", or ":COMMIT" for a Git branch. Patterns are relative to the working directory.
func (o *LockOptions) ParseUpgrades(upgrades, roots, like []string) error {
	o.Upgrade.Sources = map[string]string{}
	top := fsutil.Canonical(filepath.Dir(o.Verify.Lockfile))
	dir, err := filepath.Rel(top, fsutil.Canonical("."))
	if err != nil || !filepath.IsLocal(dir) {
		dir = "."
	}
	o.dir = filepath.ToSlash(dir)
	var patterns []string
	for _, pattern := range slices.Concat(roots, like) {
		rest := strings.TrimPrefix(pattern, "-")
		pattern = strings.TrimSuffix(pattern, rest) + strings.TrimLeft(rest, "@") // as in @//db:prod
		// An unset variable must not select all that lies below the working directory.
		if strings.TrimLeft(rest, "@") == "" {
			return errors.New("--root and --like need a pattern, such as //live/dev/... Use --tree to list the directories")
		}
		absolute := bazellabel.AbsolutePattern(pattern, o.dir)
		switch { // pin.Widen must see the final slash of live/$UNSET, and tell the top directory from //$UNSET
		case strings.HasSuffix(pattern, "/") && !strings.HasSuffix(absolute, "/"):
			absolute += "/"
		case !strings.HasSuffix(pattern, "/") && strings.HasSuffix(absolute, "//"):
			absolute += "."
		}
		patterns = append(patterns, absolute)
	}
	o.Upgrade.Roots, o.Upgrade.Like = slices.Clip(patterns[:len(roots)]), patterns[len(roots):]
	for _, text := range upgrades {
		if err := o.addUpgrade(text); err != nil {
			return fmt.Errorf("--upgrade=%s: %w", module.Shown(text), err)
		}
	}
	return nil
}

// settlePatterns returns o.Upgrade with each pattern of --root and --like widened to DIR/... if DIR only has root modules below it, and
// prints a notice for each. It fails if a pattern matches nothing, or if --root would have to be widened under --prune.
func (o LockOptions) settlePatterns(consumers []*pin.Consumer, r rules) (pin.Upgrade, error) {
	known := slices.Concat(consumers, r.units.Broken)
	for dir, isDeployed := range r.units.Deployed { // a unit that requires nothing has no consumer, but may keep a provider for its state
		if isDeployed {
			known = append(known, &pin.Consumer{Dir: dir})
		}
	}
	widen := func(flag string, patterns []string) []string {
		all, widened := pin.Widen(patterns, known)
		for _, pattern := range widened {
			o.Verify.Notice("using " + shell.Word(flag+"="+pattern) + ", because the root modules are in subdirectories")
		}
		return all
	}
	u := o.Upgrade
	u.Like = widen("--like", u.Like)
	if o.Prune { // a state may still need what is pruned, so nothing is selected on a guess
		if _, widened := pin.Widen(u.Roots, known); len(widened) > 0 {
			return u, errors.New("--prune does not assume subdirectories, because their states may still need a provider. " +
				"To prune them, write " + shell.Word("--root="+widened[0]))
		}
		return u, o.checkPatterns(u, known)
	}
	u.Roots = widen("--root", u.Roots)
	if o.isView {
		consumers = slices.Concat(consumers, r.units.Broken)
	}
	return u, o.checkPatterns(u, consumers)
}

// checkPatterns fails if a pattern of --root or --like matches no consumer, or if --upgrade names a module block instead of a source. Where
// it can, it returns a hub.Correction with the flags that were meant, as for a comma-separated list or a pattern that lacks its leading //.
func (o LockOptions) checkPatterns(u pin.Upgrade, consumers []*pin.Consumer) error {
	matches := func(pattern string) bool {
		widened, _ := pin.Widen([]string{bazellabel.AbsolutePattern(pattern, o.dir)}, consumers)
		return pin.Upgrade{Roots: widened}.CheckPatterns(consumers) == nil
	}
	err := u.CheckPatterns(consumers)
	for _, word := range o.Typed {
		if text, isUpgrade := strings.CutPrefix(word, "--upgrade="); isUpgrade && err == nil {
			if meant := o.flagsForBlock(text, u, consumers); len(meant) > 0 {
				return &hub.Correction{Reason: word + ": the flag takes a source, not a module block, and edits no tag", Old: word, New: meant}
			}
		}
		flag, list, _ := strings.Cut(word, "=")
		takesPattern := flag == "--root" || flag == "--like"
		if err != nil && takesPattern && !matches(list) {
			var meant []string
			for part := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
				if !matches(part) && !strings.HasPrefix(part, ".") && matches("//"+part) {
					part = "//" + part
				}
				meant = append(meant, flag+"="+part)
			}
			if len(meant) > 0 && meant[0] != word {
				const reason = " matches no locked directory. The flag takes one pattern, which starts at the working directory or with //"
				return &hub.Correction{Reason: word + reason, Old: word, New: meant}
			}
		}
	}
	return err
}

// flagsForBlock returns the flags to type instead of --upgrade=text, if text names a module block and no source, provider or tool. They
// name the sources of the selected blocks, except Git tags. If there are none and text starts with "module.", it proposes --tree.
func (o LockOptions) flagsForBlock(text string, u pin.Upgrade, consumers []*pin.Consumer) (flags []string) {
	name, _, _ := strings.Cut(text, ":")
	if source, _ := o.expandModuleName(text); source != text || isToolOrProvider(name, o.Verify.Request) {
		return nil
	}
	asProvider, _ := providerNamed(name, o.Verify.Request) // which may not be locked yet
	for _, c := range slices.DeleteFunc(slices.Clone(consumers), func(c *pin.Consumer) bool { return c.Config == nil || !u.Selects(c) }) {
		if len(c.Config.Wants[asProvider]) > 0 {
			return nil
		}
		for _, call := range c.Config.Calls {
			s, err := module.ParseSource(module.WithoutCommit(call.Source), o.Verify.Request.Tool)
			isNamed := !call.IsNested && strings.HasSuffix("."+call.Address, ".module."+strings.TrimPrefix(name, "module."))
			if err != nil || !isNamed {
				continue
			}
			if isTag := s.IsGit() && s.IsRelease(); !isTag { // naming the source of a tag would accept a moved tag
				flags = append(flags, "--upgrade="+pin.Short(s.Package, o.Verify.Request.Tool)+text[len(name):])
			}
		}
	}
	if len(flags) == 0 && strings.HasPrefix(name, "module.") {
		return []string{"--tree"}
	}
	return distinct(flags)
}

// addUpgrade parses one value of --upgrade, and adds it to o.Upgrade, unless it names Git tags under --edit. It fails for an ambiguous
// name, an excluded release, two versions of one source, or --root with something that all directories share, such as a tool.
func (o *LockOptions) addUpgrade(text string) error {
	isScoped := len(o.Upgrade.Roots) > 0
	if text == "all" {
		o.Upgrade.All = true
		return nil
	}
	if o.Edit {
		if isTag, err := o.addTagUpgrade(text); isTag {
			return err
		}
	}
	text, err := o.expandModuleName(text)
	if err != nil {
		return err
	}
	if strings.HasPrefix(text, "module.") && shortName.MatchString(text) {
		return nil // checkPatterns refuses it, once the blocks have been read
	}
	name, version, err := splitUpgrade(text, o.Verify.Request)
	if err != nil {
		return err
	}
	if name == "opentofu" && o.Verify.Request.Tool == provider.OpenTofu {
		name = string(provider.OpenTofu)
	}
	isTool := slices.ContainsFunc(o.Verify.Request.Tools, func(t fact.Tool) bool { return t.Name == name })
	source := moduleSource(name, o.Verify.Request)
	parsed, _ := module.ParseSource(source, o.Verify.Request.Tool) // zero for a provider
	switch {
	case isScoped && isTool && name == string(o.Verify.Request.Tool):
		return errors.New("--root cannot select its version. To upgrade only some directories, " +
			"add the release to other_versions of tf.download, name it in their version file, then run: " + hub.LockCommand())
	case isScoped && isTool:
		return errors.New("all root modules share it, so omit --root")
	case isScoped && !fact.IsRegistryModule(source) && !parsed.MayBeBranch():
		return pin.ErrSharedContent
	case isTool:
		source = name
	case source != "":
		if !isScoped && version == "" {
			o.named = append(o.named, pin.Requirement{Kind: pin.Module, Source: source})
		}
	default:
		a, err := providerNamed(name, o.Verify.Request)
		if err != nil {
			return err
		}
		source = a.String()
		if !isScoped {
			o.named = append(o.named, pin.Requirement{Kind: pin.Provider, Source: source})
		}
	}
	if excluded, _ := o.Verify.Request.Exclusions(); excluded.Has(source, version) { // NewPlan reports an invalid one
		return errors.New("exclude_versions of tf.download in MODULE.bazel has this release. Name another one. " +
			"Or remove it there, which lets every directory upgrade to it")
	}
	if other, isNamed := o.Upgrade.Sources[source]; isNamed && other != version {
		return errNamedTwice
	}
	o.Upgrade.Sources[source] = version
	if parsed.IsGit() { // a branch, which is not edited
		return nil
	}
	typed, _ := module.ParseSource(name, o.Verify.Request.Tool) // zero for a provider
	return o.addEditName(pinedit.Name{Source: source, Subdir: typed.Subdir}, version)
}

// checkNamedProviders fails if --upgrade names a provider that nothing requires, and proposes providers and modules of a similar name.
func (o LockOptions) checkNamedProviders(c choice) error {
	tool := o.Verify.Request.Tool
	mirrored := providerVersions(pin.EntriesOf(c.manifest, nil))
	for _, r := range o.named {
		if r.Kind != pin.Provider || mirrored[r.Source] != nil || c.plan.Verifying.HasFailure(r.Source) {
			continue
		}
		text := "nothing requires the provider " + pin.Short(r.Source, tool) +
			".\n--upgrade takes the source of a provider or module, as --tree shows it."
		for _, source := range slices.Sorted(maps.Keys(mirrored)) {
			if typo.Resembles(path.Base(r.Source), path.Base(source)) {
				text += "\nDid you mean --upgrade=" + pin.Short(source, tool)
			}
		}
		for _, source := range modulesNamed(path.Base(r.Source), c.manifest) {
			text += "\nDid you mean --upgrade=" + pin.Short(source, tool)
		}
		return errors.New(text)
	}
	return nil
}

// modulesNamed returns the registry modules with a name, such as terraform-aws-modules/vpc/aws for "vpc".
func modulesNamed(name string, request *fact.Request) (sources []string) {
	for _, m := range request.Modules {
		if s, err := module.ParseSource(m.Source, request.Tool); err == nil && s.IsRegistry() && s.HasName(name) {
			sources = append(sources, s.Package)
		}
	}
	return distinct(sources)
}

// unknownModules returns an error message for each module that --upgrade names and nothing calls. It searches the verifier's rows, because
// only verifying finds the nested calls of hand-written entries.
func (o LockOptions) unknownModules(rows []verifier.Row) (problems []string) {
	for _, r := range o.named {
		isCalled := slices.ContainsFunc(rows, func(row verifier.Row) bool { return row.Source == module.Shown(r.Source) })
		if r.Kind == pin.Module && !isCalled && o.Verify.Request.HasFacts {
			problems = append(problems, fmt.Sprintf("--upgrade=%s: no module has this source", module.Shown(r.Source)))
		}
	}
	return problems
}

// shortName matches NAME and NAME:VERSION.
var shortName = lazyregexp.New(`^([\w.-]+)(:[^:/]*)?$`)

// expandModuleName replaces a module's short name in NAME[:VERSION] with its source, such as vpc with acme/vpc/aws. It returns text
// unchanged if that names a tool, a provider or no locked module. It fails if the name is ambiguous, or if the module is called at a Git
// tag or commit.
func (o LockOptions) expandModuleName(text string) (string, error) {
	request := o.Verify.Request
	parts := shortName.FindStringSubmatch(text)
	if parts == nil || isToolOrProvider(parts[1], request) {
		return text, nil
	}
	var sources, flags, tagged []string
	hasBranch := map[string]bool{}
	for _, m := range request.Modules {
		s, err := module.ParseSource(module.WithoutCommit(m.Source), request.Tool)
		switch {
		case err != nil || !s.HasName(parts[1]):
		case s.IsGit() && s.IsRelease(): // naming its source would accept a tag that has moved, which only the full source may do
			tagged = append(tagged, s.Repository())
		default:
			hasBranch[s.Repository()] = true
			sources = append(sources, s.Package)
			flags = append(flags, shell.Word("--upgrade="+pin.Short(s.Package, request.Tool)+parts[2]))
		}
	}
	tagged = slices.DeleteFunc(tagged, func(repository string) bool { return hasBranch[repository] })
	switch sources = distinct(sources); {
	case len(sources)+len(tagged) == 0:
		return text, nil
	case len(sources) == 1 && len(tagged) == 0:
		return sources[0] + parts[2], nil
	}
	var lines []string
	if len(sources) > 0 {
		lines = append(lines, "several modules or refs have that name. Pass one or more of these:\n    "+strings.Join(distinct(flags), "\n    "))
	}
	otherCure := "add --edit"
	if o.Edit {
		otherCure = "name a tag that has a version, as in " + parts[1] + ":v1.2.0"
	}
	for _, repository := range distinct(tagged) {
		lines = append(lines, fmt.Sprintf("%s is called at a tag or commit, so edit the ref in its source, or %s. "+
			"To list those lines, run:\n    %s", module.Shown(repository), otherCure, hub.LockCommand(shell.Word("--why="+repository))))
	}
	return "", errors.New(strings.Join(lines, "\n"))
}

// isToolOrProvider reports whether name is a tool, or the type of a provider in the manifest, such as "aws".
func isToolOrProvider(name string, request *fact.Request) bool {
	if name == string(request.Tool) || name == "opentofu" {
		return true
	}
	isTool := func(t fact.Tool) bool { return t.Name == name }
	isProvider := func(e fact.Entry) bool { return strings.EqualFold(path.Base(e.Source), name) }
	return slices.ContainsFunc(request.Tools, isTool) || slices.ContainsFunc(request.Providers, isProvider)
}

// providerNamed returns the address of the provider that --upgrade names. A bare type, such as "github", means hashicorp/github if the
// manifest has that provider or none of that type. Otherwise it means the manifest's only provider of that type, and is an error if there
// are several.
func providerNamed(name string, request *fact.Request) (provider.Address, error) {
	implied, err := provider.ParseAddress(name, request.Tool)
	if err != nil || strings.Contains(name, "/") {
		return implied, err
	}
	var namesakes []provider.Address
	var flags []string
	for _, entry := range request.Providers {
		a, err := provider.ParseAddress(entry.Source, request.Tool)
		if err == nil && a.Type == implied.Type && !slices.Contains(namesakes, a) {
			namesakes = append(namesakes, a)
			flags = append(flags, "--upgrade="+a.Short(request.Tool))
		}
	}
	switch {
	case len(namesakes) == 0, slices.Contains(namesakes, implied):
		return implied, nil
	case len(namesakes) > 1:
		return implied, fmt.Errorf("the repository has several providers of that type. Pass %s", strings.Join(flags, " or "))
	}
	return namesakes[0], nil
}

// otherSpelling matches SOURCE@VERSION, as npm and Go have it, and pip's SOURCE==VERSION.
var otherSpelling = lazyregexp.New(`^([\w./-]+)(?:@|==?)(?:(v?\d[\w.+-]*)|latest|[~<>^][^/]*)$`)

// commaList matches several sources in one flag, such as aws,random.
var commaList = lazyregexp.New(`^[\w./-]+(,[\w./-]+)+$`)

// splitUpgrade splits the value of --upgrade into a source and an optional exact version or commit. It does not split at the colons of a
// URL. It fails, with advice, for a version range, a comma-separated list, or a spelling such as SOURCE@VERSION.
func splitUpgrade(text string, request *fact.Request) (name, version string, err error) {
	if parts := otherSpelling.FindStringSubmatch(text); parts != nil {
		return "", "", fmt.Errorf("write --upgrade=%s:%s for that version, or --upgrade=%[1]s for the newest allowed one",
			parts[1], cmp.Or(parts[2], "VERSION"))
	}
	if commaList.MatchString(text) {
		return "", "", fmt.Errorf("repeat the flag: --upgrade=%s", strings.ReplaceAll(text, ",", " --upgrade="))
	}
	name, version = config.SplitEntry(text)
	mayBeCommit := module.IsCommit(version) || name != text && strings.Contains(name, "ref=") // unlike the path in git@HOST:REPOSITORY
	if source, _ := module.ParseSource(name, request.Tool); mayBeCommit && source.IsGit() {
		return name, strings.ToLower(version), checkCommit(source, version)
	}
	if name == text || !fact.IsRegistryModule(moduleSource(text, request)) {
		return text, "", nil
	}
	v, err := provider.ParseVersion(strings.TrimPrefix(version, "v"))
	if err != nil || v.IsUnspecified() {
		return "", "", fmt.Errorf("expected an exact version, as in %s:1.2.3", module.Shown(name))
	}
	return name, v.String(), nil
}

// checkCommit validates --upgrade=SOURCE:COMMIT. It fails unless the source's ref may be a branch, and commit looks like a commit ID.
func checkCommit(source module.Source, commit string) error {
	switch {
	case !source.MayBeBranch():
		return pin.ErrNoBranch
	case !module.IsCommit(commit):
		return errors.New("expected a commit ID of at least 7 hexadecimal digits after the colon")
	}
	return nil
}

// moduleSource returns the package of the remote module that text names, or "" if text names none. A text such as example.com/acme/widget
// could also be a provider's address, and then counts as a module only if the manifest has that module.
func moduleSource(text string, request *fact.Request) string {
	source, err := module.ParseSource(text, request.Tool)
	if err != nil {
		return ""
	}
	isWanted := func(m fact.Module) bool {
		wanted, err := module.ParseSource(m.Source, request.Tool)
		return err == nil && wanted.Package == source.Package
	}
	first, _, _ := strings.Cut(text, "/")
	mayBeHost := strings.ContainsAny(first, ".:") || first == "localhost"
	if _, err := provider.ParseAddress(text, request.Tool); err == nil && (mayBeHost || !source.IsRegistry()) &&
		!slices.ContainsFunc(request.Modules, isWanted) {
		return ""
	}
	return source.Package
}
