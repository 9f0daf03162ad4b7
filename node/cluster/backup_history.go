package cluster

import (
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/plumbing/lastbackup"
)

// BackupHistory identifies the registry since its founding, or since its last restore or recovery. A backup displaces only
// those of its own history.
func (c *Cluster) BackupHistory() (lastbackup.History, error) {
	release, err := c.life.AcquireState()
	if err != nil {
		return lastbackup.History{}, err
	}
	defer release()

	if len(c.data.State.Incarnations()) == 0 { // level 1
		return lastbackup.NewHistory(fmt.Sprint("generation ", c.data.Generation()), time.Time{}), nil
	}

	_, _, diverged, err := c.data.Divergence()
	if err != nil {
		return lastbackup.History{}, err
	}
	if diverged { // the state still has the incarnation of the original
		return lastbackup.History{}, errors.New("the registry has had no leader since it was restored or recovered")
	}

	present := c.data.State.Incarnations().Present()
	return lastbackup.NewHistory(string(present.Name[:]), time.UnixMilli(int64(present.Number))), nil
}
