package lookup

import (
	"sync"
)

// renderBuffer is large enough for a typical lookup response. For a longer one, append allocates a new buffer. The buffers are
// pooled, because a node's slowest lookups are those that garbage collection delays.
type renderBuffer [4 << 10]byte

var renderBuffers = sync.Pool{New: func() any { return new(renderBuffer) }}

func takeRenderBuffer() *renderBuffer { return renderBuffers.Get().(*renderBuffer) }

// release returns b to the pool. Call it only after the response is written.
func (b *renderBuffer) release() { renderBuffers.Put(b) }
