package main

import (
	"testing"
	"time"
)

func TestOnlyTheSeriesAfterTheRiseCounts(t *testing.T) {
	for _, costs := range [][]time.Duration{
		{100, 105},
		{100, 90},
		{100, 150, 200, 210},
		{100, 200, 300, 400, 500}, // never steady
	} {
		ran := 0
		got, err := untilSteady(func() (cost, error) {
			ran++
			return cost{processor: costs[ran-1]}, nil
		})
		if err != nil || got.processor != costs[len(costs)-1] {
			t.Errorf("of the costs %d, %d counts, %v: expected the last", costs, got.processor, err)
		}
	}
}

func TestRisingBytesAreNoSteadyState(t *testing.T) {
	written := []int64{100, 200, 210}
	ran := 0
	got, err := untilSteady(func() (cost, error) {
		ran++
		return cost{processor: time.Second, tableBytes: written[ran-1]}, nil
	})
	if err != nil || got.tableBytes != 210 {
		t.Errorf("the series with %d bytes counts, %v: expected 210", got.tableBytes, err)
	}
}
