package terragrunt

import (
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

func evaluatorOf(t *testing.T, files, environment map[string]string) (e *Evaluator, top string) {
	top = fsutil.RealPath(t.TempDir())
	for name, text := range files {
		if err := fsutil.Write(filepath.Join(top, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	e = NewEvaluator(top, nil)
	e.LookupEnv = func(name string) (string, bool) {
		value, isSet := environment[name]
		return value, isSet
	}
	return e, top
}

func TestDefaultOfGetEnvCountsOnlyInRefVersionAndPath(t *testing.T) {
	const locals = "locals {\nx = get_env(\"X\", \"v1\")\n}\n"
	for source, isKnown := range map[string]bool{
		"git::https://git.acme.test/net.git?ref=@X":              true,
		"git@git.acme.test:acme/net.git//@X?depth=1&ref=@X":      true,
		"git::ssh://git@git.acme.test/@X/net.git":                true,
		"tfr:///acme/net/aws?version=@X":                         true,
		"../modules/@X":                                          true,
		"@X":                                                     false,
		"git::https://@X@git.acme.test/net.git":                  false,
		"git::https://me:a/@X@git.acme.test/net.git?ref=@X":      false,
		"git::https://@X.acme.test/net.git":                      false,
		"git::https://git.acme.test/net.git?ref=@X&sshkey=@X":    false,
		"https://acme.test/net.zip?token=${upper(local.x)}":      false,
		`git::https://git.acme.test/net.git?ref=${get_env("X")}`: false,
	} {
		for _, x := range []string{"${local.x}", `${read_terragrunt_config("../env.hcl").locals.x}`} {
			unit := locals + "terraform {\nsource = \"" + strings.ReplaceAll(source, "@X", x) + "\"\n}\n"
			e, top := evaluatorOf(t, map[string]string{"env.hcl": locals, "unit/terragrunt.hcl": unit}, nil)
			want := ""
			if isKnown {
				want = strings.ReplaceAll(source, "@X", "v1")
			}
			if u, err := e.Unit(filepath.Join(top, "unit")); err != nil || u.Source.Text != want || u.Source.Unknown.IsSet() == isKnown {
				t.Errorf("%s with %s: got %+v, %v", source, x, u.Source, err)
			}
		}
	}
}

func TestOverriddenDefaultIsUnknown(t *testing.T) {
	files := map[string]string{
		"template/terragrunt.hcl":   "terraform {\nsource = \"tfr:///acme/net/aws\"\nversion = values.v\n}\ndownload_dir = values.v\n",
		"live/terragrunt.stack.hcl": "unit \"a\" {\nsource = \"../template\"\npath = \"a\"\nvalues = { v = get_env(\"X\", \"1.0.0\") }\n}\n",
	}
	for _, c := range []struct {
		environment map[string]string
		want        string
	}{{nil, "1.0.0"}, {map[string]string{"X": "1.0.0"}, "1.0.0"}, {map[string]string{"X": "2.0.0"}, ""}, {map[string]string{"X": ""}, ""}} {
		e, top := evaluatorOf(t, files, c.environment)
		u, err := e.PortableUnit(e.Stack(filepath.Join(top, "live")).Units[0].Dir)
		if err != nil || u.Version.Text != c.want || u.Version.Unknown.IsSet() == (c.want != "") || !u.DownloadDir.Unknown.IsSet() {
			t.Errorf("%v: got %+v and %+v, %v", c.environment, u.Version, u.DownloadDir, err)
		}
	}
}

func TestDefaultOfGetEnvIsFollowedThroughFunctions(t *testing.T) {
	const net = "git::https://git.acme.test/net.git"
	const locals = `locals {
		refs = { dev = { ref = "v1" }, prod = { ref = "v2" } }
		env  = local.refs[get_env("E", "dev")]
	}
	`
	for source, want := range map[string]string{
		net + `?${get_env("X", "sas=SECRET&ref=v1")}`:                         "",
		net + `?sas=${substr(get_env("X", "SECRETxx"), 0, 6)}`:                "",
		net + `?sas=${split(":", get_env("X", "a:SECRET:b"))[1]}`:             "",
		net + `?sas=${base64encode(get_env("X", "a"))}&ref=${local.env.ref}`:  "",
		net + `${get_env("X", "?sas=SECRET&ref=v1")}`:                         "",
		`${get_env("X", "git::https://SECRET@git.acme.test/net.git?ref=v1")}`: "",
		`git::https://${get_env("X", "SECRET.acme.test/net.git")}`:            "",

		net + `?ref=${local.refs[get_env("E", "dev")].ref}`:     net + "?ref=v1",
		net + `?depth=1&ref=${local.env.ref}`:                   net + "?depth=1&ref=v1",
		net + `?ref=${split(":", get_env("X", "net:v1"))[1]}`:   net + "?ref=v1",
		net + `?${get_env("X", "ref=v1")}`:                      net + "?ref=v1",
		`git::https://git.acme.test${get_env("X", "/net.git")}`: net,
		`${get_env("X", "../net")}`:                             "../net",
	} {
		for _, unit := range []string{"terraform {\nsource = @\n}\n", "locals {\ns = @\n}\nterraform {\nsource = local.s\n}\n"} {
			unit = locals + strings.Replace(unit, "@", `"`+source+`"`, 1)
			e, top := evaluatorOf(t, map[string]string{"unit/terragrunt.hcl": unit}, nil)
			u, err := e.Unit(filepath.Join(top, "unit"))
			if err != nil || u.Source.Text != want || u.Source.Unknown.IsSet() == (want != "") {
				t.Errorf("%s: got %+v, %v", unit, u.Source, err)
			}
		}
	}
}

func TestUnknownLoginIsToldFromOtherUnknownParts(t *testing.T) {
	for source, want := range map[string]bool{
		"git::https://job:@X@git.acme.test/net.git?ref=v1": true,
		"git::https://@X@git.acme.test/net.git":            true,
		"https://acme.test/net.zip?token=@X":               true,
		"git::ssh://git@git.acme.test/@X.git?ref=@X":       false,
		"git::https://@X/net.git":                          false,
		"@X":                                               false,
	} {
		url := `"` + strings.ReplaceAll(source, "@X", `${get_env("X")}`) + `"`
		for _, expression := range []string{url, "local.url", `"${local.url}"`} {
			unit := "locals {\nurl = " + url + "\n}\nterraform {\nsource = " + expression + "\n}\n"
			e, top := evaluatorOf(t, map[string]string{"unit/terragrunt.hcl": unit}, nil)
			if u, err := e.Unit(filepath.Join(top, "unit")); err != nil || !u.Source.Unknown.IsSet() || u.Source.Unknown.IsLogin != want {
				t.Errorf("%s as %s: got %+v, %v", source, expression, u.Source, err)
			}
		}
	}
}
