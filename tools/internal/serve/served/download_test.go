package served_test

import (
	"testing"

	"rules_tf_mirror/tests/registry"
)

// fileset() would still find them.
func TestDataFilesOfADownloadAreSetAside(t *testing.T) {
	forTools(t, func(b *bed) {
		with := registry.Files{"main.tf": "# same", "policies/admin": "admin"}
		without := registry.Files{"main.tf": "# same"}
		m := b.Host(b.Tool.DefaultHost()).Module(net)
		m.Version("1.0.0", "").Archive(with.TarGz(), 0)
		repo := b.Host("git.acme.dev").Repository("infra/base")
		repo.Branch("main", repo.Commit(with))
		branch := "git::" + repo.URL() + "?ref=main"
		b.write("main.tf", call("version", net, "")+call("first", branch, "")+call("second", branch, ""))
		b.bare("init")
		for _, key := range []string{"version", "first", "second"} {
			b.write(".terraform/modules/"+key+"/key.pem", "key")
		}

		m.Version("1.1.0", "").Archive(without.TarGz(), 0)
		repo.Branch("main", repo.Commit(without))
		b.lock(net, branch)
		b.serve(3, "init")
		for _, key := range []string{"version", "first", "second"} {
			b.wantFile(key+"/policies/admin", "")
			b.wantFile(".tfmirror-replaced/"+key+"/policies/admin", "admin")
		}
		for _, dir := range []string{".tfmirror-replaced/version", "first", "second"} {
			b.wantFile(dir+"/key.pem", "key")
		}
		b.serve(0, "init")
	})
}
