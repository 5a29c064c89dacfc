//go:build unix

package directories

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/xslices"
)

var (
	deploymentCount = flag.Uint64("deployments", 1, "number of random histories in TestDeploymentHistories")
	deploymentSeed  = flag.Uint64("deployment-seed", 1, "seed of the first")
)

// modelRoot is a root module. Its output joins its own word, the shared module's, and the outputs of its upstream roots.
type modelRoot struct {
	dir, state, word string
	callsModule      bool
	upstream         []int // earlier roots
	readsLast        bool  // it also reads the last root's word, which may close a cycle
}

// modelCode is one commit.
type modelCode struct {
	roots  []modelRoot
	module string
}

func (c modelCode) clone() modelCode { return modelCode{slices.Clone(c.roots), c.module} }

// valueOf returns what a fresh deployment gives a root.
func (c modelCode) valueOf(i int) string {
	root := c.roots[i]
	parts := []string{root.word}
	if root.callsModule {
		parts = append(parts, c.module)
	}
	parts = append(parts, xslices.Map(root.upstream, c.valueOf)...)
	if root.readsLast {
		parts = append(parts, c.roots[len(c.roots)-1].word)
	}
	return "(" + strings.Join(parts, ",") + ")"
}

// differs reports whether a root has other code than in another commit.
func (c modelCode) differs(i int, other modelCode) bool {
	root, former := c.roots[i], other.roots[i]
	isSame := root.dir == former.dir && root.word == former.word && root.readsLast == former.readsLast
	return !isSame || root.callsModule && c.module != other.module
}

// mayPlan returns the directories that differ from any of some commits, the pending ones, and their readers.
func (c modelCode) mayPlan(commits []modelCode, pending []string) []string {
	readers := map[string][]string{}
	for i, root := range c.roots {
		if commits == nil || slices.ContainsFunc(commits, func(other modelCode) bool { return c.differs(i, other) }) {
			pending = append(pending, root.dir)
		}
		read := root.upstream
		if root.readsLast {
			read = append(slices.Clip(read), len(c.roots)-1)
		}
		for _, j := range read {
			readers[c.roots[j].dir] = append(readers[c.roots[j].dir], root.dir)
		}
	}
	return xslices.Reachable(readers, pending...)
}

// deployHistory is a deployer whose code and faults a random source chooses.
type deployHistory struct {
	*deployer
	random     *rand.Rand
	code       modelCode
	past       []modelCode
	unrecorded []modelCode // the commit of the record, and the later ones; nil without a record
	pending    []string
	words      int
}

// faultyStep fails while ~/fail has its name. While ~/kill has it, it kills the job at once, as the loss of a runner does.
const faultyStep = `! grep -qsx "$1" ~/fail || exit 1
grep -qsx "$1" ~/kill || exit 0
rm ~/kill
for ((pid = $PPID; pid != %d && pid > 1; pid = $(ps -o ppid= -p $pid))); do all+=" $pid"; done
kill -9 $all`

func (h *deployHistory) write() {
	h.Must(os.RemoveAll(h.Path("live")))
	files := sources{"modules/shared/main.tf": givesValue(fmt.Sprintf("%q", h.code.module))}
	for _, root := range h.code.roots {
		text, parts := h.backendOf(root.state), []string{root.word}
		if root.callsModule {
			text, parts = text+"module \"shared\" { source = \"../../../modules/shared\" }\n", append(parts, "${module.shared.value}")
		}
		for _, j := range root.upstream {
			state := h.code.roots[j].state
			text, parts = text+h.reads(state), append(parts, "${"+outputOf(state)+"}")
		}
		if root.readsLast {
			state := h.code.roots[len(h.code.roots)-1].state
			text, parts = text+h.reads(state), append(parts, "${data.terraform_remote_state."+state+".outputs.word}")
		}
		files[root.dir+"/main.tf"] = text + givesValue("terraform_data.it.output") + fmt.Sprintf(`output "word" { value = %q }
variable "broken" { default = "" }
locals { value = "(%s)" }
resource "terraform_data" "it" {
  input            = local.value
  triggers_replace = local.value
  provisioner "local-exec" { command = "bash ~/step %s" }
  lifecycle {
    precondition {
      condition     = var.broken != %[3]q
      error_message = "Broken."
    }
  }
}
`, root.word, strings.Join(parts, ","), root.state)
	}
	h.merge(files)
	h.past = append(h.past, h.code.clone())
	if h.unrecorded != nil {
		h.unrecorded = append(h.unrecorded, h.code.clone())
	}
}

