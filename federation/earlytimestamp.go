package federation

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net/http/httptrace"
	"sync"
)

// prefetchingSource is a Source that saves one round trip per refresh. The TUF workflow first requests the next root, which
// usually does not exist, and then the timestamp. On an HTTP/2 connection, this source sends both requests concurrently.
type prefetchingSource struct {
	Source
	ctx context.Context // ends when the refresh ends

	start    sync.Once
	fetching sync.WaitGroup
	text     []byte // the prefetched timestamp, or nil; read only after fetching.Wait
	newRoot  bool   // the source has a newer root, so the prefetched timestamp may be outdated
}

// withEarlyTimestamp wraps a source in a prefetchingSource for a single refresh. Call the returned function when the refresh
// ends.
func withEarlyTimestamp(ctx context.Context, from Source) (_ Source, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	s := &prefetchingSource{Source: from, ctx: ctx}
	return s, func() {
		cancel()
		s.finish()
	}
}

// finish waits for the early timestamp request, or prevents it if it has not started.
func (s *prefetchingSource) finish() {
	s.start.Do(func() {})
	s.fetching.Wait()
}

func (s *prefetchingSource) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	if name == TimestampFile {
		s.finish()
		if s.text != nil && !s.newRoot {
			return io.NopCloser(bytes.NewReader(s.text)), nil
		}
		return s.Source.Open(ctx, name)
	}

	file, err := s.Source.Open(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: s.connected}), name)
	s.newRoot = s.newRoot || err == nil // every file requested before the timestamp is a newer root
	return file, err
}

// The method connected starts the early timestamp request if the connection uses HTTP/2. With HTTP/1.1, the request would have to
// wait for a second connection.
func (s *prefetchingSource) connected(info httptrace.GotConnInfo) {
	conn, isTLS := info.Conn.(*tls.Conn)
	if !isTLS || conn.ConnectionState().NegotiatedProtocol != "h2" {
		return
	}

	s.start.Do(func() {
		s.fetching.Go(func() { s.text, _ = Read(s.ctx, s.Source, TimestampFile) }) // if this fails, Open fetches it again
	})
}
