package registry

// EntryType says what a log entry records. Log leaves encode it as a number, and the event stream (wire.Event) as a name.
type EntryType uint8

// The types of log entries. Types 16 to 19 record an organisation's new status. A status statement can produce any of these
// except EntryPending. An operation that creates an organisation or changes its status produces EntryPending or EntryActive.
// Types 48 to 50 are reserved, and nothing produces them yet.
const (
	EntryCreate     EntryType = 1
	EntryUpdate     EntryType = 2
	EntryRecover    EntryType = 3
	EntryDeactivate EntryType = 4
	EntryErase      EntryType = 5
	EntryTransfer   EntryType = 6
	EntryMoved      EntryType = 7
	EntryArrived    EntryType = 8
	EntryActive     EntryType = 16
	EntrySuspended  EntryType = 17
	EntryRevoked    EntryType = 18
	EntryPending    EntryType = 19
	EntryAccepted   EntryType = 32
	EntryWithdrawn  EntryType = 33

	EntryCredentialValid     EntryType = 48
	EntryCredentialSuspended EntryType = 49
	EntryCredentialRevoked   EntryType = 50

	EntryPolicy EntryType = 64
	EntryZone   EntryType = 65
	EntrySeal   EntryType = 255 // a seal holds the root of the map that covers all earlier entries
)

var entryNames = [256]string{
	EntryCreate: "create", EntryUpdate: "update", EntryRecover: "recover", EntryDeactivate: "deactivate", EntryErase: "erase",
	EntryActive: "active", EntrySuspended: "suspended", EntryRevoked: "revoked", EntryPending: "pending",
	EntryTransfer: "transfer", EntryMoved: "moved", EntryArrived: "arrived",
	EntryAccepted: "accepted", EntryWithdrawn: "withdrawn",
	EntryCredentialValid: "credential-valid", EntryCredentialSuspended: "credential-suspended", EntryCredentialRevoked: "credential-revoked",
	EntryPolicy: "policy", EntryZone: "zone", EntrySeal: "seal",
}

// String returns the name of the type, or "" if it has none.
func (t EntryType) String() string { return entryNames[t] }
