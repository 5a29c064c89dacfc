//go:build unix

package roots

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// apply runs each team's roots in the way of that team, and returns the results as one.
func (b batch) apply(base string) (r result, log string) {
	by := func(p practice) batch {
		return batch{b.monorepo, slices.DeleteFunc(slices.Clone(b.teams), func(t *team) bool { return t.practice != p })}
	}
	changed, changedLog := by(changedRoots).applyTogether("--changed=" + base)
	all, allLog := by(allRoots).applyTogether("")
	single, singleLog := by(singleRoots).applySingly()
	return result{Roots: slices.Concat(changed.Roots, all.Roots, single.Roots)}, changedLog + allLog + singleLog
}

func (b batch) applyTogether(flag string) (r result, log string) {
	if len(b.teams) == 0 {
		return r, ""
	}
	script := "roots apply --auto-approve --json " + flag
	for _, t := range b.teams {
		t.note("sync; roots apply %s", flag)
		script += " //" + t.dir() + "/..."
	}
	var stderr bytes.Buffer
	cmd := b.command(script)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if json.Unmarshal(out, &r) != nil {
		b.Fatalf("%s: %v\n%s", script, err, &stderr)
	}
	return r, stderr.String()
}

var announcedState = regexp.MustCompile(`(?m)^State: \w+ (\S+)`)

func (b batch) applySingly() (r result, log string) {
	var labels []string
	for _, t := range b.teams {
		t.note("sync; apply each root")
		labels = append(labels, t.roots()...)
	}
	if len(labels) == 0 {
		return r, ""
	}
	b.sh(0, "bazel build "+strings.Join(labels, " "))
	r.Roots = slices.Grow(r.Roots, len(labels))[:len(labels)]
	logs := make([]string, len(labels))
	b.each(func(t *team) error {
		for i, label := range labels {
			if !t.owns(label) {
				continue
			}
			root := &r.Roots[i]
			root.Label = label
			root.Status = "failed"
			var code int
			if code, logs[i] = t.try(launcherOf(label) + " apply -auto-approve"); code == 0 {
				root.Status = "applied"
				root.State.Location = announcedState.FindStringSubmatch(logs[i])[1]
			}
		}
		return nil
	})
	return r, strings.Join(logs, "")
}

// roots returns the labels of the team. Sync may write no rule for a root that has the key of another.
func (t *team) roots() (labels []string) {
	for _, s := range t.stacks {
		names := s.envs
		if t.layout == keyInBlock {
			names = []string{"tf"}
		}
		for _, name := range names {
			if strings.Contains(t.read(s.dir+"/BUILD.bazel"), fmt.Sprintf("name = %q", name)) {
				labels = append(labels, "//"+s.dir+":"+name)
			}
		}
	}
	return labels
}

func launcherOf(label string) string {
	return "bazel-bin/" + strings.Replace(strings.TrimPrefix(label, "//"), ":", "/", 1)
}
