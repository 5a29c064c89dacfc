package process

import (
	"cmp"
	"os"
	"os/exec"
)

// Capture runs a command and returns its output, which it collects in temporary files of dir. Unlike pipes, files are
// complete when the command exits, even if a process that it started, such as an SSH control master, keeps them open.
func Capture(cmd *exec.Cmd, dir string) (stdout, stderr string, err error) {
	var files [2]*os.File
	for i := range files {
		if files[i], err = os.CreateTemp(dir, "output-"); err != nil {
			return "", "", err
		}
		defer os.Remove(files[i].Name())
		defer files[i].Close()
	}
	cmd.Stdout = files[0]
	cmd.Stderr = files[1]
	errRun := cmd.Run()
	out, errOut := os.ReadFile(files[0].Name())
	messages, errMessages := os.ReadFile(files[1].Name())
	return string(out), string(messages), cmp.Or(errRun, errOut, errMessages)
}
