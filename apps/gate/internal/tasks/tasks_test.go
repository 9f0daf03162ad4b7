package tasks

import (
	"strconv"
	"testing"
)

func TestQueueDropsKeysBeyondLimit(t *testing.T) {
	ts := NewQueue()
	for i := range 2 * maxTasks {
		ts.RequestRun(strconv.Itoa(i))
	}
	if len(ts.pending) != maxTasks {
		t.Errorf("%d tasks wait, want %d", len(ts.pending), maxTasks)
	}
}
