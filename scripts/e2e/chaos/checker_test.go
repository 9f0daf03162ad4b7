//go:build e2e && linux

package chaos

import (
	"log/slog"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/testkit/history"
)

// checker checks each passport's history once the clients have finished with the passport, and collects the violations. Its
// methods "take", "add", "found" and "acknowledged" are safe for concurrent use.
type checker struct {
	first func() // called once, at the first violation
	log   *slog.Logger
	queue chan *history.PassportHistory
	ended chan struct{}

	mu           sync.Mutex
	subjects     []*history.PassportHistory
	ledger       history.LogPositionChecker
	violations   []history.Violation
	hasViolation map[*history.PassportHistory]bool
	undecided    int
}

// checkTimeout limits the check of one passport's history. Most checks take less than a millisecond.
const checkTimeout = 10 * time.Second

func newChecker(log *slog.Logger, first func()) *checker {
	c := &checker{first: sync.OnceFunc(first), log: log, queue: make(chan *history.PassportHistory, 4096), ended: make(chan struct{}), hasViolation: map[*history.PassportHistory]bool{}}
	go func() {
		defer close(c.ended)
		for s := range c.queue {
			c.judge(s)
		}
	}()
	return c
}

// The method take queues a passport's history for checking. Call it once the clients have finished with the passport.
func (c *checker) take(s *history.PassportHistory) { c.queue <- s }

// drain waits until all queued histories are checked. Do not call c.take afterwards.
func (c *checker) drain() {
	close(c.queue)
	<-c.ended
}

func (c *checker) judge(s *history.PassportHistory) {
	v := history.CheckConsistency(s, checkTimeout)

	c.mu.Lock()
	c.subjects = append(c.subjects, s)
	found := append(v.Violations, c.ledger.RecordAndCheckPositions(s)...)
	if v.Undecided {
		c.undecided++
	}
	if len(found) > 0 {
		c.hasViolation[s] = true
	}
	c.mu.Unlock()

	for _, f := range found {
		c.add(f)
	}
}

func (c *checker) add(v history.Violation) {
	c.log.Error("violation", "kind", v.Kind, "id", v.ID, "detail", v.Detail)
	c.mu.Lock()
	c.violations = append(c.violations, v)
	c.mu.Unlock()
	c.first()
}

// judgeAgain rechecks all histories, after more calls were appended to them.
func (c *checker) judgeAgain() {
	c.mu.Lock()
	subjects := c.subjects
	c.subjects = nil
	c.undecided = 0
	c.mu.Unlock()

	for _, s := range subjects {
		if c.hasViolation[s] { // this history's violations are already recorded
			c.mu.Lock()
			c.subjects = append(c.subjects, s)
			c.mu.Unlock()
			continue
		}
		c.judge(s)
	}
}

func (c *checker) found() (violations []history.Violation, subjects, undecided int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.violations, len(c.subjects), c.undecided
}

// acknowledged returns how many operations were acknowledged. It counts each operation once.
func (c *checker) acknowledged() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := 0
	for _, s := range c.subjects {
		n += len(s.AckedOperations())
	}
	return n
}
