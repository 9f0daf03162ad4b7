package lookup

import (
	"sync"
)

// renderBuffer has room for the body of a usual lookup; append moves a longer one elsewhere. Requests reuse these buffers,
// because the collection of garbage causes a node's slowest lookups.
type renderBuffer [4 << 10]byte

var renderBuffers = sync.Pool{New: func() any { return new(renderBuffer) }}

func takeRenderBuffer() *renderBuffer { return renderBuffers.Get().(*renderBuffer) }

// release lets another request overwrite b. Call it once the response is written.
func (b *renderBuffer) release() { renderBuffers.Put(b) }
