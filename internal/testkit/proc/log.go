package proc

import (
	"io"
	"math"
	"os"
)

// tailBytes is how much of a log a failure shows.
const tailBytes = 6000

// newLog returns a file without a name, so a killed test leaves none. With a pipe in its place, waiting for a process
// would also wait for each descendant that has inherited the pipe.
func newLog() (*os.File, error) {
	log, err := os.CreateTemp("", "dcann-log-")
	if err == nil {
		_ = os.Remove(log.Name())
	}
	return log, err
}

func read(log *os.File) string {
	text, _ := io.ReadAll(io.NewSectionReader(log, 0, math.MaxInt64))
	return string(text)
}

func tail(text string) string { return text[max(0, len(text)-tailBytes):] }
