//go:build unix

package roots

import (
	"regexp"
	"strings"
	"time"

	"rules_tf_mirror/tests/fakes/forges"
)

// testPlansThatAlwaysDiffer has a dependent whose plan is outdated by each apply of its upstream root. The next round applies it alone.
func testPlansThatAlwaysDiffer(m monorepo) {
	const tagged = `tags = ["stamped"]`
	stamped := func(release string) string {
		return `resource "terraform_data" "it" { input = "` + release + `-${plantimestamp()}" }`
	}
	m = m.withEnv("PLAN_KEY=" + forges.PlanKey)
	m.root("stamped/net", stamped("v1"), "", tagged)
	m.root("stamped/app", stamped("v1"), "", tagged+`, after = ["//stamped/net:tf"]`)
	m.root("stamped/other", `resource "terraform_data" "it" { input = "v1" }`, "", tagged)
	m.sh(0, "git init -q --bare ../stamped.git; git remote add origin ../stamped.git")
	m.Cleanup(func() { m.sh(0, "git remote remove origin; rm -rf plans plans.gpg") })

	deploy := func(code int, wantReleases string) {
		m.Helper()
		m.sh(0, "rm -rf plans plans.gpg")
		m.commit()
		m.sh(0, "git push -q origin HEAD")
		out, log := m.sh(0, "roots ci plan --name=stamped --tags=stamped //stamped/...")
		id := regexp.MustCompile(`--approve=\w+`).FindString(out + log)
		time.Sleep(time.Second) // the resolution of plantimestamp
		m.sh(code, "roots ci apply --name=stamped "+id)
		var releases []string
		for _, name := range []string{"net", "app", "other"} {
			release, _, _ := strings.Cut(m.inputs(m.read("stamped/"+name+"/terraform.tfstate")), "-")
			releases = append(releases, name+"="+release)
		}
		m.equal(strings.Join(releases, " "), wantReleases)
	}
	deploy(1, "net=v1 app= other=v1")
	deploy(0, "net=v1 app=v1 other=v1")

	for _, name := range []string{"net", "app", "other"} {
		m.replace("stamped/"+name+"/main.tf", "v1", "v2")
	}
	deploy(1, "net=v2 app=v1 other=v2")
	deploy(0, "net=v2 app=v2 other=v2")
}
