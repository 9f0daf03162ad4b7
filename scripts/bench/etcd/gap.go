package main

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// longestGap sends 100 puts a second to these members, and returns the longest time without an acknowledged one. No put waits
// for another: a follower holds a put for seconds if it has forwarded it to a dead leader, and that would count against etcd.
func longestGap(nodes []string, size int, duration time.Duration) time.Duration {
	ctx, cancel := context.WithTimeout(context.Background(), duration)
	defer cancel()
	var conns []*conn
	for _, node := range nodes {
		conns = append(conns, newConn(node))
	}

	var mu sync.Mutex // guards last and longest
	last := time.Now()
	var longest time.Duration

	var puts sync.WaitGroup
	for n := 0; ctx.Err() == nil; n++ {
		stream := *conns[n%len(conns)] // it shares the connection, and has a buffer of its own
		puts.Go(func() {
			if err := stream.put(ctx, fmt.Appendf(nil, "passport/%08d", n), make([]byte, size)); err != nil {
				return
			}

			mu.Lock()
			defer mu.Unlock()
			longest = max(longest, time.Since(last))
			last = time.Now()
		})
		time.Sleep(10 * time.Millisecond)
	}

	puts.Wait()
	return max(longest, time.Since(last))
}
