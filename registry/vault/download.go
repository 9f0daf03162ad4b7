package vault

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/registry/grant"
)

// The method download opens the file at the given route. If the connection breaks, reading the response body tries to resume the
// download for up to ResumeFor. The content is checked against the file's digest. The given name identifies the file in errors.
func (s *Session) download(ctx context.Context, route, name string) (*http.Response, error) {
	answer, err := s.send(ctx, http.MethodGet, route, nil, nil)
	if err != nil {
		return nil, err
	}

	if s.ResumeFor > 0 && resumable(answer) {
		ctx, cancel := context.WithCancel(ctx)
		answer.Body = &resumingBody{
			get:     func(h http.Header) (*http.Response, error) { return s.send(ctx, http.MethodGet, route, h, nil) },
			done:    ctx.Done(),
			cancel:  cancel,
			timeout: s.ResumeFor,
			name:    name,
			first:   answer.Header.Clone(),
			size:    answer.ContentLength,
			part:    answer.Body,
		}
	}
	CheckBody(answer, name)
	return answer, nil
}

// The function resumable reports whether the response has a validator, such as an ETag, that reliably identifies the file's
// version.
func resumable(answer *http.Response) bool {
	h := answer.Header
	if answer.StatusCode != http.StatusOK || h.Get("Content-Encoding") != "" {
		return false
	}
	if digest, _ := ParseDigest(h); digest != nil {
		return true
	}

	// A file at an upstream has no digest. Servers such as nginx derive the ETag from the file's size and its modification time
	// in seconds. The file can change again within the same second, so the ETag identifies the content only after that second has
	// passed (RFC 9110, section 8.8.2.2).
	modified, err := http.ParseTime(h.Get("Last-Modified"))
	if err != nil {
		return hasStrongETag(h)
	}
	date, err := http.ParseTime(h.Get("Date"))
	return err == nil && hasStrongETag(h) && date.Sub(modified) > time.Second
}

func hasStrongETag(h http.Header) bool { return strings.HasPrefix(h.Get("Etag"), `"`) }

// sameVersion reports whether a later response is for the same file version as the first, resumable one.
func sameVersion(first, later http.Header) bool {
	if digest, _ := ParseDigest(first); digest != nil {
		other, _ := ParseDigest(later)
		return string(digest) == string(other)
	}
	modified := later.Get("Last-Modified") // a 206 response may omit this header
	return first.Get("Etag") == later.Get("Etag") && (modified == "" || modified == first.Get("Last-Modified"))
}

// resumingBody reads one version of a file, and requests the rest of it whenever the connection breaks.
type resumingBody struct {
	get     func(http.Header) (*http.Response, error)
	done    <-chan struct{} // closed when the caller has given up
	cancel  context.CancelFunc
	timeout time.Duration // from Session.ResumeFor
	name    string
	first   http.Header // the first response's header

	size    int64     // the file's size; negative while unknown
	offset  int64     // how many bytes Read has returned
	broken  error     // the error with which the latest response body broke off
	brokeAt time.Time // time of the first failure since the last byte arrived
	final   error     // the sticky error that every further Read returns

	// mu guards the field "part". A move uses this body as an upload, so one goroutine may call Read while another calls Close.
	mu   sync.Mutex
	part io.ReadCloser // the body of the latest response; only Read replaces it
}

func (b *resumingBody) Read(p []byte) (int, error) {
	for b.final == nil {
		if b.broken != nil {
			b.final = b.resume()
			continue
		}

		n, err := b.part.Read(p)
		b.offset += int64(n)
		switch {
		case err == nil:
		case b.offset == b.size, err == io.EOF && b.offset > b.size:
			b.final = io.EOF
		case err == io.EOF:
			b.broken = grant.Errorf(Unreachable, "the download of %q was cut off", b.name)
		default:
			b.broken = err
		}

		if n > 0 {
			b.brokeAt = time.Time{}
		}
		if n > 0 || err == nil {
			return n, b.final
		}
	}
	return 0, b.final
}

// resume replaces the broken body with one for the rest of the file. An error ends the download.
func (b *resumingBody) resume() error {
	b.part.Close()
	for b.backOff() {
		changed, err := b.requestRest()
		if changed {
			return grant.Errorf(Unavailable, "the file %q was changed or deleted at the vault during the download", b.name)
		}

		b.broken = err
		if !Temporary(err) {
			break
		}
	}
	return b.broken
}

// backOff waits before the next attempt, and reports false if the download should give up. The first retry after any progress is
// immediate.
func (b *resumingBody) backOff() bool {
	if b.brokeAt.IsZero() {
		b.brokeAt = time.Now()
		return true
	}

	waited := time.Since(b.brokeAt)
	pause := min(max(waited, 100*time.Millisecond), 2*time.Second)
	if waited+pause > b.timeout {
		return false
	}

	select {
	case <-time.After(pause):
		return true
	case <-b.done:
		return false
	}
}

// requestRest sets b.part to a body that begins at b.offset, or reports that the file has changed.
func (b *resumingBody) requestRest() (changed bool, _ error) {
	from := b.offset
	// If the size is unknown, the whole file may have arrived already, and a range after its end would be invalid. Request the
	// last byte again to avoid that.
	if b.size < 0 {
		from = max(from-1, 0)
	}
	header := http.Header{"Range": {fmt.Sprintf("bytes=%d-", from)}}
	if hasStrongETag(b.first) {
		header.Set("If-Range", b.first.Get("Etag"))
	}

	answer, err := b.get(header)
	if err != nil {
		return errors.Is(err, NotFound) || errors.Is(err, BadRange), err
	}

	changed, err = b.seek(answer)
	if changed || err != nil {
		answer.Body.Close()
		return changed, err
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	b.part = answer.Body
	return false, nil
}

// seek checks that a later response has the same version of the file. It then skips to b.offset in the body, because a proxy may
// have ignored the Range header.
func (b *resumingBody) seek(answer *http.Response) (changed bool, _ error) {
	var start, end int64
	size := answer.ContentLength
	if answer.StatusCode != http.StatusOK {
		_, err := fmt.Sscanf(answer.Header.Get("Content-Range"), "bytes %d-%d/%d", &start, &end, &size)
		if err != nil || start < 0 || start > b.offset {
			return false, grant.Errorf(Unreachable, "the download of %q was cut off, and the vault did not send the rest", b.name)
		}
	}

	resized := size >= 0 && b.size >= 0 && size != b.size
	if resized || !sameVersion(b.first, answer.Header) {
		return true, nil
	}
	b.size = max(b.size, size)

	if _, err := io.CopyN(io.Discard, answer.Body, b.offset-start); err != nil {
		return false, grant.Errorf(Unreachable, "the download of %q was cut off, and the vault or its proxy cannot resume it: %v",
			b.name, err)
	}
	return false, nil
}

func (b *resumingBody) Close() error {
	b.cancel()

	b.mu.Lock()
	part := b.part
	b.mu.Unlock()
	return part.Close()
}
