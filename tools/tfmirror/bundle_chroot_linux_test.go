package main

import (
	"debug/elf"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// enterImage runs in new namespaces, so its mounts end with it. Only /tmp is writable, and there is no network.
const enterImage = `image=$1 user=$2 script=$3
mount --bind "$image" "$image"; mount -o remount,bind,ro "$image"
mount --rbind /proc "$image/proc"; mount --rbind /dev "$image/dev"; mount -t tmpfs tmpfs "$image/tmp"
exec chroot $user "$image" /bin/env -i PATH=/bin CHECKPOINT_DISABLE=1 TF_CLI_ARGS=-no-color TG_NO_COLOR=true sh -ec "$script"`

// image is the root directory of a container with BusyBox, a checkout in /src, a bundle in /opt/bundle, and an unpacked one in
// /opt/unpacked.
type image struct {
	*site
	root string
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
			const unpacked, copiesNothing = "PATH=/opt/unpacked:$PATH; ", `; test -z "$(find /tmp -name store -o -name checked-h1)"`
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
func unshare() (command []string, user string) {
	if os.Geteuid() == 0 {
		return []string{"unshare", "--mount", "--net"}, "--userspec=54321:54321"
	}
	return []string{"unshare", "--mount", "--net", "--map-root-user"}, ""
}

func newImage(t *testing.T, tool provider.Tool, binary string) image {
	busybox, err := exec.LookPath("busybox")
	if err != nil {
		t.Skip("no busybox on PATH")
	}
	command, _ := unshare()
	if out, err := exec.Command(command[0], append(command[1:], "true")...).CombinedOutput(); err != nil {
		t.Skipf("no mount namespace: %v: %s", err, out)
	}
	i := image{newSite(t, tool, []byte(fsutil.Load(binary))), t.TempDir()}
	if loader := i.loaderOf(i.program); loader != "" {
		t.Errorf("the helper needs %s", loader)
	}
	i.add(busybox, "/bin/busybox")
	i.addLibraries(binary)
	i.add(testtools.Provider(t), "/bin/provider")
	const build = `cd "$0"; mkdir proc dev tmp opt; cp -R "$1" src; chmod -R a+rX .; mv "$2" opt/bundle; ln -s /opt/bundle/with_mirror bin
		for name in $(bin/busybox --list | grep -vx -e busybox -e bash); do ln -s busybox "bin/$name"; done`
	i.passes(".", "sh", "-ec", build, i.root, i.dir, i.bundle)
	i.passes(".", i.export("--unpacked", filepath.Join(i.root, "opt/unpacked"))...)
	return i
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
	command, user := unshare()
	script = "export TEST_PROVIDER=/bin/provider; cp -R /src /tmp/checkout; cd /tmp/checkout; " + script
	o := i.passes(".", slices.Concat(command, []string{"sh", "-ec", "PATH=$PATH:/usr/sbin; " + enterImage, "sh", i.root, user, script})...)
	if o.modules != modules || !strings.Contains(o.output, "1 added") || strings.Contains(o.output, "tfmirror:") {
		i.Errorf("%s: want one resource, modules = %q and no warning:\n%s", script, modules, o.output)
	}
}
