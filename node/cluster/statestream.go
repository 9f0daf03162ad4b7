package cluster

import (
	"io"
	"time"

	"github.com/dcann/dcann/node/calls"
)

// stateSilence is how long this node waits for the next bytes of another node's state. Raft reads a state to its end
// in its main loop, also one that it refuses or cannot store. Meanwhile this node neither votes nor leads.
const stateSilence = 5 * time.Second

// stateStream is a state that another node sends. It cuts off a sender that stands still. Only the time inside Read
// counts: if this node's own disk is slow, receiving the state again does not help.
type stateStream struct {
	from   io.Reader
	cutOff func()
}

func (s stateStream) Read(p []byte) (int, error) {
	defer time.AfterFunc(stateSilence, s.cutOff).Stop()
	return s.from.Read(p)
}

// watchState returns the reader of a state, whose reads fail once its sender is silent.
func watchState(n *core, from io.Reader) io.Reader {
	return stateStream{from, func() {
		if links, ok := n.others.Links.(calls.Interrupter); ok {
			n.cfg.OnChange("nothing comes any more of the state that is being received: it will be sent anew")
			links.Interrupt()
		}
	}}
}
