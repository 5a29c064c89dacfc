package bench

import "testing"

// BenchmarkViews prints each view of 1,000 directories.
//
//	go test -run '^$' -bench Views -benchtime 3x ./tests/bench
func BenchmarkViews(b *testing.B) {
	j := upgradeJob(b, 1000, lockPattern, "d%d")
	for _, view := range []string{"tree", "why=p000", "sbom"} {
		b.Run(view, func(b *testing.B) {
			var seconds float64
			for b.Loop() {
				cmd := j.command(b, j.helper, lockPattern+" --"+view)
				if requests, _ := j.run(b, cmd); requests > 0 {
					b.Errorf("%d requests, want none", requests)
				}
				seconds += (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
			}
			b.ReportMetric(seconds/float64(b.N), "cpu-s/op")
		})
	}
}
