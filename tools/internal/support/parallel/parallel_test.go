package parallel

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
)

func TestTryKeepsTheOrderAndGoesOnAfterAFailure(t *testing.T) {
	failure := errors.New("failure")
	results, errs := Try(1, []int{1, 2, 3}, func(n int) (int, error) { return -n, map[int]error{2: failure}[n] })
	if !slices.Equal(results, []int{-1, -2, -3}) || !slices.Equal(errs, []error{nil, failure, nil}) {
		t.Errorf("got %v and %v", results, errs)
	}
}

func TestLimit(t *testing.T) {
	for limit, want := range map[int]int{1: 1, 2: 2, All: 3} {
		synctest.Test(t, func(t *testing.T) {
			started, release := make(chan int, 3), make(chan struct{})
			var caller sync.WaitGroup
			caller.Go(func() {
				Each(limit, []int{1, 2, 3}, func(n int) {
					started <- n
					<-release
				})
			})
			synctest.Wait()
			running := len(started)
			close(release)
			caller.Wait()
			if running != want || len(started) != 3 {
				t.Errorf("with the limit %d, %d calls ran at once, and %d in all", limit, running, len(started))
			}
		})
	}
}
