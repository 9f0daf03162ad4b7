package program

import (
	"fmt"
	"io"
	"time"

	"github.com/dcann/dcann/internal/bytesize"
)

// Progress shows on a terminal how far a long copy or list is. It overwrites the same line each time. If stderr is
// not a terminal, it writes nothing.
type Progress struct {
	w    io.Writer // nil: stderr is no terminal
	what string
	now  func() time.Time
	told time.Time
}

func (s *Session) Progress(what string) *Progress {
	p := &Progress{what: what, now: s.Now}
	if s.SaysToTerminal() {
		p.w = s.Stderr
	}
	return p
}

// At reports that done of total bytes are copied. total is 0 or less if it is unknown.
func (p *Progress) At(done, total int64) {
	if p.w == nil || p.now().Sub(p.told) < 200*time.Millisecond {
		return
	}
	p.told = p.now()
	if total > 0 {
		fmt.Fprintf(p.w, "\r%s: %3d %% of %s \x1b[K", p.what, done*100/total, ByteCount(total))
	} else {
		fmt.Fprintf(p.w, "\r%s: %s \x1b[K", p.what, ByteCount(done))
	}
}

// Count reports that done things are finished, which is a share of all, from 0 to 1. share is 0 if it is unknown.
func (p *Progress) Count(done int, share float64) {
	if p.w == nil || p.now().Sub(p.told) < 200*time.Millisecond {
		return
	}
	p.told = p.now()
	if share > 0 {
		fmt.Fprintf(p.w, "\r%d %s, about %.0f %% \x1b[K", done, p.what, 100*share)
	} else {
		fmt.Fprintf(p.w, "\r%d %s \x1b[K", done, p.what)
	}
}

// Shown reports whether stderr is a terminal, so that the progress is shown.
func (p *Progress) Shown() bool { return p.w != nil }

// End clears the line.
func (p *Progress) End() {
	if p.w != nil && !p.told.IsZero() {
		fmt.Fprint(p.w, "\r\x1b[K")
	}
}

// ByteCount returns n as text, with a unit and at most one decimal place.
func ByteCount(n int64) string { return bytesize.Format(n) }

// Reader returns a reader that reports how much of r is read. total is as for At.
func (p *Progress) Reader(r io.Reader, total int64) io.Reader {
	if p.w == nil {
		return r
	}
	return &progressReader{Reader: r, progress: p, total: total}
}

type progressReader struct {
	io.Reader
	progress    *Progress
	done, total int64
}

func (r *progressReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	r.done += int64(n)
	r.progress.At(r.done, r.total)
	return n, err
}
