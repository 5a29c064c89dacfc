package module

import "time"

// No server of these tests depends on the time between two requests.
func init() {
	firstPause = time.Millisecond
	timeStep = time.Millisecond
}
