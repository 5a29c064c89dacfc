package functions

import (
	"encoding/base64"
	"errors"
	"hash"
	"net"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"
	"github.com/zclconf/go-cty/cty/function/stdlib"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/ianaindex"
)

func transform(apply func(string) string) function.Function {
	return define(cty.String, func(args []cty.Value) (cty.Value, error) {
		return cty.StringVal(apply(args[0].AsString())), nil
	}, cty.String)
}

func predicate(test func(s, part string) bool) function.Function {
	return define(cty.Bool, func(args []cty.Value) (cty.Value, error) {
		return cty.BoolVal(test(args[0].AsString(), args[1].AsString())), nil
	}, cty.String, cty.String)
}

func digest(algorithm func() hash.Hash, encode func([]byte) string) function.Function {
	return transform(func(s string) string {
		h := algorithm()
		h.Write([]byte(s))
		return encode(h.Sum(nil))
	})
}

var replace = define(cty.String, func(args []cty.Value) (cty.Value, error) {
	old := args[1].AsString()
	if isPattern := len(old) > 1 && old[0] == '/' && old[len(old)-1] == '/'; isPattern {
		return stdlib.RegexReplace(args[0], cty.StringVal(old[1:len(old)-1]), args[2])
	}
	return stdlib.Replace(args[0], args[1], args[2])
}, cty.String, cty.String, cty.String)

var errEncoding = errors.New("invalid encoding")

var base64Decode = define(cty.String, func(args []cty.Value) (cty.Value, error) {
	text, err := base64.StdEncoding.DecodeString(args[0].AsString())
	if err != nil || !utf8.Valid(text) {
		return cty.NilVal, errEncoding
	}
	return cty.StringVal(string(text)), nil
}, cty.String)

var textEncodeBase64 = define(cty.String, func(args []cty.Value) (cty.Value, error) {
	charset, err := findCharset(args[1])
	if err != nil {
		return cty.NilVal, err
	}
	encoded, err := charset.NewEncoder().Bytes([]byte(args[0].AsString()))
	return cty.StringVal(base64.StdEncoding.EncodeToString(encoded)), err
}, cty.String, cty.String)

var textDecodeBase64 = define(cty.String, func(args []cty.Value) (cty.Value, error) {
	charset, err := findCharset(args[1])
	if err != nil {
		return cty.NilVal, err
	}
	encoded, err := base64.StdEncoding.DecodeString(args[0].AsString())
	if err != nil {
		return cty.NilVal, err
	}
	text, err := charset.NewDecoder().String(string(encoded))
	if err != nil || strings.ContainsRune(text, utf8.RuneError) {
		return cty.NilVal, errEncoding
	}
	return cty.StringVal(text), nil
}, cty.String, cty.String)

func findCharset(name cty.Value) (encoding.Encoding, error) {
	charset, err := ianaindex.IANA.Encoding(name.AsString())
	if err != nil || charset == nil { // nil: registered, but not implemented
		return nil, errEncoding
	}
	return charset, nil
}

var timeCompare = define(cty.Number, func(args []cty.Value) (cty.Value, error) {
	var times [2]time.Time
	for i, arg := range args {
		if err := times[i].UnmarshalText([]byte(arg.AsString())); err != nil {
			return cty.NilVal, err
		}
	}
	return cty.NumberIntVal(int64(times[0].Compare(times[1]))), nil
}, cty.String, cty.String)

var cidrNetmask = define(cty.String, func(args []cty.Value) (cty.Value, error) {
	_, network, err := net.ParseCIDR(args[0].AsString())
	if err != nil || len(network.Mask) != net.IPv4len {
		return cty.NilVal, errors.New("not an IPv4 network")
	}
	return cty.StringVal(net.IP(network.Mask).String()), nil
}, cty.String)
