package terragrunt

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
)

// The default of a get_env counts in the ref, the version or the path of a source, as in ?ref=${get_env("REF", "v1")}. Anywhere else it
// may be a token, and stays unknown. Functions can take a default apart or encode it, so the source is evaluated once more without
// any default. Whatever that run also yields cannot have come from one.

// envMode says what a get_env with a default returns.
type envMode int

const (
	unknownEnv    envMode = iota
	defaultEnv            // the default
	maskedEnv             // a placeholder, which also stands for whatever cannot be evaluated with it
	processEnv            // what Terragrunt gets
	envModesCount         // for arrays
)

func (c *calls) getEnv(name string, others []cty.Value) (cty.Value, error) {
	if c.env == processEnv {
		if value, isSet := c.LookupEnv(name); isSet {
			return cty.StringVal(value), nil
		}
	}
	if len(others) != 1 || others[0].Type() != cty.String || others[0].IsNull() {
		return cty.NilVal, errors.New("get_env without a default")
	}
	if c.env == maskedEnv {
		return cty.StringVal(config.UnknownText), nil
	}
	return others[0], nil
}

// masked completes the value of an expression for maskedEnv. A string keeps its other parts if one fails, as a lookup by a default does.
func (s *scope) masked(expr hcl.Expression, value cty.Value) result {
	if !value.IsKnown() {
		value = cty.StringVal(field{scope: s, expr: expr}.outline())
	}
	return result{value: value}
}

// textIn is text for another mode.
func (f field) textIn(mode envMode) Value {
	r := f.scope.run
	invalid := r.invalid
	r.env = mode
	defer func() { r.env, r.invalid = unknownEnv, invalid }()
	return f.text()
}

// withDefaults returns the value of a field with the defaults of get_env, if isSafe accepts it beside the masked one. It stays
// unknown if the environment overrides a default: it is not what was locked, and the lock may have it only for other directories.
func (f field) withDefaults(isSafe func(text, masked string) bool) Value {
	strict := f.text()
	if !strict.Unknown.IsSet() || f.scope == nil || f.failure.IsSet() || f.scope.env != unknownEnv {
		return strict
	}
	v := f.textIn(defaultEnv)
	if v.Text == "" || !isSafe(v.Text, f.textIn(maskedEnv).Text) {
		return strict
	}
	if f.scope.LookupEnv != nil && f.textIn(processEnv) != v {
		strict.Unknown = unsupported("an environment variable that overrides the locked default")
		return strict
	}
	return v
}

// source evaluates the source of a terraform, unit or stack block.
func (f field) source() Value {
	v := f.withDefaults(addsOnlyRevisionAndPath)
	if v.Unknown.Kind == Unsupported && f.scope != nil && !f.failure.IsSet() && f.scope.env == unknownEnv {
		v.Unknown.IsLogin = hasUnknownLogin(f.textIn(maskedEnv).Text)
	}
	return v
}

// hasUnknownLogin reports whether a masked source has an unknown part before the "@" of its login, or in an argument that may be a token.
func hasUnknownLogin(masked string) bool {
	address, query, _ := strings.Cut(masked, "?")
	login := address[:strings.LastIndex(address, "@")+1]
	isUnknown := func(text string) bool { return strings.Contains(text, config.UnknownText) }
	return isUnknown(login) || slices.ContainsFunc(strings.Split(query, "&"), func(argument string) bool {
		return !isRevision(argument) && isUnknown(argument)
	})
}

// isRevision reports whether an argument of a URL, as NAME=VALUE, selects a ref or a version.
func isRevision(argument string) bool {
	return strings.HasPrefix(argument, "ref=") || strings.HasPrefix(argument, "version=")
}

// version evaluates the attribute beside such a source.
func (f field) version() Value { return f.withDefaults(func(_, _ string) bool { return true }) }

// addsOnlyRevisionAndPath reports whether a source is clearly a path, or the masked one has its scheme, login, host and other arguments.
func addsOnlyRevisionAndPath(source, masked string) bool {
	if strings.HasPrefix(source, ".") || filepath.IsAbs(source) {
		return true
	}
	address, query, _ := strings.Cut(source, "?")
	start := 0
	if i := strings.Index(address, "://"); i >= 0 {
		start = i + len("://")
	}
	start = max(start, strings.LastIndex(address, "@")) // a password may have a slash
	if end := strings.Index(address[start:], "/"); end >= 0 {
		address = address[:start+end]
	}
	_, maskedQuery, _ := strings.Cut(masked, "?")
	known := strings.Split(maskedQuery, "&")
	mayBeToken := func(argument string) bool {
		return argument != "" && !isRevision(argument) && !slices.Contains(known, argument)
	}
	return strings.HasPrefix(masked, address) && !slices.ContainsFunc(strings.Split(query, "&"), mayBeToken)
}
