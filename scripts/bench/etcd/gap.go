package main

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// longestGap sends 100 puts a second to these members, and returns the longest time without an acknowledged put. The puts are
// concurrent, because a put that a follower has forwarded to a dead leader hangs for seconds. Waiting for that put would be
// unfair to etcd.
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
		stream := *conns[n%len(conns)] // a copy shares the connection, but has its own buffer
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
