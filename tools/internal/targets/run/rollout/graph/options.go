package graph

import (
	"context"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// neutralOptions change no output. Many rc files set them for `run` alone.
var neutralOptions = []string{
	"build_runfile_links", "build_runfile_manifests", "check_visibility", "enable_runfiles", "run_under", "test_env",
}

// Options returns the options of a configuration, or nil. The server forgets them at a build with other flags, or even at a query, so
// they are kept for the next run of a --script_path.
func (b *Bazel) Options(ctx context.Context, id string) (options map[string]string) {
	if id == "" {
		return nil
	}
	kept := filepath.Join(b.OutputBase, "tf-configurations", id+".json")
	if fsutil.LoadJSON(kept, &options); options != nil {
		return options
	}
	text, err := b.Command(ctx, "config", "--output=json", id).Output()
	if err != nil {
		return nil
	}
	if options = parseOptions(text); options != nil && b.OutputBase != "" {
		_ = fsutil.SaveJSON(kept, options) // without it, the next run compares the checksums
	}
	return options
}

func parseOptions(text []byte) map[string]string {
	var dump struct {
		FragmentOptions []struct{ Options map[string]string }
	}
	if json.Unmarshal(text, &dump) != nil || len(dump.FragmentOptions) == 0 {
		return nil
	}
	options := map[string]string{}
	for _, fragment := range dump.FragmentOptions {
		for name, value := range fragment.Options {
			isInternal := strings.Contains(name, " ")
			if variable, ok := strings.CutPrefix(name, "--define:"); ok {
				options["--define="+variable] = conceal(value)
			} else if !isInternal && !slices.Contains(neutralOptions, name) {
				options["--"+name] = conceal(value)
			}
		}
	}
	return options
}

// conceal replaces a value, which may be a secret, with its digest. A list stays a list.
func conceal(value string) string {
	elements, isList := strings.CutPrefix(value, "[")
	if !isList {
		return digest.Of(value)
	}
	var digests []string
	if elements != "]" {
		for element := range strings.SplitSeq(strings.TrimSuffix(elements, "]"), ", ") {
			digests = append(digests, digest.Of(element))
		}
	}
	return "[" + strings.Join(digests, ", ") + "]"
}
