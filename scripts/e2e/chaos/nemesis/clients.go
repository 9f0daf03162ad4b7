package nemesis

import (
	"context"
	"net"
	"sync"
	"time"
)

// halfOpenClients is how many clients connect to each port. The port for other nodes has room for fewer.
const halfOpenClients = 1000

// halfOpen makes many clients connect to both ports of a node and send nothing. The node must go on working.
// So it is not claimed, and other faults may strike it and the others meanwhile.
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
	l.recovered(ctx, HalfOpen) // while the clients are connected
	end()
	clients.Wait()
	return nil
}

// staySilent keeps a connection open until ctx is done. If the node closes it, staySilent opens another one.
func staySilent(ctx context.Context, address string) {
	for ctx.Err() == nil {
		again := time.After(time.Second) // no more often: this fault is not about load on the machine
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
