package gate

import (
	"strconv"
	"testing"
)

func TestTasksAreBounded(t *testing.T) {
	ts := newTaskQueue()
	for i := range 2 * maxTasks {
		ts.trigger(strconv.Itoa(i))
	}
	if len(ts.pending) != maxTasks {
		t.Errorf("%d tasks wait, want %d", len(ts.pending), maxTasks)
	}
}
