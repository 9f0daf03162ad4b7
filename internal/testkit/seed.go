package testkit

import (
	"fmt"
	"os"
	"strconv"
)

// FaultSeed returns the default seed for fault injection: $SEED, or 1 if that is unset. ".ci/run full" sets SEED for each commit.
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
