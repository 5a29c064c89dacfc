package main

import (
	"fmt"
	"strings"
	"testing"
)

// withOldInit commits prod, whose last init has installed widget 1.0.0 and net 1.0.0. A fresh checkout gets 2.0.0 and 1.1.0.
func (w *team) withOldInit() *team {
	w.publish("net", "1.0.0")
	w.publish("net", "1.1.0")
	w.write(".gitignore", ".terraform*\n")
	w.root("prod", "widget", ">= 1.0", "net", "~> 1.0")
	w.commit()
	w.oldInit("prod")
	return w
}

func (w *team) oldInit(dir string) {
	w.write(dir+"/.terraform.lock.hcl", unitLock("widget", "1.0.0"))
	w.write(dir+"/.terraform/modules/modules.json",
		fmt.Sprintf(`{"Modules": [{"Key": "net", "Source": %q, "Version": "1.0.0"}]}`, sourceNamed("net")))
}

func TestFirstLockAsksAboutInstalledVersions(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"lock", "sync"} {
		for flag, want := range map[string][2]string{"--installed=keep": {"1.0.0", "1.0.0"}, "--installed=ignore": {"2.0.0", "1.1.0"}} {
			t.Run(name+flag, func(t *testing.T) {
				w := newPatternTeam(t).withOldInit()
				if name == "sync" {
					w.requirements = nil
				}
				w.expectMentions(w.maintain(codeInput), map[string]int{" -- " + flag: 1, "/widget ": 1, "/net/aws ": 1})
				w.expectSame("written files", "", w.git("status", "--short", "--", ":!"+bazelLock))
				w.maintain(0, flag)
				w.maintain(0) // a later run keeps the answer
				w.expectOnlyVersion("prod", "widget", want[0])
				w.expectOnlyVersion("prod", "net", want[1])
				w.lock(0, "--check", "--base=HEAD")
			})
		}
	}
}

func TestOnlyTheVeryFirstLockAsks(t *testing.T) {
	w := newPatternTeam(t).withOldInit()
	w.lock(codeInput, "--dry-run")
	w.lock(codeInput, "--installed=newest")
	w.lock(0, "--installed=ignore")
	w.root("later", "net", "~> 1.0")
	w.commit()
	w.oldInit("later")
	w.expectMentions(w.lock(0), map[string]int{"--root=//later": 1})
	w.expectOnlyVersion("later", "net", "1.0.0")
}

// The next run is no longer the first, and would keep the installed versions without asking.
func TestFirstLockAsksDuringAnOutage(t *testing.T) {
	w := newPatternTeam(t).withOldInit()
	w.forbids = func(url string) bool { return strings.Contains(url, "/net/") || strings.Contains(url, "/widget/") }
	w.expectMentions(w.lock(codeInput), map[string]int{" unknown ": 2})
}

func TestFirstLockAsksAboutAnInstalledCommit(t *testing.T) {
	const source = sharedRepository + "?ref=main"
	w := newGitTeam(t)
	w.write(".gitignore", ".terraform\n")
	w.write("prod/main.tf", fmt.Sprintf("module \"m\" { source = %q }\n", source)+localBackend)
	w.commit()
	w.write("prod/.terraform/modules/modules.json", fmt.Sprintf(`{"Modules": [{"Key": "m", "Source": %q}]}`, source))
	w.git("init", "--template=", "prod/.terraform/modules/m")
	w.write("prod/.terraform/modules/m/.git/HEAD", w.first+"\n")
	w.lock(0, "--dry-run") // it is the tip
	tip := w.push("second")
	w.expectMentions(w.lock(codeInput), map[string]int{w.first[:12]: 1, tip[:12]: 1})
	w.lock(0, "--installed=ignore")
	w.expectSame("commit of prod", tip, w.commitInFile("prod", source))
}

func TestFirstLockKeepsNothingBelowAReplacedCall(t *testing.T) {
	w := newPatternTeam(t)
	for _, version := range []string{"1.0.0", "1.1.0"} {
		w.publish("subnet", version)
		w.publish("net", version, needs("subnet", "~> 1.0"))
	}
	w.write("app/main.tf", needs("net", "~> 1.0"))
	dirs := map[string]struct{ local, net, want string }{
		"same":         {"../app", sourceNamed("net"), "1.0.0"},
		"local":        {"../former", sourceNamed("net"), "1.1.0"},
		"subdirectory": {"../app", sourceNamed("net") + "//former", "1.1.0"},
	}
	for dir, recorded := range dirs {
		w.write(dir+"/main.tf", `module "a" { source = "../app/" }`+"\n"+localBackend)
		w.write(dir+"/.terraform/modules/modules.json", fmt.Sprintf(`{"Modules": [{"Key": "a", "Source": %q},
			{"Key": "a.net", "Source": %q, "Version": "1.0.0"}, {"Key": "a.net.subnet", "Source": %q, "Version": "1.0.0"}]}`,
			recorded.local, recorded.net, sourceNamed("subnet")))
	}
	w.lock(0)
	for dir, recorded := range dirs {
		w.expectOnlyVersion(dir, "subnet", recorded.want)
	}
}
