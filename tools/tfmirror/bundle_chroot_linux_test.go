package main

import (
	"debug/elf"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// enterImage runs in new namespaces, so its mounts end with it. Only /tmp and the volume are writable, and there is no network.
const enterImage = `image=$1 user=$2 script=$3 volume=$4 workdir=$5
mount --bind "$image" "$image"; mount -o remount,bind,ro "$image"
mount --rbind /proc "$image/proc"; mount --rbind /dev "$image/dev"; mount -t tmpfs tmpfs "$image/tmp"
[ -z "$volume" ] || mount --bind "$volume" "$image$workdir"
exec chroot $user "$image" /bin/env -i PATH=/bin CHECKPOINT_DISABLE=1 TF_CLI_ARGS=-no-color TG_NO_COLOR=true sh -ec "$script"`

// image is the root directory of a container with BusyBox, a checkout in /src, a bundle in /opt/packed, and an unpacked one where
// the guide's Dockerfile puts it.
type image struct {
	*site
	root string

	// From the Dockerfile.
	user, workDir string
	entryPoint    []string
}

func TestBundleInChroot(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	const root = `cd live; with_mirror --locked sh -ec '$0 init; $0 plan -out=plan; $0 apply plan' `
	tools := map[provider.Tool]func(testing.TB) string{provider.Terraform: testtools.Terraform, provider.OpenTofu: testtools.Tofu}
	for tool, find := range tools {
		t.Run(string(tool), func(t *testing.T) {
			i := newImage(t, tool, find(t))
			i.applies("root (net)", "export XDG_CACHE_HOME=/tmp/cache; "+root+string(tool))
			i.appliesThroughEntryPoint()
			unpacked := "PATH=" + filepath.Dir(i.entryPoint[0]) + ":$PATH; "
			const copiesNothing = `; test -z "$(find /tmp -name store -o -name checked-h1)"`
			i.applies("root (net)", unpacked+root+string(tool)+copiesNothing)

			git, err := exec.LookPath("git")
			i.must(err)
			i.add(git, "/bin/git")
			const withHome = "export HOME=/tmp/home; mkdir $HOME; git status; "
			i.applies("root (net)", withHome+root+string(tool))
			i.add(testtools.Optional(t, "TERRAGRUNT"), "/bin/terragrunt")
			const unit = `eval "$(with_mirror --locked --env=sh)"; cd unit; terragrunt apply -auto-approve`
			i.applies("net", withHome+unit)
			i.applies("net", unpacked+unit+copiesNothing)
		})
	}
}

// unshare returns the command for new namespaces, and chroot's flag for another user. Only root can become one.
func unshare(user string) (command []string, userFlag string) {
	if os.Geteuid() == 0 {
		return []string{"unshare", "--mount", "--net"}, "--userspec=" + user
	}
	return []string{"unshare", "--mount", "--net", "--map-root-user"}, ""
}

func newImage(t *testing.T, tool provider.Tool, binary string) image {
	busybox, err := exec.LookPath("busybox")
	if err != nil {
		t.Skip("no busybox on PATH")
	}
	command, _ := unshare("")
	if out, err := exec.Command(command[0], append(command[1:], "true")...).CombinedOutput(); err != nil {
		t.Skipf("no mount namespace: %v: %s", err, out)
	}
	i := image{site: newSite(t, tool, []byte(fsutil.Load(binary))), root: t.TempDir()}
	if loader := i.loaderOf(i.program); loader != "" {
		t.Errorf("the helper needs %s", loader)
	}
	i.add(busybox, "/bin/busybox")
	i.addLibraries(binary)
	i.add(testtools.Provider(t), "/bin/provider")
	const build = `cd "$0"; mkdir proc dev tmp opt; cp -R "$1" src; chmod -R a+rX .; mv "$2" opt/packed; ln -s /opt/packed/with_mirror bin
		for name in $(bin/busybox --list | grep -vx -e busybox -e bash); do ln -s busybox "bin/$name"; done`
	i.passes(".", "sh", "-ec", build, i.root, i.dir, i.bundle)
	unpacked := filepath.Join(t.TempDir(), "bundle")
	i.passes(".", i.export("--unpacked", unpacked)...)
	i.followDockerfile(unpacked)
	return i
}

// followDockerfile does what each instruction of the guide's Dockerfile says. It fails for one that it cannot follow.
func (i *image) followDockerfile(buildContext string) {
	_, text, _ := strings.Cut(fsutil.Load("../../docs/guides/bundle.md"), "```dockerfile")
	text, _, _ = strings.Cut(text, "```")
	for line := range strings.Lines(text) {
		instruction, argument, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch instruction {
		case "", "#", "FROM": // BusyBox stands in for the base image
		case "COPY":
			from, to, _ := strings.Cut(argument, " ")
			i.passes(".", "cp", "-Rp", filepath.Join(buildContext, from), filepath.Join(i.root, to))
		case "USER":
			i.user = argument
		case "WORKDIR":
			i.workDir = argument
			i.must(os.MkdirAll(filepath.Join(i.root, argument), 0o755))
		case "ENTRYPOINT":
			i.must(json.Unmarshal([]byte(argument), &i.entryPoint))
		default:
			i.Fatalf("cannot follow this line of the Dockerfile: %s", line)
		}
	}
	if len(i.entryPoint) == 0 || !strings.Contains(text, `--volume="$PWD:`+i.workDir+`"`) {
		i.Fatalf("want an entry point, and the checkout mounted at the working directory:\n%s", text)
	}
}

// appliesThroughEntryPoint starts a container for each command. They share only the mounted checkout.
func (i image) appliesThroughEntryPoint() {
	checkout := filepath.Join(i.TempDir(), "checkout")
	i.passes(".", "cp", "-R", i.dir, checkout)
	if os.Geteuid() == 0 {
		i.passes(".", "chown", "-R", i.user, checkout)
	}
	// Docker gives this home to a user without a name.
	tool := "export HOME=/; cd " + i.workDir + "; " + strings.Join(i.entryPoint, " ") + " " + string(i.tool) + " -chdir=live "
	i.run(checkout, tool+"init -upgrade")
	i.run(checkout, tool+"plan -out=plan")
	i.expectApplied("root (net)", i.run(checkout, tool+"apply plan"))
}

// loaderOf returns the dynamic loader of a program, without which it can use no library.
func (i image) loaderOf(program string) string {
	file, err := elf.Open(program)
	i.must(err)
	defer file.Close()
	section := file.Section(".interp")
	if section == nil {
		return ""
	}
	name, err := section.Data()
	i.must(err)
	return strings.TrimRight(string(name), "\x00")
}

func (i image) add(program, path string) {
	i.passes(".", "install", "-D", program, filepath.Join(i.root, path))
	i.addLibraries(program)
}

func (i image) addLibraries(program string) {
	if loader := i.loaderOf(program); loader != "" {
		for _, library := range append(regexp.MustCompile(`/\S+`).FindAllString(i.passes(".", "ldd", program).output, -1), loader) {
			i.passes(".", "install", "-D", library, filepath.Join(i.root, library))
		}
	}
}

// applies runs a script in a new copy of the checkout, and expects one new resource and a value of the output "modules".
func (i image) applies(modules, script string) {
	i.Helper()
	i.expectApplied(modules, i.run("", "cp -R /src /tmp/checkout; cd /tmp/checkout; "+script))
}

func (i image) expectApplied(modules string, o observation) {
	i.Helper()
	if o.modules != modules || !strings.Contains(o.output, "1 added") {
		i.Errorf("want one resource and modules = %q:\n%s", modules, o.output)
	}
}

// run expects a script to pass without a warning in a new container. The volume, if any, is mounted at the working directory.
func (i image) run(volume, script string) observation {
	i.Helper()
	command, user := unshare(i.user)
	script = "export TEST_PROVIDER=/bin/provider; " + script
	enter := []string{"sh", "-ec", "PATH=$PATH:/usr/sbin; " + enterImage, "sh", i.root, user, script, volume, i.workDir}
	o := i.passes(".", slices.Concat(command, enter)...)
	if strings.Contains(o.output, "tfmirror:") {
		i.Errorf("%s: want no warning:\n%s", script, o.output)
	}
	return o
}
