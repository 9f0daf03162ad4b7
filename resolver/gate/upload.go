package gate

import (
	"cmp"
	"crypto/sha256"
	"hash"
	"io"
	"mime"
	"net/http"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// uploads counts the uploads under way. Each takes room before it counts for a quota, so a client has few.
type uploads struct {
	mu sync.Mutex
	of map[jws.Multikey]int
}

const uploadsAtOnce = 32 // with one key

func (u *uploads) add(client jws.Multikey, n int) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.of == nil {
		u.of = map[jws.Multikey]int{}
	}
	if u.of[client]+n > uploadsAtOnce {
		return false
	}
	if u.of[client] += n; u.of[client] == 0 {
		delete(u.of, client)
	}
	return true
}

// upload reads the content of a file from a request, within its limits.
type upload struct {
	watcher
	mediaType string
	announced int64 // -1 if unknown
	end       func()

	body    io.Reader
	renew   func(time.Time) error
	hasRoom func() bool

	mu       sync.Mutex // a transport may still read when the handler goes on
	most     int64
	tooLarge error
	size     int64
	hash     hash.Hash // only for appends
	err      error
}

// upload makes the checks that need no content. The caller calls watch, and later end.
func (g *Gate) upload(c *call, client jws.Multikey) (*upload, error) {
	h := c.r.Header
	mediaType, parameters, err := mime.ParseMediaType(cmp.Or(h.Get("Content-Type"), "application/octet-stream"))
	if mediaType = mime.FormatMediaType(mediaType, parameters); err != nil || len(mediaType) > 255 {
		return nil, grant.Errorf(vault.Invalid, "Content-Type: expected a media type of at most 255 bytes")
	}
	if h.Get("Content-Range") != "" || cmp.Or(h.Get("Content-Encoding"), "identity") != "identity" {
		return nil, grant.Errorf(vault.Invalid, "expected the whole file as it is, without Content-Range or Content-Encoding")
	}
	if !g.config.HasRoom() {
		return nil, errFull
	}
	most := g.config.Limits.FileBytes
	u := &upload{mediaType: mediaType, announced: c.r.ContentLength, body: c.r.Body, most: most + 1, hasRoom: g.config.HasRoom}
	u.end = func() {
		g.uploads.add(client, -1)
		u.mu.Lock()
		defer u.mu.Unlock()
		u.err = cmp.Or(u.err, errClientGone)
	}
	if err := u.limit(most, grant.Errorf(vault.TooLarge, "a file may have %d bytes here", most)); err != nil {
		return nil, err
	}
	if c.r.Method == http.MethodPost {
		u.hash = sha256.New()
	}
	connection := http.NewResponseController(c.w)
	u.renew = func(deadline time.Time) error {
		u.mu.Lock()
		defer u.mu.Unlock()
		if u.err != nil { // the handler may have returned, and then the connection is not ours
			return nil
		}
		_ = connection.SetWriteDeadline(deadline.Add(partTime)) // for the answer
		return connection.SetReadDeadline(deadline)
	}
	if !g.uploads.add(client, 1) {
		return nil, &grant.Error{Reason: vault.RateLimited, Detail: "this client has too many uploads under way", RetryAfter: time.Second}
	}
	return u, nil
}

// limit lowers the greatest size. It returns tooLarge at once if the request announces more.
func (u *upload) limit(most int64, tooLarge error) error {
	if most < u.most {
		u.most, u.tooLarge = most, tooLarge
	}
	if u.announced > u.most {
		return u.tooLarge
	}
	return nil
}

func (u *upload) Read(b []byte) (n int, err error) {
	u.mu.Lock()
	failed, whole := u.err, u.passed >= partBytes
	u.mu.Unlock()
	if failed != nil {
		return 0, failed
	}
	if err = u.pass(u.renew); err == nil && whole && !u.hasRoom() {
		err = errFull
	}
	if err == nil {
		if n, err = u.body.Read(b); err != nil && err != io.EOF {
			err = errClientGone
		} else if err == io.EOF { // a thief may have held the end back until after her recovery
			if err = cmp.Or(u.allowed(), err); err != io.EOF {
				n = 0
			}
		}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.size, u.passed, u.err = u.size+int64(n), u.passed+int64(n), cmp.Or(u.err, err); u.size > u.most {
		n, u.err = 0, u.tooLarge
	}
	if u.hash != nil {
		u.hash.Write(b[:n])
	}
	return n, u.err
}

// result returns why the content was not taken. Stores wrap the errors of their readers in many ways.
func (u *upload) result(err error) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if err != nil && u.err != nil && u.err != io.EOF {
		return u.err
	}
	return err
}

// whole reports whether all of the content was read. Then size and digest are final.
func (u *upload) whole() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.err == io.EOF
}

func (u *upload) digest() registry.Digest { return registry.DigestOf([32]byte(u.hash.Sum(nil))) }

// extension returns the end of an appended file's name. It is never one that a computer would run.
func (u *upload) extension() string {
	mediaType, _, _ := mime.ParseMediaType(u.mediaType)
	return map[string]string{"application/json": ".json", "application/x-ndjson": ".ndjson", "application/pdf": ".pdf",
		"text/csv": ".csv", "text/plain": ".txt", "image/png": ".png", "image/jpeg": ".jpg"}[mediaType]
}
