package node

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// pipeLayer is a stream layer whose Dial returns a prepared connection.
type pipeLayer struct {
	raft.StreamLayer
	conn net.Conn
}

func (l pipeLayer) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) { return l.conn, nil }

// A large Raft message may take longer than its deadline while the receiver keeps reading. If the receiver stalls, the write
// times out, however far off the deadline is.
func TestRaftDeadlineIsExtendedWhileMessageProgresses(t *testing.T) {
	t.Parallel()
	const chunks = 20
	for name, tt := range map[string]struct {
		deadline     time.Duration
		chunksRead   int // the receiver reads one chunk per second
		answers      bool
		wantDuration time.Duration
	}{
		// Reading takes longer than the deadline, but each chunk extends it.
		"a slow link": {deadline: raftTimeout, chunksRead: chunks, answers: true, wantDuration: chunks * time.Second},
		// The write fails maxWriteTimeout after the last chunk was read.
		"a receiver that stands still": {deadline: 24 * time.Hour, chunksRead: 2, wantDuration: 2*time.Second + maxWriteTimeout},
		// The wait for the reply allows chunkTransit for each chunk, which may still be in a network buffer.
		"entries in a line's buffers": {
			deadline:     raftTimeout,
			chunksRead:   chunks,
			wantDuration: chunks*(time.Second+chunkTransit) + raftTimeout,
		},
		// The wait for the reply never exceeds maxReplyTimeout.
		"no answer": {deadline: 24 * time.Hour, chunksRead: chunks, wantDuration: chunks*time.Second + maxReplyTimeout},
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
				t.Errorf("%s: got %v after %s, want the end after %s with success = %t", name, err, took, tt.wantDuration, tt.answers)
			}
		})
	}
}
