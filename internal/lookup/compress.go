package lookup

import (
	"bytes"
	"io"
	"time"

	"github.com/klauspost/compress/gzhttp/writer/gzkp"
	"github.com/klauspost/compress/gzhttp/writer/zstdkp"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/dcann/dcann/internal/limit"
)

// Long responses are compressed if the client accepts compression (RFC 9110, section 12.5.3). This applies to batches, bundles,
// histories, organisations, past events, and openapi.yaml. All of these are public. Never compress a response that contains both
// a secret and attacker-controlled text: the compressed length would leak the secret (the BREACH attack).
const (
	MinCompressBytes = 1 << 10 // a response whose first write is shorter is not compressed
	CompressorBytes  = 1 << 20 // about how much memory a compressor takes
)

// compressor is a gzip or zstd writer. Close returns it to the compression library's pool.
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

// chunkCompressor compresses one response, a chunk at a time. A semaphore (CompressTokens) limits how many chunks are being
// compressed at once. The output goes to a buffer, so that the semaphore is not held while a slow client reads.
type chunkCompressor struct {
	resources *Resources
	memory    limit.Reservation
	to        compressor
	out       bytes.Buffer
}

// newChunkCompressor returns nil if the memory budget has no room for a compressor. The response is then sent uncompressed.
func (s *Resources) newChunkCompressor(coding string, from limit.ClientSource) *chunkCompressor {
	p := &chunkCompressor{resources: s, memory: limit.Reservation{Budget: s.Limits.Memory, From: from}}
	if p.memory.Resize(CompressorBytes) != nil {
		return nil
	}
	p.to = newCompressor(coding, &p.out)
	return p
}

// The method compress acquires the semaphore, calls the "step" callback, and returns the compressed bytes. The callback writes to
// the compressor, flushes it or closes it. The bytes are valid until the next call of compress. If the machine is overloaded,
// compress pauses before it releases the semaphore.
func (p *chunkCompressor) compress(step func(compressor) error) ([]byte, error) {
	p.resources.CompressTokens <- struct{}{}
	defer func() { <-p.resources.CompressTokens }()
	defer p.resources.Throttle.PauseIfOverloaded(time.Now())

	p.out.Reset()
	err := step(p.to)
	return p.out.Bytes(), err
}

// compressAll returns the whole body, compressed with coding.
func compressAll(coding string, body []byte) ([]byte, error) {
	var out bytes.Buffer
	to := newCompressor(coding, &out)
	if _, err := to.Write(body); err != nil {
		return nil, err
	}
	err := to.Close()
	return out.Bytes(), err
}
