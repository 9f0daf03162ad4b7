package nemesis

import (
	"context"
	"net"
	"sync"
	"time"
)

// halfOpenClients is the number of clients that connect to each port. It exceeds the peer port's connection limit.
const halfOpenClients = 1000

// halfOpen opens many idle connections to both ports of a node. The node must keep working despite these connections, so halfOpen
// does not claim it. Other faults may hit any node meanwhile.
func halfOpen(ctx context.Context, l *lane) error {
	nodes := l.fleet.Nodes()
	n := nodes[l.random.IntN(len(nodes))]
	l.config.Log.Info("half-open clients", "node", n.Name)

	during, end := context.WithCancel(ctx)
	var clients sync.WaitGroup
	for _, address := range []string{n.Address, n.HTTP} {
		for range halfOpenClients {
			clients.Go(func() { staySilent(during, address) })
		}
	}

	l.pause(ctx, 2000, 4000)
	l.recovered(ctx, HalfOpen) // check for recovery while the clients are still connected
	end()
	clients.Wait()
	return nil
}

// staySilent keeps a connection open until ctx is done. If the node closes it, staySilent opens another one.
func staySilent(ctx context.Context, address string) {
	for ctx.Err() == nil {
		again := time.After(time.Second) // redial at most once a second: CPU load is not the fault under test
		var d net.Dialer
		if conn, err := d.DialContext(ctx, "tcp", address); err == nil {
			stop := context.AfterFunc(ctx, func() { conn.Close() })
			_, _ = conn.Read(make([]byte, 1))
			stop()
			conn.Close()
		}
		select {
		case <-ctx.Done():
		case <-again:
		}
	}
}
