package fleet

import (
	"debug/buildinfo"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// clockFile says by how many seconds the wall clock of a node is wrong. Only a binary built with the tag
// chaos reads it.
func (n *Node) clockFile() string { return n.fleet.site.Path(n.Name + ".clock") }

// SetClock sets the node's wall clock wrong by this much, forward or, if negative, back. 0 sets it right. The
// setting survives restarts.
func (n *Node) SetClock(by time.Duration) error {
	next := n.clockFile() + ".new"
	err := os.WriteFile(next, fmt.Appendf(nil, "%.3f\n", by.Seconds()), 0o600)
	return errors.Join(err, os.Rename(next, n.clockFile())) // so the node never reads half a file
}

// builtForChaos reports whether a dcann was built with the tag chaos, which lets its clock be wrong.
func builtForChaos(binary string) (bool, error) {
	info, err := buildinfo.ReadFile(binary)
	if err != nil {
		return false, err
	}
	for _, s := range info.Settings {
		if s.Key == "-tags" {
			return slices.Contains(strings.Split(s.Value, ","), "chaos"), nil
		}
	}
	return false, nil
}

// RemembersClock reports whether the node's data say when its clock was last right.
func (n *Node) RemembersClock() bool {
	_, err := os.Stat(filepath.Join(n.DataDir(), "raft", "clock.json"))
	return err == nil
}
