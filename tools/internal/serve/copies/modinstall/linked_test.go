package modinstall_test

import (
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestAbsolutePathInTheCheckoutIsLocal(t *testing.T) {
	forTools(t, func(b *bed) {
		b.publish("1.0.0")
		b.lock(net)
		shared := call("vpc", net, "") + call("inner", "./inner", "")
		b.write("../shared/main.tf", shared)
		b.write("../shared/inner/main.tf", "")
		b.write("../with space/main.tf", "")
		b.write("main.tf", call("a", b.workspace+"/shared", "")+call("b", b.workspace+"//shared/", "")+
			call("c", b.workspace+"/live/../shared/", "")+call("d", b.workspace+"/with space", ""))
		records := b.path(".terraform/modules/modules.json")
		b.bare("get")
		want := fsutil.Load(records)
		b.must(os.RemoveAll(b.path(".terraform")))
		b.serve(0, "get")
		if diff := cmp.Diff(want, fsutil.Load(records)); diff != "" {
			b.Errorf("(-%s +served):\n%s", b.Tool, diff)
		}
		b.offline("get")

		b.write("main.tf", call("a", net, "")+call("outside", b.TempDir(), ""))
		b.serve(1, "get")
		if got := fsutil.Load(b.path("../shared/main.tf")); got != shared {
			b.Errorf("a package has been written through the link: %q", got)
		}
	})
}

func TestLinkSetsAsideWhatTheModuleWrote(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0")
	b.lock(net)
	b.write("main.tf", call("used", net, "")+call("clean", net, ""))
	b.serve(0, "get")
	b.write(".terraform/modules/used/key.pem", "key")
	b.write("../shared/main.tf", "# shared")
	b.write("main.tf", call("used", b.workspace+"/shared", "")+call("clean", b.workspace+"/shared", ""))
	b.serve(1, "get")
	b.wantFile(".tfmirror-replaced/used/key.pem", "key")
	b.wantFile("used/main.tf", "# shared")
	b.wantFile("clean/main.tf", "# shared")
}
