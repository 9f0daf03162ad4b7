package upstream

import (
	"io"
	"io/fs"
	"sync"
)

// The upload type is the body of a request to the upstream. It wraps the body of the client's request to the gate.
//
// If the upstream responds early, the HTTP transport may keep reading the body after the gate's handler has returned. Package
// net/http forbids such reads, so upload.end makes them fail.
type upload struct {
	mu    sync.Mutex // held during a Read, so that upload.end waits for the Read
	from  io.Reader
	err   error
	ended bool
}

func (u *upload) Read(p []byte) (int, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.ended {
		return 0, fs.ErrClosed
	}

	n, err := u.from.Read(p)
	if err != nil && err != io.EOF {
		u.err = err
	}
	return n, err
}

// The end method makes further reads fail. It returns the error from reading the client's body, if any.
func (u *upload) end() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.ended = true
	return u.err
}

// responseBody is a response body whose Close also ends the request's upload.
type responseBody struct {
	io.ReadCloser
	upload *upload
}

func (b responseBody) Close() error {
	defer b.upload.end()
	return b.ReadCloser.Close()
}
