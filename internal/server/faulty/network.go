package faulty

import (
	"context"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/cluster"
)

// unconfirmed makes a node confirm its leadership to itself. If a leader was paused and another was elected
// meanwhile, the old leader then answers reads with old data, and refuses writes because of its old state.
func unconfirmed(c *cluster.Config) {
	if c.Net != nil {
		c.Net = selfConfirmed{c.Net}
	}
}

type selfConfirmed struct{ calls.Network }

// Connect implements calls.Network.
func (n selfConfirmed) Connect(address func(string) (string, bool), answer calls.Answer) (calls.Links, error) {
	links, err := n.Network.Connect(address, answer)
	if err != nil {
		return nil, err
	}
	return selfConfirmedLinks{links, answer}, nil
}

type selfConfirmedLinks struct {
	calls.Links
	own calls.Answer
}

// Call implements calls.Links.
func (l selfConfirmedLinks) Call(ctx context.Context, name, method string, request []byte) ([]byte, error) {
	if method == calls.MethodConfirm {
		return l.own(ctx, name, method, request)
	}
	return l.Links.Call(ctx, name, method, request)
}

// Probe implements calls.Prober.
func (l selfConfirmedLinks) Probe(ctx context.Context, name, address, method string, request []byte) ([]byte, error) {
	return l.Links.(calls.Prober).Probe(ctx, name, address, method, request)
}

// Interrupt implements calls.Interrupter.
func (l selfConfirmedLinks) Interrupt() { l.Links.(calls.Interrupter).Interrupt() }
