package backups

import (
	"context"
	"time"

	"github.com/dcann/dcann/internal/plumbing/sleep"
	"github.com/dcann/dcann/internal/program"
)

// WaitUntil waits for a time that is a second or two ahead, or until ctx is done. Files are dated in whole seconds, and a restore
// orders them by these dates. So a quick command waits, if the next command's file could otherwise get too early a date.
func WaitUntil(ctx context.Context, s *program.Session, t time.Time) {
	const limit = 2 * time.Second // the clock may have been set back

	wait := min(t.Sub(s.Now()), limit)
	if wait <= 0 {
		return
	}

	sleep.For(ctx, wait)
}
