package process

import (
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"
)

// groupDelay lets a signal reach the whole group. timeout(1), for one, signals its child first.
const groupDelay = 100 * time.Millisecond

// startWitness tells a signal for this process alone from one for its group, such as Ctrl-C, since Go does not reveal a signal's sender.
// The witness is a cat in our process group, which the first signal for the group kills. wasForGroup then stays true for that signal: a
// parent such as Terragrunt may pass it on to us later. For other signals after that, and without a cat, it returns a guess.
func startWitness(guess func(os.Signal) bool) (wasForGroup func(os.Signal) bool, stop func()) {
	cat := exec.Command("/bin/cat")
	cat.Env = []string{}
	cat.Dir = "/"
	question, errIn := cat.StdinPipe()
	answer, errOut := cat.StdoutPipe()
	if errIn != nil || errOut != nil || cat.Start() != nil {
		return guess, func() {}
	}
	wait := sync.OnceValue(cat.Wait)
	wasForGroup = func(received os.Signal) bool {
		time.Sleep(groupDelay)
		line := []byte("\n")
		_, _ = question.Write(line) // if that fails, so does reading
		if _, err := answer.Read(line); err == nil {
			return false
		}
		code, _ := ExitCode(wait())
		return code == 128+int(received.(syscall.Signal)) || guess(received)
	}
	return wasForGroup, func() {
		_ = cat.Process.Kill()
		_ = wait()
	}
}
