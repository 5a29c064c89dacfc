package starlark_test

import "testing"

func TestVerificationOfRulesTFWeakensNothing(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		tag      m
		tier     string
		refused  int // of two packages
		warnings int // one is about refused packages
	}{
		{m{"provider_verification": "auto", "tflint_plugin_verification": "off"}, "lock_file", 0, 0},
		{m{"provider_verification": "auto"}, "checksum", 2, 1},
		{m{"provider_verification": "files"}, "checksum", 2, 2},
		{m{"provider_verification": "off"}, "checksum", 0, 1},
		{m{"provider_verification": "off"}, "unsigned", 2, 2},
		{m{"provider_verification": "off", "provider_locks_strict": true}, "checksum", 2, 2},
		{m{"tflint_plugin_verification": "auto"}, "lock_file", 0, 1},
	} {
		facts := recorded(widgetSource, "1.4.0")
		verified := facts["verified/"+widgetSource+"/1.4.0"].(m)
		verified["tier"], verified["signer"] = c.tier, ""
		c.tag["platforms"], c.tag["mirror"] = twoPlatforms, l{widgetSource + ":1.4.0"}
		e := (&evaluation{t: t, tag: c.tag, facts: facts}).run()
		if len(e.errors()) != c.refused || len(e.interpreter.Printed) != c.warnings {
			t.Errorf("%v: refused %q, printed %q", c, e.errors(), e.interpreter.Printed)
		}
	}
}
