package program

import (
	"fmt"
	"io"
	"time"

	"github.com/dcann/dcann/internal/bytesize"
)

// Progress displays the progress of a long copy or listing on a single terminal line. If stderr is not a terminal, it writes
// nothing.
type Progress struct {
	w    io.Writer // nil if stderr is not a terminal
	what string
	now  func() time.Time
	told time.Time
}

func (s *Session) NewProgress(label string) *Progress {
	p := &Progress{what: label, now: s.Now}
	if s.StderrIsTerminal() {
		p.w = s.Stderr
	}
	return p
}

// SetBytesDone records the number of bytes copied so far, and the total. Pass a total of 0 or less if it is unknown.
func (p *Progress) SetBytesDone(bytesDone, totalBytes int64) {
	if p.w == nil || p.now().Sub(p.told) < 200*time.Millisecond {
		return
	}
	p.told = p.now()
	if totalBytes > 0 {
		fmt.Fprintf(p.w, "\r%s: %3d %% of %s \x1b[K", p.what, bytesDone*100/totalBytes, FormatBytes(totalBytes))
	} else {
		fmt.Fprintf(p.w, "\r%s: %s \x1b[K", p.what, FormatBytes(bytesDone))
	}
}

// SetItemsDone records the number of finished items, and their share of the whole, from 0 to 1. A fractionDone of 0 means
// unknown.
func (p *Progress) SetItemsDone(itemsDone int, fractionDone float64) {
	if p.w == nil || p.now().Sub(p.told) < 200*time.Millisecond {
		return
	}
	p.told = p.now()
	if fractionDone > 0 {
		fmt.Fprintf(p.w, "\r%d %s, about %.0f %% \x1b[K", itemsDone, p.what, 100*fractionDone)
	} else {
		fmt.Fprintf(p.w, "\r%d %s \x1b[K", itemsDone, p.what)
	}
}

// IsVisible reports whether stderr is a terminal, so that the progress is shown.
func (p *Progress) IsVisible() bool { return p.w != nil }

func (p *Progress) ClearLine() {
	if p.w != nil && !p.told.IsZero() {
		fmt.Fprint(p.w, "\r\x1b[K")
	}
}

// FormatBytes returns n as text, with a unit and at most one decimal place.
func FormatBytes(n int64) string { return bytesize.Format(n) }

// WrapReader wraps r so that reads update the progress. Pass a totalBytes of 0 or less if it is unknown.
func (p *Progress) WrapReader(r io.Reader, totalBytes int64) io.Reader {
	if p.w == nil {
		return r
	}
	return &progressReader{Reader: r, progress: p, total: totalBytes}
}

type progressReader struct {
	io.Reader
	progress    *Progress
	done, total int64
}

func (r *progressReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	r.done += int64(n)
	r.progress.SetBytesDone(r.done, r.total)
	return n, err
}
