package uploads

import (
	"bytes"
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

// Limiter starts uploads, and limits how many one client runs at once. The limit is needed because an upload takes up disk
// space before it counts against a quota.
type Limiter struct {
	MaxFileBytes int64
	HasRoom      func() bool // reports whether the disk has enough free space

	mu      sync.Mutex
	running map[jws.Multikey]int // running uploads, by the client's key
}

const maxConcurrentUploads = 32 // per client key

// The add method changes a client's number of running uploads by n. It returns false if the new number would exceed the limit.
func (us *Limiter) add(client jws.Multikey, n int) bool {
	us.mu.Lock()
	defer us.mu.Unlock()

	if us.running == nil {
		us.running = map[jws.Multikey]int{}
	}
	if us.running[client]+n > maxConcurrentUploads {
		return false
	}

	us.running[client] += n
	if us.running[client] == 0 {
		delete(us.running, client)
	}
	return true
}

// Upload is an io.Reader of a file's content from a request. It enforces the size limit, computes the digest, and fails if
// the access is revoked meanwhile.
type Upload struct {
	TransferMonitor
	MediaType      string
	DeclaredSize   int64  // Content-Length; -1 if unknown
	declaredDigest []byte // the SHA-256 that the request declares, or nil
	End            func() // must be called when the request is done

	connection *http.ResponseController
	body       io.Reader
	renew      func(time.Time) error // extends the connection's deadlines
	hasRoom    func() bool

	// mu is needed because an HTTP client that forwards the upload may still be reading after the handler has returned.
	mu       sync.Mutex
	maxSize  int64
	tooLarge error // the error for exceeding maxSize
	size     int64 // bytes read so far
	hash     hash.Hash
	err      error
}

// ErrDiskFull is returned while the disk is full.
var ErrDiskFull = grant.Errorf(vault.Full, "the vault's disk is full; try again later")

// BeginUpload validates the request's headers, checks the limits, and returns the upload. Before reading, the caller must pass its
// access checks to Upload.SetAccessChecks. Afterwards it must call Upload.End.
func (us *Limiter) BeginUpload(r *http.Request, connection *http.ResponseController, clientKey jws.Multikey) (*Upload, error) {
	h := r.Header
	mediaType, parameters, err := mime.ParseMediaType(cmp.Or(h.Get("Content-Type"), "application/octet-stream"))
	mediaType = mime.FormatMediaType(mediaType, parameters)
	if err != nil || len(mediaType) > 255 {
		return nil, grant.Errorf(vault.Invalid, "Content-Type: expected a media type of at most 255 bytes")
	}
	if h.Get("Content-Range") != "" || cmp.Or(h.Get("Content-Encoding"), "identity") != "identity" {
		return nil, grant.Errorf(vault.Invalid,
			"partial or encoded uploads are not supported: send the whole file, without Content-Range or Content-Encoding")
	}

	if !us.HasRoom() {
		return nil, ErrDiskFull
	}

	maxSize := us.MaxFileBytes
	// Set the limit one byte too high, so that the LimitSize call below lowers it. Only then does LimitSize set the size error.
	u := &Upload{MediaType: mediaType, DeclaredSize: r.ContentLength, body: r.Body, maxSize: maxSize + 1, hasRoom: us.HasRoom}
	u.connection = connection
	// After End, every Read fails: the request's body must not be read once the handler has returned.
	u.End = func() {
		us.add(clientKey, -1)
		u.mu.Lock()
		defer u.mu.Unlock()
		u.err = cmp.Or(u.err, ErrClientGone)
	}

	tooLarge := grant.Errorf(vault.TooLarge, "the file is too large: this vault's limit is %d bytes", maxSize)
	if err := u.LimitSize(maxSize, tooLarge); err != nil {
		return nil, err
	}

	u.hash = sha256.New()
	if u.declaredDigest, err = vault.ParseDigest(h); err != nil {
		return nil, err
	}

	u.renew = func(deadline time.Time) error {
		u.mu.Lock()
		defer u.mu.Unlock()
		if u.err != nil { // the handler may have returned, and the connection may be serving another request
			return nil
		}
		_ = connection.SetWriteDeadline(deadline.Add(chunkTimeout)) // leave time to write the response
		return connection.SetReadDeadline(deadline)
	}

	if !us.add(clientKey, 1) {
		return nil, &grant.Error{Reason: vault.RateLimited, Detail: "too many uploads at once: wait for one to finish",
			RetryAfter: time.Second}
	}
	return u, nil
}

// LimitSize lowers the upload's maximum size, and sets the error for exceeding it. It returns that error immediately if the
// request declares a larger size.
func (u *Upload) LimitSize(maxBytes int64, tooLargeErr error) error {
	if maxBytes < u.maxSize {
		u.maxSize = maxBytes
		u.tooLarge = tooLargeErr
	}
	if u.DeclaredSize > u.maxSize {
		return u.tooLarge
	}
	return nil
}

func (u *Upload) Read(b []byte) (int, error) {
	u.mu.Lock()
	failed := u.err
	newChunk := u.unchecked >= ChunkBytes
	u.mu.Unlock()
	if failed != nil {
		return 0, failed
	}

	n, err := u.checkAndRead(b, newChunk)

	u.mu.Lock()
	defer u.mu.Unlock()
	u.size += int64(n)
	u.unchecked += int64(n)
	u.err = cmp.Or(u.err, err)
	if u.size > u.maxSize {
		n = 0
		u.err = u.tooLarge
	}

	u.hash.Write(b[:n])
	if u.err == io.EOF && u.declaredDigest != nil && !bytes.Equal(u.hash.Sum(nil), u.declaredDigest) {
		n = 0
		u.err = grant.Errorf(vault.Damaged, "the upload does not match its declared digest, and was not stored")
	}
	return n, u.err
}

// checkAndRead runs the checks that are due, and reads from the request body. It blocks, so it must run without mu.
func (u *Upload) checkAndRead(b []byte, newChunk bool) (int, error) {
	if err := u.CheckAccessIfDue(u.renew); err != nil {
		return 0, err
	}
	if newChunk && !u.hasRoom() {
		return 0, ErrDiskFull
	}

	n, err := u.body.Read(b)
	if err == nil {
		return n, nil
	}
	if err != io.EOF {
		return n, ErrClientGone
	}

	// Check the access again at the end. Without this check, a thief with a stolen key could hold back the last byte, and
	// complete the upload after the holder has replaced that key.
	if err := u.checkAllowed(); err != nil {
		return 0, err
	}
	return n, io.EOF
}

// PreferReadError takes a storage backend's error. If that error is non-nil and reading the upload has failed, it returns the
// original read error instead. Backends wrap a reader's error in many ways, so callers cannot reliably unwrap it.
func (u *Upload) PreferReadError(err error) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if err != nil && u.err != nil && u.err != io.EOF {
		return u.err
	}
	return err
}

