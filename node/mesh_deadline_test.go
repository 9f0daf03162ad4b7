package node

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

type pipeLayer struct {
	raft.StreamLayer
	conn net.Conn
}

func (l pipeLayer) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) { return l.conn, nil }

func TestARaftMessageIsLimitedByItsProgress(t *testing.T) {
	t.Parallel()
	const parts = 20
	for name, tt := range map[string]struct {
		deadline time.Duration
		taken    int // parts, one a second
		answers  bool
		ends     time.Duration
	}{
		"a slow link":                  {raftTimeout, parts, true, parts * time.Second},
		"a receiver that stands still": {24 * time.Hour, 2, false, 2*time.Second + maxWriteTimeout},
		"entries in a line's buffers":  {raftTimeout, parts, false, parts*(time.Second+chunkTransit) + raftTimeout},
		"no answer":                    {24 * time.Hour, parts, false, parts*time.Second + maxReplyTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			defer near.Close()
			go func() {
				for range tt.taken {
					time.Sleep(time.Second)
					_, _ = io.CopyN(io.Discard, far, chunkBytes)
				}
				if tt.answers {
					_, _ = far.Write([]byte{1})
				}
			}()
			conn, _ := (&raftLayer{StreamLayer: pipeLayer{conn: near}}).Dial("", 0)
			began := time.Now()
			_ = conn.SetDeadline(began.Add(tt.deadline))
			_, err := conn.Write(make([]byte, parts*chunkBytes))
			if err == nil {
				_, err = conn.Read(make([]byte, 1))
			}
			if took := time.Since(began); (err == nil) != tt.answers || took != tt.ends {
				t.Errorf("%s: %v after %s: expected the end after %s", name, err, took, tt.ends)
			}
		})
	}
}
