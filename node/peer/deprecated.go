package peer

// DefaultLayerWait is how long a connection waits while Raft restarts.
//
// Deprecated: Use [DefaultOpenWait].
const DefaultLayerWait = DefaultOpenWait