// BytesReceived returns the number of bytes read. u may be nil.
func (u *Upload) BytesReceived() int64 {
	if u == nil {
		return 0
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.size
}

// FailFurtherReads makes further reads return err, replacing any earlier error.
func (u *Upload) FailFurtherReads(err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.err = err
}

// ClearWriteDeadline removes the deadline for writing the response.
func (u *Upload) ClearWriteDeadline() {
	_ = u.connection.SetWriteDeadline(time.Time{}) // not every server supports deadlines
}

// SHA256 returns the SHA-256 of the content, once all of it is read.
func (u *Upload) SHA256() []byte { return u.hash.Sum(nil) }

// ReceiptDigest is like SHA256, but returns the hash in the format that receipts use.
func (u *Upload) ReceiptDigest() registry.Digest { return registry.DigestOf([32]byte(u.hash.Sum(nil))) }

// FileExtension returns the file name extension for an appended file, based on its media type. It never returns an executable's
// extension.
func (u *Upload) FileExtension() string {
	mediaType, _, _ := mime.ParseMediaType(u.MediaType)
	return map[string]string{"application/json": ".json", "application/x-ndjson": ".ndjson", "application/pdf": ".pdf",
		"text/csv": ".csv", "text/plain": ".txt", "image/png": ".png", "image/jpeg": ".jpg"}[mediaType]
}
