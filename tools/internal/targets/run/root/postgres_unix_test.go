//go:build unix

package root

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
)

// startPostgres starts a server that listens on a private socket only, and returns its connection string.
func startPostgres(t *testing.T) string {
	testtools.Long(t)
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb") // Debian keeps it off the PATH
	if path, err := exec.LookPath("initdb"); err == nil {
		found = append(found, path)
	}
	if len(found) == 0 {
		t.Skip("PostgreSQL is not installed")
	}
	dir, err := os.MkdirTemp("/tmp", "pg-") // short, and open to the server's user
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	user := &syscall.SysProcAttr{}
	if os.Geteuid() == 0 { // it refuses to run as root
		const nobody = 65534
		user.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
		if err := os.Chown(dir, nobody, nobody); err != nil {
			t.Fatal(err)
		}
	}
	run := func(name string, args ...string) {
		cmd := exec.Command(filepath.Join(filepath.Dir(found[0]), name), append(args, "-D", "data")...)
		cmd.Dir, cmd.SysProcAttr = dir, user
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s%s", name, err, out, fsutil.Load(dir+"/log"))
		}
	}
	run("initdb", "--auth=trust", "--username=test", "--no-sync", "--no-locale")
	run("pg_ctl", "start", "--log=log", "--options=-F -h '' -k "+dir)
	t.Cleanup(func() { run("pg_ctl", "stop", "--mode=immediate") })
	return "host=" + dir + " user=test dbname=postgres sslmode=disable"
}

// Local state migrates to a real database, whose lock holds between the launcher and the plain tool.
func TestPostgres(t *testing.T) {
	connection := startPostgres(t)
	withBoth(t, func(p *project) {
		p.plainApply()
		p.Backend = encode(tfcli.Settings{"pg": tfcli.Settings{"conn_str": connection, "schema_name": p.tool}})
		p.stops(backend.ErrBypassedState, "plan")
		p.ok("init", "-migrate-state", "-force-copy")
		p.must(os.Remove("live/terraform.tfstate"))
		p.unchanged()

		p.write("live/backend.tf", backendBlock("pg", "")) // now it runs in place
		p.unchanged()
		p.plain("init", "-backend-config=conn_str="+connection, "-backend-config=schema_name="+string(p.tool))
		holder := exec.CommandContext(p.Context(), p.program, "-chdir=live", "apply", "-var=text=two")
		answer, errIn := holder.StdinPipe()
		out, errOut := holder.StdoutPipe()
		p.must(errIn, errOut, holder.Start())
		for lines := bufio.NewScanner(out); lines.Scan() && !strings.Contains(lines.Text(), "approve"); {
			continue
		}
		p.want(1, "Error acquiring the state lock", "plan")
		_, err := answer.Write([]byte("yes\n"))
		p.must(err, holder.Wait())
		p.unchanged("-var=text=two")

		p.ok("workspace", "new", "blue")
		p.want(0, "1 to add", "plan")
		p.plain("workspace", "delete", "blue")
		p.stops(backend.ErrWorkspaceGone, "plan")

		// In a new checkout, an attribute that replaces the configuration's backend finds the state there.
		p.forget()
		p.must(os.RemoveAll("live/.terraform"))
		p.write("live/backend.tf", backendBlock("pg", fmt.Sprintf("conn_str = %q\nschema_name = %q", connection, p.tool)))
		p.useLocal("back.tfstate")
		p.stops(backend.ErrBypassedState, "plan")
		p.ok("init", "-migrate-state", "-force-copy")
		p.unchanged("-var=text=two")
	})
}

// //tf:roots compares only the addresses that the code determines, so the root has to look for its original by itself.
func TestCopyAmongManyRootsWithConnectionFromShell(t *testing.T) {
	t.Setenv("PG_CONN_STR", startPostgres(t))
	p := withTerraform(t)
	block := backendBlock("pg", `schema_name = "app"`)
	p.write("live/main.tf", block+counter+keyed("1"))
	p.rule("", "", "")
	p.plainApply()
	p.commit()
	p.runIn("copy")
	p.write("copy/main.tf", block+counter)
	p.rule("", "", "")
	p.stdin = encode(step.Request{Action: step.Plan, Shared: t.TempDir()})
	p.stops(backend.ErrSharedState, step.Command)
}
