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

func TestRaftMessageDeadlineFollowsProgress(t *testing.T) {
	t.Parallel()
	const chunks = 20
	for name, tt := range map[string]struct {
		deadline     time.Duration
		chunksRead   int // parts, one a second
		answers      bool
		wantDuration time.Duration
	}{
		"a slow link":                  {raftTimeout, chunks, true, chunks * time.Second},
		"a receiver that stands still": {24 * time.Hour, 2, false, 2*time.Second + maxWriteTimeout},
		"entries in a line's buffers":  {raftTimeout, chunks, false, chunks*(time.Second+chunkTransit) + raftTimeout},
		"no answer":                    {24 * time.Hour, chunks, false, chunks*time.Second + maxReplyTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			sender, receiver := net.Pipe()
			defer sender.Close()
			go func() {
				for range tt.chunksRead {
					time.Sleep(time.Second)
					_, _ = io.CopyN(io.Discard, receiver, chunkBytes)
				}
				if tt.answers {
					_, _ = receiver.Write([]byte{1})
				}
			}()
			conn, _ := (&raftLayer{StreamLayer: pipeLayer{conn: sender}}).Dial("", 0)
			began := time.Now()
			_ = conn.SetDeadline(began.Add(tt.deadline))
			_, err := conn.Write(make([]byte, chunks*chunkBytes))
			if err == nil {
				_, err = conn.Read(make([]byte, 1))
			}
			if took := time.Since(began); (err == nil) != tt.answers || took != tt.wantDuration {
				t.Errorf("%s: %v after %s: expected the end after %s", name, err, took, tt.wantDuration)
			}
		})
	}
}
