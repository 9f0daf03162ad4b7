package faulty

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/clock"
)

// offsetCacheTTL is how long the clock caches its offset before it reads the file again.
const offsetCacheTTL = 20 * time.Millisecond

// clockOffset is a wall clock offset, with the time at which it was read from the file.
type clockOffset struct {
	readAt time.Time
	offset time.Duration
}

// fileClock is the machine's clock, with an offset added to the wall time. The file at path holds the offset as a decimal number
// of seconds, negative for a clock that is behind. If the file is missing, the offset is zero.
type fileClock struct {
	clock.Machine
	path string
	last atomic.Pointer[clockOffset]
}

// Now implements clock.Clocks.
func (c *fileClock) Now() time.Time {
	now := c.Machine.Now()
	w := c.last.Load()
	if w == nil || now.Sub(w.readAt) >= offsetCacheTTL {
		w = &clockOffset{now, read(c.path, w)}
		c.last.Store(w)
	}
	if w.offset == 0 {
		return now
	}
	return now.Round(0).Add(w.offset)
}

func read(path string, before *clockOffset) time.Duration {
	text, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return 0
	case err == nil && len(text) == 0 && before != nil: // the file is being rewritten
		return before.offset
	case err == nil && len(text) == 0:
		return 0
	}

	seconds, bad := strconv.ParseFloat(strings.TrimSpace(string(text)), 64)
	if err := errors.Join(err, bad); err != nil {
		panic(fmt.Sprintf("%s: %s: %v: expected a number of seconds", clockVariable, path, err))
	}
	return time.Duration(seconds * float64(time.Second))
}
