package cliconfig

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

// TestTokenVariables: in a variable's name, __ stands for a hyphen and _ for a dot.
func TestTokenVariables(t *testing.T) {
	t.Parallel()
	for name, host := range map[string]string{
		"app_terraform_io":         "app.terraform.io",
		"APP_Terraform.IO":         "app.terraform.io",
		"my__host_example_com":     "my-host.example.com",
		"xn____bcher__kva_example": "xn--bcher-kva.example",
		"xn--bcher-kva.example":    "xn--bcher-kva.example",
		"BÜCHER_example":           "xn--bcher-kva.example",
		"localhost:8443":           "localhost:8443",
		"LOCALHOST:08443":          "localhost:8443",
		"example_com_443":          "example.com.443",
		"a___b":                    "",
		"_x":                       "",
		"":                         "",
	} {
		c := Load(provider.Terraform, linux(nil, "TF_TOKEN_"+name+"=s3cret", "tf_token_other_example=x"))
		if token, ok := c.tokens[host]; ok != (host != "") || len(c.tokens) > 1 || ok && token.Reveal() != "s3cret" {
			t.Errorf("%s is for %v, want %q", name, c.tokens, host)
		}
	}
	c := Load(provider.Terraform, linux(nil, "TF_TOKEN_a_example=first", "TF_TOKEN_a.example=second"))
	if got := c.tokens["a.example"].Reveal(); got != "second" { // the later one wins
		t.Errorf("of two variables %q counts", got)
	}
}

// TestToken: variable, block, helper, and what Explain says after a 401. Nothing says the token itself.
func TestToken(t *testing.T) {
	t.Parallel()
	s := linux(map[string]string{rc: `
		credentials "env.example" { token = "block" }
		credentials "empty-env.example" { token = "block" }
		credentials "block.example" { token = "s3cret" }
		credentials "empty-block.example" {}
		credentials_helper "x" {}`},
		"TF_TOKEN_env_example=s3cret", "TF_TOKEN_empty__env_example=",
		"TF_TOKEN_line_example=s3cret\n")
	c := Load(provider.Terraform, s)
	for _, test := range []struct{ host, want, explanation string }{
		{"env.example", "s3cret", "the token of TF_TOKEN_env_example was sent and refused; check"},
		{"block.example", "s3cret", `the token of credentials "block.example" in ` + rc + " was sent and refused"},
		{"empty-env.example", "", "no token was sent: TF_TOKEN_empty__env_example is empty"},
		{"empty-block.example", "", `no token was sent: credentials "empty-block.example" in ` + rc + " is empty"},
		{"other.example", "", "no token was sent: the credentials helper x is not installed"},
	} {
		token, err := c.Token(context.Background(), test.host)
		text := token.Explain(test.host, token.Reveal() != "")
		if err != nil || token.Reveal() != test.want {
			t.Errorf("%s: %q, %v; want %q", test.host, token.Reveal(), err, test.want)
		}
		if !strings.Contains(text, test.explanation) || strings.Contains(text, "s3cret") {
			t.Errorf("%s: %q, want %q", test.host, text, test.explanation)
		}
	}
	_, err := c.Token(context.Background(), "line.example")
	wantNoCredentials(t, err, "TF_TOKEN_line_example")
	for host, want := range map[string]string{
		"my-host.example": "no token was sent; set the environment variable TF_TOKEN_my__host_example, or",
		"localhost:8443":  `no token was sent; write credentials "localhost:8443"`,
	} {
		token, err := new(Config).Token(context.Background(), host)
		if text := token.Explain(host, false); err != nil || !strings.Contains(text, want) {
			t.Errorf("nothing configured: %v, %q", err, text)
		}
	}
}

// TestTokenHides: a token prints itself nowhere, and a withheld one is gone.
func TestTokenHides(t *testing.T) {
	t.Parallel()
	token := newToken("s3cret", "TF_TOKEN_x")
	for _, verb := range []string{"%s", "%v", "%+v", "%#v", "%q", "%x", "%d"} {
		text := fmt.Sprintf(verb+verb+verb, token, &token, struct{ T Token }{token})
		if strings.Contains(text, "s3cret") || strings.Contains(text, "733363726574") {
			t.Errorf("%s prints %s", verb, text)
		}
	}
	kept := token.Withheld("because")
	if text := kept.Explain("a.example", false); kept.Reveal() != "" || text != "no token was sent: because" {
		t.Errorf("withheld: %q, %q", kept.Reveal(), text)
	}
	if none := (Token{}); none.Withheld("because") != none {
		t.Error("a missing token gets a reason that is not its own")
	}
}
