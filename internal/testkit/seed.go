package testkit

import (
	"fmt"
	"os"
	"strconv"
)

// FaultSeed returns the default seed of a fault run: the variable SEED, or 1 without it. `.ci/run full` sets it for each commit.
func FaultSeed() uint64 {
	text := os.Getenv("SEED")
	if text == "" {
		return 1
	}

	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		panic(fmt.Sprintf("SEED is %q: expected a number", text))
	}
	return seed
}
