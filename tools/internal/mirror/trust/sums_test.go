package trust

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/trustfixtures"
	"rules_tf_mirror/tools/internal/format/provider"
)

const (
	linuxZip  = "terraform-provider-widget_1.4.0_linux_amd64.zip"
	darwinZip = "terraform-provider-widget_1.4.0_darwin_arm64.zip"
)

func TestReadSums(t *testing.T) {
	t.Parallel()
	a, b, c := strings.Repeat("a1", 32), hash("b"), hash("c")
	both := map[provider.Platform]string{linux: a, darwin: b}
	one := map[provider.Platform]string{linux: a}
	line := func(hash, name string) string { return hash + "  " + name + "\n" }
	good := line(a, linuxZip) + line(b, darwinZip)
	for name, test := range map[string]struct {
		document string
		packages map[provider.Platform]string
		other    []string
	}{
		"plain":                  {good, both, nil},
		"no newline at the end":  {strings.TrimSpace(good), both, nil},
		"CR LF":                  {strings.ReplaceAll(good, "\n", "\r\n"), both, nil},
		"tabs and many spaces":   {"\t" + strings.ReplaceAll(good, "  ", "\t     "), both, nil},
		"blank lines":            {"\n" + strings.ReplaceAll(good, "\n", "\n\n \r\n"), both, nil},
		"odd lines":              {"hello\nxyz  README\n" + good, both, nil},
		"upper-case digits":      {line(strings.ToUpper(a), linuxZip), one, nil},
		"v before the version":   {line(a, strings.Replace(linuxZip, "1.4.0", "v1.4.0", 1)), one, nil},
		"a field after the name": {line(a, linuxZip+"  note"), one, nil},
		"the same line twice":    {line(a, linuxZip) + line(a, linuxZip), one, nil},
		"another kind of file":   {line(a, linuxZip) + line(c, linuxZip+".sbom"), one, []string{c}},
		"another version":        {line(b, strings.Replace(linuxZip, "1.4.0", "1.4.0-rc1", 1)), nil, []string{b}},
		"another provider":       {line(b, strings.Replace(linuxZip, "widget", "widget_x", 1)), nil, []string{b}},
		"two hashes":             {line(a, linuxZip) + line(b, linuxZip), one, []string{b}},
		"three hashes": {
			line(a, linuxZip) + line(b, linuxZip) + line(c, linuxZip), one, []string{b, c},
		},
		"short hash":                  {line(a[:62], linuxZip), nil, nil},
		"long hash":                   {line(a+"00", linuxZip), nil, nil},
		"no hex":                      {line(strings.Repeat("z", 64), linuxZip), nil, nil},
		"byte order mark":             {"\ufeff" + line(a, linuxZip), nil, nil},
		"star":                        {line(a, "*"+linuxZip), nil, []string{a}},
		"dot and slash":               {line(a, "./"+linuxZip), nil, []string{a}},
		"a folder":                    {line(a, `dist\`+linuxZip), nil, []string{a}},
		"a star beside the plain one": {line(a, linuxZip) + line(b, "*"+linuxZip), one, []string{b}},
		"a web page":                  {"<!DOCTYPE html>\n<html><body>Sign in</body></html>\n", nil, nil},
		"empty":                       {"", nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := readSums([]byte(test.document), stemPrefix+"widget", version("1.4.0"))
			if !maps.Equal(got.packages, test.packages) || !slices.Equal(got.other, test.other) {
				t.Errorf("%v, %v", got.packages, got.other)
			}
		})
	}
}

// What is bound to a platform is what the tools find under that file name (R-AUTH-5, R-AUTH-6), in lists put
// together by chance.
func TestSumsAgreeWithTools(t *testing.T) {
	t.Parallel()
	chance := rand.New(rand.NewPCG(3, 14))
	some := func() string { return strings.Repeat(fmt.Sprintf("%02x", chance.IntN(3)), 32) }
	lines := []func() string{
		func() string { return some() + "  " + linuxZip },
		func() string { return some() + "  " + darwinZip },
		func() string { return strings.ToUpper(some()) + "\t" + darwinZip + "\r" },
		func() string { return some() + "  terraform-provider-widget_1.4.0_manifest.json" },
		func() string { return some() + "  terraform-provider-widget_1.3.0_linux_amd64.zip" },
		func() string { return some() + "  " + linuxZip + ".sig" },
		func() string { return some()[:60] + "  README.md" },
		func() string { return "" }, func() string { return "# comment" }, some,
	}
	for range 5000 {
		var document string
		for range chance.IntN(6) {
			document += lines[chance.IntN(len(lines))]() + "\n"
		}
		got := readSums([]byte(document), stemPrefix+"widget", version("1.4.0"))
		for platform, name := range map[provider.Platform]string{linux: linuxZip, darwin: darwinZip} {
			if want := lookUp([]byte(document), name); got.packages[platform] != want {
				t.Fatalf("%s has %q, the tools find %q in\n%s", platform, got.packages[platform], want, document)
			}
		}
	}
}

// lookUp is what terraform does: the first line whose second field is the name.
func lookUp(document []byte, name string) string {
	for line := range bytes.SplitSeq(document, []byte("\n")) {
		if fields := bytes.Fields(line); len(fields) > 1 && string(fields[1]) == name {
			decoded, err := hex.DecodeString(string(fields[0]))
			if err != nil {
				return "" // terraform refuses the list
			}
			return hex.EncodeToString(decoded)
		}
	}
	return ""
}

// The name of a package and its platform belong together, for odd but valid versions and types too.
func TestPlatformOf(t *testing.T) {
	t.Parallel()
	for _, providerType := range []string{"widget", "google-beta", "a"} {
		for _, number := range []string{"1.4.0", "0.0.1-alpha.1", "2.0.0+build.5"} {
			name := fileName(providerType, version(number), linux.String())
			if got, ok := platformOf(name, stemPrefix+providerType, number); !ok || got != linux {
				t.Errorf("%s: %v, %v", name, got, ok)
			}
			if _, ok := platformOf(name, stemPrefix+providerType+"x", number); ok {
				t.Errorf("%s is taken for another type", name)
			}
		}
	}
	for _, name := range []string{
		"terraform-provider-widget_vv1.4.0_linux_amd64.zip",
		"terraform-provider-widget_1.4.0_linux.zip",
		"terraform-provider-widget_1.4.0_linux_amd64_v2.zip",
		"terraform-provider-widget_1.4.0_Linux_amd64.zip",
		"terraform-provider-widget_1.4.0__amd64.zip",
		"terraform-provider-widget_1.4.0_linux_amd64",
		"terraform-provider-widget_1.4.0_../_x.zip",
		"widget_1.4.0_linux_amd64.zip", "1.4.0_linux_amd64.zip", "",
	} {
		if platform, ok := platformOf(name, stemPrefix+"widget", "1.4.0"); ok {
			t.Errorf("%q is taken for %s", name, platform)
		}
	}
}

// Hostile lists cost no more than their length, and end up in no message as a whole.
func TestHostileSums(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", maxSums/2)
	for _, document := range []string{
		long + "  " + linuxZip,
		hash("a") + "  " + long + "/" + linuxZip,
		hash("a") + "  terraform-provider-" + long + "_1.4.0_linux_amd64.zip",
		hash("a") + "  terraform-provider-gad\x1bget_v1.3.0_linux_amd64.zip",
		strings.Repeat("\n", maxSums),
		strings.Repeat("a b\n", maxSums/4),
	} {
		got := readSums([]byte(document), stemPrefix+"widget", version("1.4.0"))
		if text := got.files(); len(text) > 500 || strings.ContainsRune(text, '\x1b') {
			t.Errorf("message of %d bytes", len(text))
		}
	}
}

// FuzzReadSums: a platform has the hash that the tools find for it, if that is one, whatever else the list holds.
func FuzzReadSums(f *testing.F) {
	for _, fixture := range trustfixtures.All() {
		if fixture.Sums != nil {
			f.Add([]byte(*fixture.Sums))
		}
	}
	f.Add([]byte(strings.Repeat("A1", 32) + "\t" + linuxZip + " note\r\n\x00\n" + hash("b") + "  *" + darwinZip))
	f.Fuzz(func(t *testing.T, document []byte) {
		got := readSums(document, stemPrefix+"widget", version("1.4.0"))
		for platform, name := range map[provider.Platform]string{linux: linuxZip, darwin: darwinZip} {
			if want := lookUp(document, name); provider.IsSHA256(want) && got.packages[platform] != want {
				t.Errorf("%s has %q, the tools find %q", platform, got.packages[platform], want)
			}
		}
	})
}
