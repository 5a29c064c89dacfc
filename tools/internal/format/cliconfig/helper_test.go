package cliconfig

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// TestFindHelper: which program is chosen.
func TestFindHelper(t *testing.T) {
	t.Parallel()
	const dir, x = "/home/u/.terraform.d/plugins/", "terraform-credentials-x"
	for _, test := range []struct{ there, want string }{ // separated by spaces

		{x, x},
		{"linux_arm64/" + x + " linux_amd64/" + x, "linux_amd64/" + x},
		{"terraform-credentials-X.exe", "terraform-credentials-X.exe"},
		{x + " " + x + "_v1.9.0 linux_amd64/" + x + "_v1.10.0_x4 " + x + "_vnew", "linux_amd64/" + x + "_v1.10.0_x4"},
		{"linux_amd64/" + x + " " + x, x}, // of equals, the first directory's
		{x + "/directory " + x + "y x terraform-provider-x", ""},
	} {
		files := map[string]string{rc: useHelper}
		for name := range strings.FieldsSeq(test.there) {
			files[dir+name] = ""
		}
		c := Load(provider.Terraform, linux(files))
		got := strings.TrimPrefix(c.helper.program, dir)
		if got != test.want || len(c.Warnings) > 0 != (test.want == "") {
			t.Errorf("%s: found %q, want %q; warnings %v", test.there, got, test.want, c.Warnings)
		}
	}
}

// asHelper as first argument turns this test binary into a credentials helper, so that the tests need no shell.
const asHelper = "act-as-credentials-helper"

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == asHelper {
		os.Exit(actAsHelper(os.Args[2], os.Args[3], os.Args[4:]))
	}
	os.Exit(isolate.Run(m))
}

// actAsHelper behaves as the mode says and notes each call in the log.
func actAsHelper(mode, log string, args []string) int {
	file, err := os.OpenFile(log, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return 99
	}
	fmt.Fprintln(file, strings.Join(args, " "))
	file.Close()
	switch mode {
	case "half": // a good answer, and a failure all the same
		fmt.Fprintln(os.Stderr, "token: s3cret")
		fmt.Println(`{"token": "s3cret"}`)
		return 3
	case "noisy": // a good helper may say what it likes on its standard error
		fmt.Fprintln(os.Stderr, "using s3cret")
		fmt.Println(`{"token": "t0k"}`)
	case "stdin": // asks; the answer never comes
		answer, _ := io.ReadAll(os.Stdin)
		fmt.Printf(`{"token": "got %d bytes"}`, len(answer))
	case "hang":
		fmt.Println("s3cret")
		time.Sleep(time.Hour)
	case "environ":
		fmt.Printf(`{"token": %q}`, os.Getenv("HELPER_TEST"))
	case "fails for a.example":
		if args[len(args)-1] == "a.example" {
			return 1
		}
		fmt.Print(`{"token": "t0k"}`)
	default:
		fmt.Print(mode)
	}
	return 0
}

// withHelper is a configuration with a helper of the mode, and the log of its calls.
func withHelper(t *testing.T, mode string, args ...string) (c *Config, calls func() []string) {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	log := filepath.Join(t.TempDir(), "log")
	c = load("")
	c.system.Environ = append(os.Environ(), "HELPER_TEST=there")
	c.helper = &helper{name: "test", program: program, args: append([]string{asHelper, mode, log}, args...)}
	return c, func() []string {
		text, _ := os.ReadFile(log)
		return strings.Split(strings.TrimSpace(string(text)), "\n")
	}
}

// wantNoCredentials checks the kind of an error, and that it holds no token.
func wantNoCredentials(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || fact.KindOf(err) != fact.NoCredentials || !strings.Contains(err.Error(), want) {
		t.Errorf("error %v, want one of kind credentials with %q", err, want)
	} else if strings.Contains(err.Error(), "s3cret") {
		t.Errorf("the error holds a secret: %v", err)
	}
}

// TestHelper: good and hostile helpers. Each runs once, whatever the outcome.
func TestHelper(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ mode, token, err string }{
		{`{"token": "t0k", "user": "x"}` + "\n", "t0k", ""},
		{`{}`, "", ""},
		{`null`, "", ""},
		{`{"token": 5}`, "", ""},
		{`{"token": ""}`, "", ""},
		{"environ", "there", ""},
		{"noisy", "t0k", ""},
		{"stdin", "got 0 bytes", ""},
		{"half", "", "exit status 3"},
		{"", "", "one JSON object"},
		{"s3cret", "", "one JSON object"},
		{`["s3cret"]`, "", "one JSON object"},
		{`{"token": "s3cret"}{}`, "", "one JSON object"},
		{`{"token": "s3cret`, "", "one JSON object"},
	} {
		t.Run(test.mode, func(t *testing.T) {
			t.Parallel()
			const host = "xn--bcher-kva.example:8443"
			c, calls := withHelper(t, test.mode, "--password=s3cret", "$HOME", "a b")
			for range 2 {
				token, err := c.Token(context.Background(), host)
				if test.err != "" {
					wantNoCredentials(t, err, test.err)
				} else if err != nil || token.Reveal() != test.token {
					t.Fatalf("token %q, %v; want %q", token.Reveal(), err, test.token)
				}
				if text := token.Explain(host, false); test.err == "" && !strings.Contains(text, "helper test") {
					t.Errorf("explanation %q", text)
				}
			}
			if got := calls(); !slices.Equal(got, []string{"--password=s3cret $HOME a b get " + host}) {
				t.Errorf("calls %q, want one", got)
			}
		})
	}
}

// TestHelperStops: a helper that never ends is stopped with the context.
func TestHelperStops(t *testing.T) {
	t.Parallel()
	stopped := errors.New("stopped from outside")
	c, calls := withHelper(t, "hang")
	ctx, cancel := context.WithCancelCause(context.Background())
	go func() {
		for calls()[0] == "" { // until it runs
			time.Sleep(time.Millisecond)
		}
		cancel(stopped)
	}()
	if _, err := c.Token(ctx, "a.example"); !errors.Is(err, stopped) {
		t.Errorf("error %v, want the cause of the context's end", err)
	}
	c.helper.program = filepath.Join(t.TempDir(), "none")
	_, err := c.Token(context.Background(), "c.example")
	wantNoCredentials(t, err, "no such file")
}

// TestHelperOncePerHost: many providers of two hosts make two calls, and one host's failure is not the other's.
func TestHelperOncePerHost(t *testing.T) {
	t.Parallel()
	c, calls := withHelper(t, "fails for a.example")
	var group sync.WaitGroup
	for range 10 {
		for _, host := range []string{"a.example", "b.example"} {
			group.Go(func() {
				token, err := c.Token(context.Background(), host)
				if good := host == "b.example"; (err == nil) != good || good && token.Reveal() != "t0k" {
					t.Errorf("%s: %q, %v", host, token.Reveal(), err)
				}
			})
		}
	}
	group.Wait()
	if got := calls(); len(got) != 2 {
		t.Errorf("calls %q, want one per host", got)
	}
}
