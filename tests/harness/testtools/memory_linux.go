package testtools

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// PeakMB calls run, and returns the peak sum of the resident sets of a process's descendants meanwhile.
func PeakMB(pid int, run func()) (peak float64) {
	done := make(chan struct{})
	result := make(chan float64, 1)
	go func() {
		var highest float64
		for {
			select {
			case <-done:
				result <- highest
				return
			case <-time.After(100 * time.Millisecond):
				_, descendants := ResidentMB(pid)
				highest = max(highest, descendants)
			}
		}
	}()
	defer func() {
		close(done)
		peak = <-result
	}()
	run()
	return
}

// ResidentMB returns the resident set of a process, and the sum of those of its descendants.
func ResidentMB(pid int) (own, descendants float64) {
	parents, sizes := map[int]int{}, map[int]float64{}
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		process, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		stat, _ := os.ReadFile("/proc/" + entry.Name() + "/stat") // it may have exited
		if fields := strings.Fields(string(stat[strings.LastIndex(string(stat), ")")+1:])); len(fields) > 21 {
			parents[process], _ = strconv.Atoi(fields[1])
			pages, _ := strconv.Atoi(fields[21])
			sizes[process] = float64(pages*os.Getpagesize()) / 1e6
		}
	}
	for process, size := range sizes {
		for ancestor := parents[process]; ancestor != 0; ancestor = parents[ancestor] {
			if ancestor == pid {
				descendants += size
			}
		}
	}
	return sizes[pid], descendants
}
