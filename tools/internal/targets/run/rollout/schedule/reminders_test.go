package schedule

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/support/terminal"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

func TestRemindersRepeatTheFirstErrorsThatRemain(t *testing.T) {
	r := &Rollout{Log: terminal.New(io.Discard)}
	for i := range 8 {
		log := "start\n" + strings.Repeat("refreshing\n", reminderLines) + fmt.Sprintf("error-%d", i)
		r.Roots = append(r.Roots, &Root{Status: summary.Failed, reminder: endOf(log)})
	}
	r.Roots[1].Status = summary.Applied // planned again after its upstream root
	got := regexp.MustCompile(`start|error-\d`).FindAllString(r.Reminders(), -1)
	if diff := cmp.Diff([]string{"error-0", "error-2", "error-3", "error-4", "error-5"}, got); diff != "" {
		t.Error(diff)
	}
}
