//go:build unix

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// laptop has plain tools, and two workspaces, one of them in the other's subdirectory terraform. A branch has put an ls beside the outer
// one's short commands. Each program prints where it is.
type laptop struct {
	*fixture
	home string
}

func newLaptop(t *testing.T) laptop {
	t.Parallel()
	l := laptop{&fixture{T: t, dir: filepath.Join(t.TempDir(), "jo's infrastructure")}, t.TempDir()}
	for name, dir := range map[string]string{"outer": l.dir, "nested": l.dir + "/terraform"} {
		l.write(dir, files{shortcommand.Activate: string(activateOutput().content), shortcommand.Dir + "/.keep": "", "live/main.tf": ""})
		testtools.WriteScript(t, filepath.Join(dir, shortcommand.Dir, "terraform"), "#!/bin/sh\necho "+name+"\n")
	}
	testtools.WriteScript(t, filepath.Join(l.dir, shortcommand.Dir, "ls"), "#!/bin/sh\necho from the branch\n")
	l.must(os.Mkdir(l.home+"/plain", 0o755))
	for _, name := range []string{"terraform", "terragrunt"} {
		testtools.WriteScript(t, filepath.Join(l.home, "plain", name), "#!/bin/sh\necho plain\n")
	}
	return l
}

// run returns the words that a script prints in the outer workspace.
func (l laptop) run(sh, script string) string {
	l.Helper()
	cmd := exec.CommandContext(l.Context(), sh, "-c", script)
	cmd.Dir = l.dir
	cmd.Env = isolate.Environ(l.home, "PATH="+l.home+"/plain:"+os.Getenv("PATH"))
	var messages strings.Builder
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		l.Errorf("%s: %v\n%s", script, err, &messages)
	}
	return strings.Join(strings.Fields(string(out)), " ")
}

// expectOnlyOurNames checks the shell that a line sets up.
func (l laptop) expectOnlyOurNames(sh, line string) {
	l.Helper()
	const add = "cp " + shortcommand.Dir + "/terraform " + shortcommand.Dir + "/terragrunt"
	l.equal(line, "outer main.tf plain outer", l.run(sh, "set -e; rm -f "+shortcommand.Dir+"/terragrunt; "+line+
		"; (cd live; terraform; ls; terragrunt); "+add+"; terragrunt"))
}

func TestActivate(t *testing.T) {
	t.Parallel()
	for _, sh := range []string{"bash", "zsh", "sh"} {
		t.Run(sh, func(t *testing.T) {
			if sh == "zsh" {
				sh = testtools.Zsh(t)
			}
			l := newLaptop(t)
			const activate = ". " + shortcommand.Activate
			l.expectOnlyOurNames(sh, "set -u; "+activate)
			l.equal("repeated", "same", l.run(sh, activate+`; first=$PATH; `+activate+`; [ "$first" = "$PATH" ] && echo same`))
			l.equal("nested", "outer nested outer",
				l.run(sh, activate+"; terraform; cd terraform; "+activate+"; terraform; cd ..; "+activate+"; terraform"))
			l.equal("a deleted link", "outer", l.run(sh, activate+`; rm "${PATH%%:*}/terraform"; `+activate+"; terraform"))
			l.equal("no place for the links", "1 plain", l.run(sh, "export XDG_DATA_HOME=/dev/null; "+activate+"; echo $?; terraform"))
			if sh != "sh" { // which may not know the name of a sourced file
				l.equal("from another workspace", "outer", l.run(sh, "cd terraform; . ../"+shortcommand.Activate+"; terraform"))
			}
		})
	}
}

