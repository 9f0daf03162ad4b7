package measure

import "log"

const maxSeries = 5

// RepeatUntilCostIsSteady calls measureSeries until the measured cost stops rising, and returns the last cost. It checks written
// bytes as well as CPU time, because a machine that speeds up could hide a rise in CPU time. The tolerance for bytes is larger
// than for CPU time, because a few large compactions make the byte count uneven.
func RepeatUntilCostIsSteady(measureSeries func() (WriteCost, error)) (WriteCost, error) {
	var previous WriteCost
	for range maxSeries {
		c, err := measureSeries()
		if err != nil {
			return WriteCost{}, err
		}
		if c.CPUTime <= previous.CPUTime*11/10 && c.TableBytes <= previous.TableBytes*5/4 {
			return c, nil
		}
		previous = c
	}

	log.Printf("NO STEADY STATE: the cost still rises after %d series; use an idle machine, or more rounds", maxSeries)
	return previous, nil
}
