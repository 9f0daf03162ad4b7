package api

import (
	"bytes"
	"io"
	"time"

	"github.com/klauspost/compress/gzhttp/writer/gzkp"
	"github.com/klauspost/compress/gzhttp/writer/zstdkp"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/dcann/dcann/internal/plumbing/limit"
)

// Long answers are compressed for clients that ask for it (RFC 9110, section 12.5.3): batches, histories,
// organisations, events as NDJSON without follow, and openapi.yaml. They contain only public data. An answer
// that contains a secret beside someone else's text must never be compressed, because its length would tell
// how similar the two are.
const (
	packedFrom  = 1 << 10 // bytes: an answer whose first write is shorter is not compressed
	packerBytes = 1 << 20 // about how much memory a compressor takes
)

// compressor is a writer of the compression library, which reuses closed writers.
type compressor interface {
	io.WriteCloser
	Flush() error
}

func newCompressor(coding string, to io.Writer) compressor {
	if coding == "zstd" {
		return zstdkp.NewWriter(to, int(zstd.SpeedFastest))
	}
	return gzkp.NewWriter(to, gzip.BestSpeed)
}

// packer compresses one answer piece by piece. It writes to memory, so a slow reader does not hold up the
// compression.
type packer struct {
	frame  *frame
	memory limit.Hold
	to     compressor
	out    bytes.Buffer
}

// newPacker returns nil if the memory budget has no room for a compressor. The answer is then sent
// uncompressed.
func (s *frame) newPacker(coding string, from limit.Source) *packer {
	p := &packer{frame: s, memory: limit.Hold{Of: s.limits.memory, From: from}}
	if p.memory.Resize(packerBytes) != nil {
		return nil
	}
	p.to = newCompressor(coding, &p.out)
	return p
}

// pack waits for a turn, calls step with the compressor, and returns the compressed bytes. They are valid
// until the next call.
func (p *packer) pack(step func(compressor) error) ([]byte, error) {
	p.frame.packing <- struct{}{}
	defer func() { <-p.frame.packing }()
	defer p.frame.strain.rest(time.Now())
	p.out.Reset()
	err := step(p.to)
	return p.out.Bytes(), err
}

// packed returns the whole body, compressed with coding.
func packed(coding string, body []byte) ([]byte, error) {
	var out bytes.Buffer
	to := newCompressor(coding, &out)
	if _, err := to.Write(body); err != nil {
		return nil, err
	}
	err := to.Close()
	return out.Bytes(), err
}
