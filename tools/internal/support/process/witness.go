package process

import (
	"os/exec"
	"time"
)

// groupDelay lets a signal reach the whole group. timeout(1), for one, signals its child first.
const groupDelay = 100 * time.Millisecond

// startWitness tells a SIGINT for this process alone from Ctrl-C, since Go does not reveal a signal's sender. The witness is a cat in
// our process group, which Ctrl-C kills. So wasSpared is false from the first Ctrl-C on, and in any doubt: a parent such as Terragrunt
// may pass that Ctrl-C on to us later.
func startWitness() (wasSpared func() bool, stop func()) {
	cat := exec.Command("/bin/cat")
	cat.Env = []string{}
	cat.Dir = "/"
	question, errIn := cat.StdinPipe()
	answer, errOut := cat.StdoutPipe()
	if errIn != nil || errOut != nil || cat.Start() != nil {
		return func() bool { return false }, func() {}
	}
	wasSpared = func() bool {
		time.Sleep(groupDelay)
		line := []byte("\n")
		if _, err := question.Write(line); err != nil {
			return false
		}
		_, err := answer.Read(line)
		return err == nil
	}
	return wasSpared, func() {
		_ = cat.Process.Kill()
		_ = cat.Wait()
	}
}
