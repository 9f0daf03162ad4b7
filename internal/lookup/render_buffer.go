package lookup

import (
	"sync"
)

// renderBuffer is large enough for a typical lookup response. For a longer response, the built-in append allocates a new buffer.
// The buffers are pooled to reduce garbage collection, which causes a node's slowest lookups.
type renderBuffer [4 << 10]byte

var renderBuffers = sync.Pool{New: func() any { return new(renderBuffer) }}

func takeRenderBuffer() *renderBuffer { return renderBuffers.Get().(*renderBuffer) }

// release returns b to the pool. Call it only after the response is written.
func (b *renderBuffer) release() { renderBuffers.Put(b) }