func (h *deployHistory) word() string {
	h.words++
	return fmt.Sprint("w", h.words)
}

func (h *deployHistory) anyRoot() *modelRoot { return &h.code.roots[h.random.IntN(len(h.code.roots))] }

func (h *deployHistory) change() {
	switch h.random.IntN(6) {
	case 0:
		h.code.module = h.word()
	case 1: // a revert
		h.code = h.past[max(0, len(h.past)-2-h.random.IntN(2))].clone()
	case 2:
		root := h.anyRoot()
		root.dir = root.dir[:strings.LastIndex(root.dir, "/")+1] + h.word()
	default:
		h.anyRoot().word = h.word()
	}
	h.write()
}

// round plans, and approves if that is offered. It reports whether there was anything to do.
func (h *deployHistory) round(broken string) bool {
	h.Helper()
	plans := h.job("TF_VAR_broken=" + broken + " tfdeploy plan")
	allowed := h.code.mayPlan(h.unrecorded, h.pending)
	var planned []string
	for _, root := range plans.summary.Roots {
		if planned = append(planned, root.Label); !slices.Contains(allowed, root.Label) {
			h.Fatalf("%s is planned, but only these may be: %q\n%s", root.Label, allowed, plans.log)
		}
	}
	if plans.id == "" {
		if plans.code == 0 {
			h.expectCurrent(plans)
		}
		return plans.code != 0
	}
	result := h.job("TF_VAR_broken=" + broken + " tfdeploy apply --approve=" + plans.id)
	if result.code < 0 || result.code > 1 { // as the manual says for a job that was killed
		h.sh("tfdeploy stop; git push -q origin :refs/applying/directories")
	}
	h.unrecorded, h.pending = []modelCode{h.code.clone()}, h.record().Pending
	if i := slices.IndexFunc(h.pending, func(dir string) bool { return !slices.Contains(planned, dir) }); i >= 0 {
		h.Fatalf("%s is pending, but was not planned\n%s", h.pending[i], result.log)
	}
	if result.code == 0 {
		h.expectCurrent(result)
	}
	return true
}

func (h *deployHistory) expectCurrent(job jobResult) {
	h.Helper()
	for i, root := range h.code.roots {
		if got, want := h.value(root.state), h.code.valueOf(i); got != want {
			h.Fatalf("%s has %q, want %q, after this job has passed:\n%s", root.dir, got, want, job.log)
		}
	}
}

// settle runs rounds without faults until one finds nothing to do.
func (h *deployHistory) settle() {
	h.Helper()
	h.sh("rm -f ~/fail ~/kill")
	for rounds := 0; h.round(""); rounds++ {
		if rounds > 2*len(h.code.roots) {
			h.Fatal("the deployment does not end")
		}
	}
}

// Whenever a job passes, every state has the value of a fresh deployment. No job plans a directory without a reason.
func TestDeploymentHistories(t *testing.T) {
	t.Parallel()
	for seed := *deploymentSeed; seed < *deploymentSeed+*deploymentCount; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			h := &deployHistory{deployer: newDeployer(t, "terraform"), random: rand.New(rand.NewPCG(seed, 0))}
			h.Write(h.home+"/step", fmt.Sprintf(faultyStep, os.Getpid()))
			h.code.module = h.word()
			for i, stage := range []string{"dev", "dev", "prod", "prod"} {
				root := modelRoot{state: fmt.Sprint("s", i), word: h.word(), callsModule: h.random.IntN(2) == 0}
				root.dir = "live/" + stage + "/" + root.state
				root.upstream = xslices.Filter([]int{0, 1, 2}[:i], func(int) bool { return h.random.IntN(3) == 0 })
				h.code.roots = append(h.code.roots, root)
			}
			h.write()
			h.settle()
			h.code.roots[0].readsLast = true // no cycle can be deployed from nothing
			h.write()
			for range 8 {
				h.change()
				var broken string
				switch victim := h.anyRoot().state; h.random.IntN(6) {
				case 0:
					broken = victim
				case 1:
					h.Write(h.home+"/fail", victim+"\n")
				case 2:
					h.Write(h.home+"/kill", "s0\ns1\ns2\ns3\n")
				case 3:
					continue // the next merge comes before any run
				case 4:
					h.settle()
					continue
				}
				h.round(broken)
			}
			h.settle()
		})
	}
}
