package bazelrc

import (
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

func write(t *testing.T, dir, name, text string) {
	t.Helper()
	if err := fsutil.Write(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestDownloaderNotice(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ rc, imported, label string }{
		{rc: "common --downloader_config=downloader.cfg\n", label: "//:downloader.cfg"},
		{rc: "\ufeffbuild:ci --announce_rc --experimental_downloader_config 'ci/d.cfg'\r\n", label: "//:ci/d.cfg"},
		{rc: "common \\\r\n  --downloader_config=\"%workspace%/./d.cfg\" # why\n", label: "//:d.cfg"},
		{rc: "common --downloader_config=../d.cfg", label: "//:d.cfg"},
		{rc: "\ufefftry-import %workspace%/more.rc\n", imported: "import .bazelrc\ncommon --downloader_config=d.cfg", label: "//:d.cfg"},
		{rc: "try-import absent.rc\n", imported: "common --downloader_config=d.cfg"},
		{rc: "# common --downloader_config=d.cfg\ncommon --distdir=a # --downloader_config=d.cfg\n"},
		{rc: "common --downloader_config=\ncommon --distdir=a\n"},
	} {
		dir := t.TempDir()
		write(t, dir, ".bazelrc", test.rc)
		write(t, dir, "more.rc", test.imported)
		_, line, _ := strings.Cut(DownloaderNotice(dir), "downloader_config = ")
		if got := strings.Trim(line, `",`); got != test.label {
			t.Errorf("%q: label %q, want %q", test.rc, got, test.label)
		}
	}
}

func TestJVMProxy(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]string{
		"-Xmx2g -Dhttps.proxyHost=old -Dhttps.proxyHost=proxy.acme.dev -Dhttps.proxyPort=3128": "proxy.acme.dev:3128",
		"-Dhttps.proxyHost=ann:s3cret@proxy -Dhttps.proxyPassword=s3cret":                      "proxy:443",
		"-Dhttp.proxyHost=proxy -Dhttps.proxyPort=3128":                                        "",
	} {
		base := t.TempDir()
		write(t, base, "server/cmdline", strings.ReplaceAll("bazel "+flags, " ", "\x00"))
		if got := JVMProxy(filepath.Join(base, "external/tfmirror_host/tfmirror")); got != want {
			t.Errorf("%s: %q, want %q", flags, got, want)
		}
	}
}
