package federation

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net/http/httptrace"
	"sync"
)

// earlyTimestamp is a Source that saves a round trip in one refresh. The workflow first asks for the next root, which usually does not
// exist, and then for the timestamp. This source sends both requests together, if their connection can carry both.
type earlyTimestamp struct {
	Source
	ctx context.Context // of the refresh

	start    sync.Once
	fetching sync.WaitGroup
	text     []byte // nil unless the early request has succeeded; read it after fetching
	newRoot  bool   // the source has a newer root, which it may have published after that timestamp
}

// withEarlyTimestamp returns the source for one refresh. Call stop when that is over.
func withEarlyTimestamp(ctx context.Context, from Source) (_ Source, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	s := &earlyTimestamp{Source: from, ctx: ctx}
	return s, func() {
		cancel()
		s.finish()
	}
}

// finish waits for the early request. None starts afterwards.
func (s *earlyTimestamp) finish() {
	s.start.Do(func() {})
	s.fetching.Wait()
}

func (s *earlyTimestamp) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	if name == TimestampFile {
		s.finish()
		if s.text != nil && !s.newRoot {
			return io.NopCloser(bytes.NewReader(s.text)), nil
		}
		return s.Source.Open(ctx, name)
	}

	file, err := s.Source.Open(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: s.connected}), name)
	s.newRoot = s.newRoot || err == nil // before the timestamp, the workflow opens only roots
	return file, err
}

// connected starts the early request if the connection has HTTP/2. With HTTP/1.1 it would have to wait for a connection of its own.
func (s *earlyTimestamp) connected(info httptrace.GotConnInfo) {
	conn, isTLS := info.Conn.(*tls.Conn)
	if !isTLS || conn.ConnectionState().NegotiatedProtocol != "h2" {
		return
	}

	s.start.Do(func() {
		s.fetching.Go(func() { s.text, _ = Read(s.ctx, s.Source, TimestampFile) }) // after a failure, Open asks again
	})
}
