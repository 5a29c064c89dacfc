package tfversions

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// File has the records of one file, by their directories relative to that file. The key of the directory's own record is ".".
type File map[string]*Record

const header = "# Written by tflock. Commit this file. " +
	"Each version repeats the id, so that Git cannot merge another directory's upgrade here.\n"

// sectionTypes are the block types of the roles.
var sectionTypes = map[Role]string{Directory: "directory", SharedModule: "shared_module", GeneratedUnit: "generated_unit"}

func sectionHeading(role Role, dir string) string { return sectionTypes[role] + " " + quote(dir) }

// Format returns the text of the file. Sources omit the default host of the tool.
func (f File) Format(tool provider.Tool) []byte {
	w := writer{Buffer: bytes.NewBufferString(header), tool: tool}
	if own := f["."]; own != nil {
		w.record(own)
	}
	for _, dir := range slices.Sorted(maps.Keys(f)) {
		if dir != "." {
			w.nest(sectionHeading(f[dir].Role, dir), func(w writer) { w.record(f[dir]) })
		}
	}
	return w.Bytes()
}

// writer formats as hclwrite would, which takes ten times as long.
type writer struct {
	*bytes.Buffer
	tool   provider.Tool
	indent string
}

func (w writer) nest(heading string, body func(writer)) {
	if !bytes.HasSuffix(w.Bytes(), []byte("{\n")) {
		w.WriteString("\n")
	}
	fmt.Fprintf(w, "%s%s {\n", w.indent, heading)
	body(writer{w.Buffer, w.tool, w.indent + "  "})
	fmt.Fprintf(w, "%s}\n", w.indent)
}

func (w writer) record(r *Record) {
	fmt.Fprintf(w, "%sid = %q\n", w.indent, r.ID)
	if r.IsUnlocked {
		fmt.Fprintf(w, "\n%ssource_locked = false\n", w.indent)
	}
	w.blocks(r.Blocks, r.ID)
	if len(r.Unit) > 0 {
		w.nest("unit", func(w writer) { w.blocks(r.Unit, r.ID) })
	}
	for _, name := range slices.Sorted(maps.Keys(r.Targets)) {
		w.nest("target "+quote(name), func(w writer) { w.blocks(r.Targets[name], r.ID) })
	}
}

func (w writer) blocks(all Blocks, id string) {
	for _, b := range all {
		label, ref := cutRef(b.Source)
		if len(all.Of(fact.Counterpart(b.Source, w.tool))) == 0 { // otherwise a switch of tools would give both the same source
			label = strings.TrimPrefix(label, w.tool.DefaultHost()+"/")
		}
		heading := "module " + quote(label)
		if b.Kind == fact.OfProvider {
			heading = "provider " + quote(label)
		}
		w.nest(heading, func(w writer) { w.attributes(b, ref, id) })
	}
}

// attributes puts an empty line before those that say nothing about the version. So Git merges a new call with an upgrade, and neither
// realigns the other's line.
func (w writer) attributes(b Block, ref, id string) {
	switch {
	case fact.IsRegistryModule(b.Source):
		fmt.Fprintf(w, "%sversion = %q # %s\n", w.indent, b.Version, id)
	case b.Version != "" && ref != "":
		fmt.Fprintf(w, "%sref    = %s\n%[1]scommit = %[3]q # %s\n", w.indent, quote(ref), b.Version, id)
	case b.Version != "":
		fmt.Fprintf(w, "%scommit = %q # %s\n", w.indent, b.Version, id)
	case ref != "":
		fmt.Fprintf(w, "%sref = %s # %s\n", w.indent, quote(ref), id)
	}
	w.sites("calls", b.Calls)
	w.sites("local_calls", b.LocalCalls)
	if mark := marks[b.State]; mark != "" {
		fmt.Fprintf(w, "\n%s%s = true\n", w.indent, mark)
	}
}

func (w writer) sites(name string, sites []string) {
	quoted := xslices.Map(sites, quote)
	if len(quoted) > 0 {
		fmt.Fprintf(w, "\n%s%s = [%s]\n", w.indent, name, strings.Join(quoted, ", "))
	}
}

// marks are the attributes of the states.
var marks = map[State]string{Kept: "kept_for_state", Removed: "removed"}

func quote(text string) string { return string(hclwrite.TokensForValue(cty.StringVal(text)).Bytes()) }

// cutRef takes the ref out of a Git source, unless joinRef would not restore the source.
func cutRef(source string) (rest, ref string) {
	address, query, _ := strings.Cut(source, "?")
	arguments := strings.Split(query, "&")
	i := slices.IndexFunc(arguments, func(argument string) bool { return strings.HasPrefix(argument, "ref=") })
	if i < 0 || !strings.HasPrefix(address, "git::") {
		return source, ""
	}
	ref = strings.TrimPrefix(arguments[i], "ref=")
	rest = strings.TrimSuffix(address+"?"+strings.Join(slices.Delete(arguments, i, i+1), "&"), "?")
	if joinRef(rest, ref) != source {
		return source, ""
	}
	return rest, ref
}

func joinRef(source, ref string) string {
	if ref == "" {
		return source
	}
	address, query, _ := strings.Cut(source, "?")
	arguments := append(strings.FieldsFunc(query, func(r rune) bool { return r == '&' }), "ref="+ref)
	slices.Sort(arguments)
	return address + "?" + strings.Join(arguments, "&")
}

// Equal reports whether two files would be formatted alike.
func (f File) Equal(other File) bool {
	return maps.EqualFunc(f, other, func(a, b *Record) bool {
		return a.ID == b.ID && a.Role == b.Role && a.SaysAlike(b)
	})
}

// SaysAlike reports whether two records give a run the same versions.
func (r *Record) SaysAlike(other *Record) bool {
	isSame := r.IsUnlocked == other.IsUnlocked && r.Blocks.Equal(other.Blocks)
	return isSame && r.Unit.Equal(other.Unit) && maps.EqualFunc(r.Targets, other.Targets, Blocks.Equal)
}

// HasRival reports whether a conflict is still undecided, which the text of the file cannot express.
func (f File) HasRival() bool {
	hasRival := func(b Block) bool { return b.Rival != "" }
	return xslices.Any(maps.Values(f), func(r *Record) bool { return slices.ContainsFunc(r.Parts(), hasRival) })
}
