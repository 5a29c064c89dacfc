package printable

import (
	"net/url"
	"regexp"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

func TestLine(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"registry.acme.dev: päckage ✓": "registry.acme.dev: päckage ✓",
		"a\x1b[31mb\u009b31mc":         "a [31mb 31mc",
		"a\u202eb\u2066c":              "a b c", // directional marks
		"a\r\nb\tc\u2028d\x7fe\x00f":   "a  b c d e f",
		"a\xffb":                       "a b",
		// What CI systems read as commands.
		"##vso[task.setvariable]x": "# #vso[task.setvariable]x",
		"a ##[error]x ###[x":       "a # #[error]x ## #[x",
		"${path##*/} ## a":         "${path##*/} ## a",
		"::1 localhost":            "::1 localhost",
		"::error::x":               ": :error::x",
		"\r ::set-output::x":       ": :set-output::x",
		"a::b":                     "a::b",
	} {
		if got := Line(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
	if got, want := Lines("a\x1b\n  ::b\n\t::c"), "a \n  : :b\n: :c"; got != want {
		t.Errorf("lines: got %q, want %q", got, want)
	}
}

func TestLimits(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{"päckage": "päc…", "päc": "päc", strings.Repeat("😀", 60000): "😀😀😀…"} {
		if got := Short(text, 3); got != want {
			t.Errorf("%.20q: got %q, want %q", text, got, want)
		}
	}
	for text, want := range map[string]string{
		"1.2\n\x1b\u202e": `"1.2\n\x1b\u202e"`, "123456789": `"12345678"…`, "1234567é9": `"1234567é"…`,
	} {
		if got := Quote(text, 8); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	long := Message("begin " + strings.Repeat("x", 200000) + "\nrun `this`")
	if utf8.RuneCountInString(long) > 2010 || !strings.HasPrefix(long, "begin xx") ||
		!strings.HasSuffix(long, "xx\nrun `this`") {
		t.Errorf("a long message: %.40q … %q", long, long[len(long)-20:])
	}
}

func TestURL(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("a", 101)
	for _, test := range []struct {
		text, want string
		ephemeral  bool
	}{
		{"https://h:8443/a%2Fb/c%20d.zip", "https://h:8443/a%2Fb/c%20d.zip", false},
		{"https://me:pw@h/a.zip#x", "https://h/a.zip", false},
		{"https://h/a.zip?sig=x", "https://h/a.zip", true},
		{"https://h/a.zip?", "https://h/a.zip", true},
		{"https://h/a/" + long + "/b.zip", "https://h/a/", true},
		{"https://h/" + long[1:], "https://h/" + long[1:], false},
		{"https://h/_archivist/x", "https://h/_archivist/", true},
		{"https://h/a/_archivist/v1/object/short", "https://h/a/_archivist/", true},
		{"https://h/_archivist/", "https://h/_archivist/", false},
		{"https://h/my_archivist/x", "https://h/my_archivist/x", false},
		{"https://archivist.terraform.io/v1/object/short", "https://archivist.terraform.io/", true},
		{"https://Archivist.Terraform.IO:443/short/b", "https://Archivist.Terraform.IO:443/", true},
	} {
		u, err := url.Parse(test.text)
		if err != nil {
			t.Fatal(err)
		}
		got, ephemeral := URL(u)
		if got != test.want || ephemeral != test.ephemeral {
			t.Errorf("%s: got %s, %v; want %s, %v", test.text, got, ephemeral, test.want, test.ephemeral)
		}
		if u, err = url.Parse(got); err != nil {
			t.Fatal(err)
		}
		if again, _ := URL(u); again != got {
			t.Errorf("%s, shown again, is %s", got, again)
		}
	}
}

// FuzzPrintable: whatever the text, it cannot steer a terminal or command a CI system.
func FuzzPrintable(f *testing.F) {
	for _, text := range []string{"a\x1b[0m\u202e\xff", "#\x00#[x", "\u00a0::x", "###vso[", " \n ::x"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, line := range append(strings.Split(Message(text), "\n"), Line(text), Short(text, 50)) {
			if strings.ContainsFunc(line, func(r rune) bool { return !unicode.IsPrint(r) }) {
				t.Errorf("%q is not printable", line)
			}
			if regexp.MustCompile(`##(vso)?\[|^\s*::\D`).MatchString(line) {
				t.Errorf("%q is a command", line)
			}
		}
	})
}
