package faulty

import (
	"context"

	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/node/peerrpc"
)

// skipLeaderConfirmation makes a node confirm its own leadership instead of asking the other voters. A leader that was deposed
// during a pause then serves stale reads, and rejects writes based on its stale state.
func skipLeaderConfirmation(c *cluster.Config) {
	if c.Net != nil {
		c.Net = selfConfirmingNetwork{c.Net}
	}
}

type selfConfirmingNetwork struct{ peerrpc.Network }

func (n selfConfirmingNetwork) Connect(address func(string) (string, bool), answer peerrpc.Handler) (peerrpc.Links, error) {
	links, err := n.Network.Connect(address, answer)
	if err != nil {
		return nil, err
	}
	return selfConfirmingLinks{links, answer}, nil
}

type selfConfirmingLinks struct {
	peerrpc.Links
	own peerrpc.Handler
}

func (l selfConfirmingLinks) Call(ctx context.Context, name, method string, request []byte) ([]byte, error) {
	if method == peerrpc.MethodConfirmLeadership {
		return l.own(ctx, name, method, request)
	}
	return l.Links.Call(ctx, name, method, request)
}

// Probe implements peerrpc.AddressProber.
func (l selfConfirmingLinks) Probe(ctx context.Context, name, address, method string, request []byte) ([]byte, error) {
	return l.Links.(peerrpc.AddressProber).Probe(ctx, name, address, method, request)
}

// Interrupt implements peerrpc.RaftReceiveInterrupter.
func (l selfConfirmingLinks) Interrupt() { l.Links.(peerrpc.RaftReceiveInterrupter).Interrupt() }
