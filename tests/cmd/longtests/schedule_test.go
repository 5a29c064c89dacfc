package main

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

func namesOf(tests map[outcome][]test) map[outcome]string {
	names := map[outcome]string{}
	for result, all := range tests {
		for _, t := range all {
			names[result] += t.name + " "
		}
	}
	return names
}

func TestSchedule(t *testing.T) {
	type cost struct{ build, run time.Duration } // in minutes
	for name, c := range map[string]struct {
		budget  time.Duration
		costs   []cost
		want    map[outcome]string
		elapsed time.Duration
	}{
		"both cores stay busy":  {10, []cost{{0, 6}, {0, 2}, {0, 2}, {0, 2}}, map[outcome]string{passed: "a b c d "}, 6},
		"none starts too late":  {10, []cost{{0, 10}, {0, 12}, {1, 1}}, map[outcome]string{passed: "a b ", leftOut: "c "}, 12},
		"nor after a long link": {10, []cost{{11, 1}}, map[outcome]string{leftOut: "a "}, 11},
		"the grace ends":        {10, []cost{{0, 60}, {0, 1}}, map[outcome]string{passed: "b ", leftOut: "a "}, 15},
		"the budget is spent":   {-1, []cost{{1, 1}, {1, 1}}, map[outcome]string{leftOut: "a b "}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var queue []test
			for i := range c.costs {
				queue = append(queue, test{name: string(rune('a' + i))})
			}
			start := time.Now()
			got := schedule(t.Context(), queue, start, limits{budget: c.budget * time.Minute, grace: 5 * time.Minute, jobs: 2},
				func(ctx context.Context, next test) func() outcome {
					cost := c.costs[next.name[0]-'a']
					time.Sleep(cost.build * time.Minute)
					return func() outcome {
						select {
						case <-time.After(cost.run * time.Minute):
							return passed
						case <-ctx.Done():
							return leftOut
						}
					}
				})
			if diff := cmp.Diff(c.want, namesOf(got)); diff != "" || time.Since(start) != c.elapsed*time.Minute {
				t.Errorf("%s: ended after %v, want %d minutes (-want +got):\n%s", name, time.Since(start), c.elapsed, diff)
			}
		})
	}
}
