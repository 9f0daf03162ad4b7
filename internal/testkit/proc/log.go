package proc

import (
	"io"
	"math"
	"os"
)

// tailBytes is how much of a process's output is shown when a test fails.
const tailBytes = 6000

// newLog returns a temporary file for a process's output. The file is unlinked, so a killed test leaves nothing behind. With a
// pipe instead of a file, waiting for a process would also wait for every descendant that inherited the pipe.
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