func TestLinksAreRecognizedAsShortCommands(t *testing.T) {
	l := newLaptop(t)
	l.run("bash", ". "+shortcommand.Activate+`; ln -s "${PATH%%:*}" ~/links`)
	links := fsutil.RealPath(l.home + "/links")
	l.equal("the directory", true, shortcommand.IsDir(links))
	l.equal("outside the checkout", false, fsutil.IsWithin(fsutil.RealPath(l.dir), links))
	for _, name := range shortCommands {
		target, err := os.Readlink(filepath.Join(links, name))
		l.must(err)
		l.equal(name, filepath.Join(fsutil.RealPath(l.dir), shortcommand.Dir, name), target)
	}
}

// recipe returns the block of the manual that begins with the name of a file, without that line.
func (l laptop) recipe(file string) string {
	testtools.RequireCheckout(l.T)
	manual, err := os.ReadFile("../../docs/integrations/shells.md")
	l.must(err)
	_, rest, _ := strings.Cut(string(manual), "\n# "+file+"\n")
	text, _, _ := strings.Cut(rest, "```")
	return text
}

// expectSameAsActivate checks a recipe, which a line loads from a file. The recipe must not run activate, which a branch can change.
func (l laptop) expectSameAsActivate(recipe, file, load string) {
	const listLinks = `; IFS=:; for dir in $PATH; do case $dir in *structure*) cd "$dir"; pwd -P; for link in *; do readlink "$link"; done
		esac; done`
	want := l.run("bash", ". "+shortcommand.Activate+listLinks)
	l.write(l.dir, files{shortcommand.Activate: "exit 1\n"})
	for _, ending := range []string{"\n", "\r\n"} {
		l.must(os.RemoveAll(l.home + "/.local"))
		l.write(l.dir, files{file: strings.ReplaceAll(l.recipe(recipe), "\n", ending)})
		line := "cd -P live; " + load + "; cd .."
		l.expectOnlyOurNames("bash", line)
		l.equal("the links", want, l.run("bash", line+listLinks))
	}
}

// expectFailureWithoutScripts checks a line that runs a command with a recipe.
func (l laptop) expectFailureWithoutScripts(line string) {
	l.must(os.RemoveAll(filepath.Join(l.dir, shortcommand.Dir)))
	l.equal("without the scripts", "failed", l.run("bash", line+" terraform || echo failed"))
}

func TestRecommendedEnvrc(t *testing.T) {
	direnv := shell.Word(testtools.Optional(t, "DIRENV"))
	l := newLaptop(t)
	l.expectSameAsActivate(".envrc", ".envrc", direnv+` allow; eval "$(`+direnv+` export bash)"`)

	l.write(l.dir, files{"live/prod/.envrc": l.recipe("live/prod/.envrc")})
	inProd := "cd -P live/prod; " + direnv + " allow; " + direnv + " exec . "
	l.equal("below another .envrc", "outer prod", l.run("bash", inProd+"sh -c 'terraform; echo $AWS_PROFILE'"))
	l.expectFailureWithoutScripts(inProd)
	l.expectFailureWithoutScripts("cd -P .; " + direnv + " exec .")
}

func TestRecommendedMiseFile(t *testing.T) {
	t.Parallel()
	mise := "MISE_OFFLINE=1 " + shell.Word(testtools.Optional(t, "MISE"))
	for _, file := range []string{"mise.toml", ".config/mise.toml", ".mise/config.toml", ".config/mise/conf.d/tf.toml"} {
		t.Run(file, func(t *testing.T) {
			l := newLaptop(t)
			l.equal("the installed README has the recipe", true, strings.Contains(readmeText, l.recipe("mise.toml")))
			l.expectSameAsActivate("mise.toml", file, mise+` trust; eval "$(`+mise+` hook-env --shell bash)"`)
			l.expectFailureWithoutScripts("cd -P live; " + mise + " exec --")
		})
	}
}

func TestActivatePassesShellcheck(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("shellcheck"); err != nil {
		t.Skip("no shellcheck on PATH")
	}
	cmd := exec.CommandContext(t.Context(), "shellcheck", "-")
	cmd.Stdin = strings.NewReader(activateScript)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("activate.sh: %v\n%s", err, out)
	}
}
