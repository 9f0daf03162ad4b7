package gate

// This file has what the rest of the gate may ask a rollbackGuard about the store. Nothing here does I/O.

// storeID returns the id of the store that the gate started with.
func (gd *rollbackGuard) storeID() string { return gd.stamps.storeID }

// journalID returns the id of the journal, which identifies this gate in the store.
func (gd *rollbackGuard) journalID() string { return gd.journal.ID() }

// currentState returns a pointer that changes whenever earlier reads of the store may be wrong.
func (gd *rollbackGuard) currentState() *restoreState { return gd.state.Load() }

// lastRestore returns the Unix time of the last restore or rollback, or 0.
func (gd *rollbackGuard) lastRestore() int64 { return gd.state.Load().restored }

// lastWrite returns when the gate last wrote customer data, as in markerFile.lastWrite.
func (gd *rollbackGuard) lastWrite() int64 { return gd.stamps.lastWrite.Load() }

// ownStamp returns the last committed stamp of the guard's own updates, such as heartbeats.
func (gd *rollbackGuard) ownStamp() int64 {
	seen, _ := gd.stamps.snapshot()
	return seen[guardSlot]
}
