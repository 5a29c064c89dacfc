package history

import (
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/mirror/pin"
)

func TestRestore(t *testing.T) {
	t.Parallel()
	earlier := map[string]pin.Lists{"//a:docs": {}, "//a:old_name": {Present: true, Providers: []string{"module"}}}
	for _, name := range []string{"dev", "prod"} {
		earlier["//a:"+name] = pin.Lists{IsRoot: true, Present: true, Providers: []string{name}}
	}
	for _, c := range []struct{ existing, regenerated, want string }{
		{"", "a dev prod", "//a:a=module //a:dev=dev //a:prod=prod"},
		{"old_name prod", "dev", "//a:dev=dev"},
		{"old_name", "development live", "//a:development=dev //a:live=prod"},
		{"old_name dev prod", "staging", ""},
		{"old_name", "dev prod staging", "//a:dev=dev //a:prod=prod"},
	} {
		now := map[string]pin.Lists{}
		for name := range strings.FieldsSeq(c.existing) {
			now["//a:"+name] = earlier["//a:"+name]
		}
		var targets []*pin.Target
		for name := range strings.FieldsSeq(c.regenerated) {
			targets = append(targets, &pin.Target{Label: "//a:" + name, IsRoot: name != "a", Listed: true})
		}
		restored := restore(targets, now, earlier)
		var got []string
		for _, target := range targets {
			if lists, ok := restored[target.Label]; ok {
				got = append(got, fmt.Sprintf("%s=%s", target.Label, lists.Providers[0]))
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%q beside %q: got %v", c.regenerated, c.existing, got)
		}
	}
}
