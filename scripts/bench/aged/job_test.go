//go:build e2e && linux

package aged

import (
	"context"
	"fmt"
	"time"

	"github.com/dcann/dcann/scripts/bench/internal/measure"
)

// job is one measured operation, which becomes one row of the printed table.
type job struct {
	name string
	cost func(context.Context, *passport) (time.Duration, error) // runs the job once, and returns its CPU time
}

// printRow measures the job for each passport in turn, and prints the median costs. An extra first round warms the caches, and is
// not counted.
func (j job) printRow(ctx context.Context, passports []*passport, rounds int) error {
	millis := make([][]float64, len(passports))
	for round := range rounds + 1 {
		for i, p := range passports {
			cost, err := j.cost(ctx, p)
			if err != nil {
				return err
			}
			if round > 0 {
				millis[i] = append(millis[i], cost.Seconds()*1000)
			}
		}
	}

	row := "| " + j.name + " |"
	for _, costs := range millis {
		row += fmt.Sprintf(" %.2f |", measure.Median(costs))
	}
	_, err := fmt.Printf("%s %.1f |\n", row, measure.Median(millis[len(millis)-1])/measure.Median(millis[0]))
	return err
}
