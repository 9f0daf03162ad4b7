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

// clockFile returns the path of the file that holds the node's wall clock offset, in seconds. Only a binary built with the chaos
// tag reads it.
func (n *Node) clockFile() string { return n.fleet.site.Path(n.Name + ".clock") }

// SetClockOffset offsets the node's wall clock. A positive offset sets it forward, a negative one sets it back, and 0 restores
// the correct time. The offset survives restarts.
func (n *Node) SetClockOffset(offset time.Duration) error {
	next := n.clockFile() + ".new"
	err := os.WriteFile(next, fmt.Appendf(nil, "%.3f\n", offset.Seconds()), 0o600)
	return errors.Join(err, os.Rename(next, n.clockFile())) // rename, so that the node never reads half a file
}

// builtForChaos reports whether the dcann binary was built with the chaos tag, which enables clock faults.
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

// HasClockFile reports whether the node has written raft/clock.json, which records when its clock was last correct.
func (n *Node) HasClockFile() bool {
	_, err := os.Stat(filepath.Join(n.DataDir(), "raft", "clock.json"))
	return err == nil
}
