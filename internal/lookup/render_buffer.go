package lookup

import (
	"sync"
)

// renderBuffer is large enough for a typical lookup response; append reallocates for a longer one. The buffers are pooled,
// because garbage collection causes a node's slowest lookups.
type renderBuffer [4 << 10]byte

var renderBuffers = sync.Pool{New: func() any { return new(renderBuffer) }}

func takeRenderBuffer() *renderBuffer { return renderBuffers.Get().(*renderBuffer) }

// release returns b to the pool. Call it only after the response is written.
func (b *renderBuffer) release() { renderBuffers.Put(b) }
