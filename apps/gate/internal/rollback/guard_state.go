package rollback

// StoreID returns the ID of the store that the gate started with.
func (gd *Guard) StoreID() string { return gd.stamps.storeID }

// JournalID returns the id of the journal, which identifies this gate in the store.
func (gd *Guard) JournalID() string { return gd.journal.ID() }

// RestoreState returns the current state. The pointer changes whenever earlier reads of the store may be wrong.
func (gd *Guard) RestoreState() *RestoreState { return gd.state.Load() }

// LastRestoreUnix returns the Unix time of the last restore or rollback, or 0.
func (gd *Guard) LastRestoreUnix() int64 { return gd.state.Load().restored }

// LastWriteUnixMicro returns when the gate last wrote customer data, in the format of LastRunMarker.LastWrite.
func (gd *Guard) LastWriteUnixMicro() int64 { return gd.stamps.lastWrite.Load() }

// LastCommitStamp returns the stamp (a commit counter) of the guard's latest update of its own, such as a heartbeat.
func (gd *Guard) LastCommitStamp() int64 {
	seen, _ := gd.stamps.snapshot()
	return seen[guardSlot]
}
