package measure

import (
	"testing"
	"time"
)

// RepeatUntilCostIsSteady repeats a measurement until its cost stops rising noticeably, at most five times, and returns the last
// cost. Each row lists the costs of successive runs. RepeatUntilCostIsSteady must stop at the row's last cost.
func TestMeasurementIsRepeatedWhileCPUTimeRises(t *testing.T) {
	tests := [][]time.Duration{
		// A rise of up to 10% counts as steady, and so does a fall.
		{100, 105},
		{100, 90},
		{100, 150, 200, 210},
		{100, 200, 300, 400, 500}, // never steady
	}
	for _, costs := range tests {
		ran := 0
		got, err := RepeatUntilCostIsSteady(func() (WriteCost, error) {
			ran++
			return WriteCost{CPUTime: costs[ran-1]}, nil
		})
		if err != nil || got.CPUTime != costs[len(costs)-1] {
			t.Errorf("costs %d: got %d, %v, want the last one", costs, got.CPUTime, err)
		}
	}
}

// Written bytes may rise by up to 25%: 100 to 200 is still a rise, and 200 to 210 is steady.
func TestMeasurementIsRepeatedWhileWrittenBytesRise(t *testing.T) {
	written := []int64{100, 200, 210}
	ran := 0
	got, err := RepeatUntilCostIsSteady(func() (WriteCost, error) {
		ran++
		return WriteCost{CPUTime: time.Second, TableBytes: written[ran-1]}, nil
	})
	if err != nil || got.TableBytes != 210 {
		t.Errorf("got the series with %d bytes, %v, want 210", got.TableBytes, err)
	}
}
