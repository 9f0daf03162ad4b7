package rows

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// This file is the schema of the gate's store: the keys, the types of the rows, and simple queries. Its terms:
//
// A place is the folder of one strand of a holder. To deposit a grant is to upload it to the gate. The trash keeps deleted
// files and places until they are purged. Sweep is the periodic maintenance, and the scrub reads all files to find damage.
// An upstream is an existing storage server that has the files instead of the gate's own blob store.
//
// The journal is a file outside the store that lists revocations and deletions. It is replayed after a restore or a
// rollback, in which the store loses writes. A counter in each account orders the account's journal entries. The fields
// named Act keep the counter of the last entry that has changed their row.
//
// Some row types have two methods for damaged data (checksum.go). FailClosed turns a damaged row into one that allows
// nothing. validUnchecked says whether a row without a checksum, as earlier releases wrote it, can be trusted.

// The format versions of the store and its backups.
const (
	FormatFirst = 1 // also of every journal. Format 2 adds grants with shapes, subscriptions, and PrefixFolder

	FormatSecrets = 3 // all gates sign tokens with Gate.Tokens. A gate raises its store to this format when it starts
	FormatNewest  = FormatSecrets
)

// The keys of all rows. A comment gives the rest of the key, and after the colon the value. Values are CBOR maps keyed by
// field name, so renaming a field needs a new format. Times in values are Unix seconds, and in keys TimeKey. "name" is a
// grant's name, and "path" a place's path.
const (
	KeyGate      = "!gate"      // Gate; sorts first
	KeyConsents  = "!ok-losses" // gate.usedConsents
	KeyCopy      = "!is-copy"   // ownership.CopyRow
	KeyFilesAt   = "!files-at"  // gate.filesLocation
	KeyIdentity  = "!identity"  // Identity
	KeyLoss      = "!loss"      // the time of the last accepted loss of files
	KeyMonth     = "!month"     // the last month for which the meter's pass ran
	KeyOwners    = "!owners"    // rollback.ownersRow
	KeyScrub     = "!scrub"     // Scrub
	KeyRollbacks = "!rollbacks" // rollback.History
	KeyStopped   = "!stopped"   // map[id of a journal]rollback.cleanStop

	PrefixAccount        = "a/"  // + identifier: Account
	prefixSubscriber     = "b/"  // + path + " " + name
	PrefixChangeList     = "c/"  // + company + "/" + time: vault.Change; + company + "~": the last such time
	PrefixJob            = "d/"  // + time + "/" + kind + "/" + subject: a job for Sweep
	PrefixUncounted      = "e/"  // + path + " " + name: the number of changes that wait for the grant's check
	PrefixFile           = "f/"  // + path + "/" + file name: File
	PrefixGrant          = "g/"  // + name: Grant; + name + "/" + path: grant.Accesses
	PrefixHolderPlace    = "h/"  // + passport + "/" + path: the place's id
	PrefixInvitation     = "i/"  // + hash of the code: when it expires, or a text if it has folders
	PrefixGrantTexts     = "j/"  // + name: GrantTexts
	PrefixInvitationInfo = "k/"  // + hash of the code: accounts.InvitationRow
	PrefixHolderGrant    = "l/"  // + passport + "/" + name
	PrefixCustomer       = "m/"  // + passport: accounts.CustomerRow
	PrefixChangeCount    = "n/"  // + name: ChangeCount
	PrefixOpenGrant      = "o/"  // + path + " " + name
	PrefixPlace          = "p/"  // + path: Place
	PrefixUsage          = "q/"  // + passport + "/" + month: accounts.MonthRow
	PrefixReceipt        = "r/"  // + identifier + "/" + time: the receipt; + identifier + "~": the last such time
	PrefixDisclosure     = "s/"  // + path + " " + digest: its text
	PrefixTrash          = "t/"  // + passport + "/" + id: TrashItem
	PrefixAssertion      = "u/"  // + hash of client and jti: when the used assertion expires
	PrefixHeartbeat      = "v/"  // + id of a journal: the time of its gate's last heartbeat
	PrefixJournalOffset  = "w/"  // + id of a journal: the offset up to which the store has it; + id + "/" + slot: a stamp
	PrefixDamage         = "x/"  // + the key of a live or deleted file: damage.Mark
	PrefixStripped       = "y/"  // + name of an erased customer's grant: when retention next checks it
	PrefixFolder         = "z/"  // + path: the place's folder at the upstream, if that is not a valid path
	PrefixUnaccepted     = "za/" // + passport + "/" + path: the place's strand must still be accepted again
	PrefixClaim          = "zc/" // + alias of a passport + "/" + alias of a folder at the upstream: Claim
	PrefixReservedClaim  = "zd/" // + alias of a folder + "//" + alias of a passport: the Claim, while it is reserved
	PrefixFolderPath     = "zf/" // + such a folder: the path
	PrefixInvitationID   = "zi/" // + id of an invitation: the hash of its code; earlier releases store none
	PrefixReplayed       = "zj/" // + id of a journal: journal.Position
	PrefixRemains        = "zl/" // + alias of a passport + "/" + a deleted place's folder that the upstream may still have: Remains
	PrefixReserved       = "zm/" // + such a folder: the alias
	PrefixSuspect        = "zo/" // + a blob or folder whose name matches an erased customer
	PrefixPass           = "zp/" // + name of a pass: storewalk.Row
	PrefixRevision       = "zr/" // + path + " " + hash of the file name: files.revisionRow
	PrefixFolderSeen     = "zs/" // + path: when the gate saw that the upstream has the place's folder
	PrefixInvitedFolder  = "zt/" // + a folder at the upstream: the hash of the code of its last invitation
	PrefixInvitedAccount = "zu/" // + alias of an account of a list: accounts.listedAccount

	PrefixErasedRows  = "ze/rows/"  // + time + random: an erase.Waiting, for the search of the store
	PrefixErasedFiles = "ze/files/" // the same, for the search of the file storage
)

// Scrub is the position of the background scrub. All gates of the provider share it.
type Scrub struct {
	After    string `cbor:",omitempty"` // the key of the last row that this pass has checked
	Finished int64  // the end of the last pass

	// Of the current or last pass. Earlier releases store none of these.
	Began   int64
	Size    Usage // of the vault when it began
	Checked int64 // files
	Lease   Lease
}

// CheckFormat returns an error if the format version found is newer than this release reads.
func CheckFormat(what string, found, newest int) error {
	if found > newest {
		return fmt.Errorf("%s has version %d, so it is from a newer release of dcann; this release reads up to %d",
			what, found, newest)
	}
	return nil
}

// Account is what the gate stores about a passport or a grantee.
type Account struct {
	// The keys and the sequence number of the party's registry record, as any gate last verified it, and when that was.
	Keys   []registry.Key `cbor:",omitempty"`
	Seq    uint64
	Proved int64
	Log    string `cbor:",omitempty"` // the origin of the log that proved it; earlier releases store neither this nor Mark
	Mark   []byte `cbor:",omitempty"` // see parties/restore.go

	Customer, Blocked bool  `cbor:",omitempty"`
	Removed           bool  `cbor:",omitempty"` // the provider has removed the customer's last place
	Erasing           bool  `cbor:",omitempty"`
	Live, Held        Usage // Held is Live plus the trash
	Grants            int64 // live or paused
	Day, Deposits     int64 // the day of the last deposit, counted from 1970, and the number of deposits on that day

	Counter  int64 `cbor:",omitempty"` // orders the account's journal entries and file versions
	BlockAct int64 `cbor:",omitempty"` // the counter of the last block or unblock
}

func (Account) validUnchecked([]byte) bool { return true }

// FailClosed blocks the customer until the provider unblocks them. The keys are fetched from the registry again.
func (a *Account) FailClosed() {
	a.Blocked = true
	a.Customer = true
	a.Keys = nil
	a.Seq = 0
	a.Proved = 0
	a.Log = ""
	a.Mark = nil
}

// ErrBlocked is the answer when a blocked passport tries to add anything.
var ErrBlocked = grant.Errorf(vault.Blocked,
	"the provider has blocked this passport: its holder can still read and delete their data, and revoke their grants")

// Usage is an amount of what the quota limits.
type Usage struct {
	_                    struct{} `cbor:",toarray"`
	Places, Files, Bytes int64
}

// Add adds o to u if sign is 1, and subtracts it if sign is -1.
func (u *Usage) Add(sign int64, o Usage) {
	u.Places += sign * o.Places
	u.Files += sign * o.Files
	u.Bytes += sign * o.Bytes
}

// Positive reports whether any of the amounts is above zero.
func (u Usage) Positive() bool { return max(u.Places, u.Files, u.Bytes) > 0 }

// Place is the folder of one strand of a holder.
type Place struct {
	Holder   registry.ID
	ID, Path string
	Strands  []DisclosedStrand `cbor:",omitempty"` // oldest first
	Usage    Usage             // the place itself and its files
	Created  int64
	Used     bool   `cbor:",omitempty"` // it has been put to use, so DropUnused must not remove it
	Deleted  string `cbor:",omitempty"` // its id in the trash, if it is deleted
	Act      int64  `cbor:",omitempty"` // the counter of its last delete or undelete

	// The state of the strand's move from or to another vault, as in vault.Place.
	From, To        *vault.End `cbor:",omitempty"`
	Arrived, Frozen bool       `cbor:",omitempty"`
}

// BelongsTo reports whether the place is this passport's, and is not deleted.
func (p Place) BelongsTo(holder registry.ID) bool { return p.Holder == holder && p.Deleted == "" }

// Alias returns the hash that stands for the place in the journal. It includes the creation time, so a later place at the
// same path has another alias.
func (p Place) Alias() string {
	return Alias(string(p.Holder), p.Path, strconv.FormatInt(p.Created, 10))
}

// InRecord returns the place's disclosed strand that the record contains, or nil.
func (p *Place) InRecord(record *registry.Record) *DisclosedStrand {
	for i := range p.Strands {
		if p.Strands[i].In(record) {
			return &p.Strands[i]
		}
	}
	return nil
}

// GrantStrands returns the disclosed strands, as grant.Check takes them.
func (p *Place) GrantStrands() []grant.Strand {
	all := make([]grant.Strand, len(p.Strands))
	for i, s := range p.Strands {
		all[i] = s.Strand
	}
	return all
}

// ErrNotYours is the answer for a place that is missing, deleted or somebody else's.
var ErrNotYours = grant.Errorf(grant.NotYours, "this vault has no folder at that path for your passport")

// DisclosedStrand is one version of a place's strand. The registry record may have only a strand's digest, so the holder
// discloses the content to the gate.
type DisclosedStrand struct {
	grant.Strand
	Missing int64 `cbor:",omitempty"` // since when the holder's record is known to lack this version
}

// File is one version of a file. Its content is in the blob store.
type File struct {
	Blob     string
	Size     int64
	Type     string
	Modified int64  // when it was stored; for conditional requests
	Given    *int64 `cbor:",omitempty"` // the time that the holder gave it; for listings
	SHA256   []byte `cbor:",omitempty"` // a file of an earlier release has none until the scrub has read it

	Counter int64 `cbor:",omitempty"` // the account's counter when this version was stored
	Act     int64 `cbor:",omitempty"` // the counter of its last delete or undelete

	Lost *LostCounters `cbor:",omitempty"` // set by a replay, if this version substitutes for newer ones: see replay.fileHistory
}

// LostCounters has the counters of the newest journal entries for versions of a file that the store has lost.
type LostCounters struct{ Delete, Undelete int64 }

// FailClosed leaves a file that reads as damaged, with its content missing.
func (f *File) FailClosed() { *f = File{} }

// StoredCounter returns the account's counter at the time this version was stored. For a file of an earlier release, which
// has no counter, it returns the modification time in microseconds.
func (f File) StoredCounter() int64 { return cmp.Or(f.Counter, time.Unix(f.Modified, 0).UnixMicro()) }

// TrashItem is a deleted file or place that its holder can still undelete.
type TrashItem struct {
	Place, Path, Name string // Name is empty for a place
	File              File
	Time              int64
	Instead           bool `cbor:",omitempty"` // a replay deleted it instead of a newer version that the store has lost
}

// Grant is the state of a grant. Content is empty if the grant is known only from a journal. See also erase/erasure.go.
type Grant struct {
	Content  grant.Content
	Deposit  grant.Deposit
	Seq      uint64     // the number of the next receipt
	Prev     grant.Name // the hash of the last receipt
	Appended Usage
	Restored int64 `cbor:",omitempty"` // the time of the last restore that its receipts have reported
}

// storedGrant is the encoding of a Grant. A grant with shapes, which covers only certain types of records, is stored with its
// actions in Shaped and not in Content.
type storedGrant struct {
	plainGrantRow
	Shaped []grant.Action `cbor:",omitempty"`
}

// plainGrantRow is Grant without its CBOR methods.
type plainGrantRow Grant

func (r Grant) MarshalCBOR() ([]byte, error) {
	s := storedGrant{plainGrantRow: plainGrantRow(r)}
	if len(r.Content.Shapes) > 0 {
		s.Shaped = r.Content.Actions
		s.Content.Actions = nil
	}
	return cbor.Marshal(s)
}

func (r *Grant) UnmarshalCBOR(value []byte) error {
	var s storedGrant
	err := cbor.Unmarshal(value, &s)
	*r = Grant(s.plainGrantRow)
	if len(r.Content.Shapes) > 0 {
		r.Content.Actions = s.Shaped
	}
	return err
}

// validUnchecked requires the member Stopped. With a flipped bit in that member's name, an ended grant would decode as a
// live one.
func (Grant) validUnchecked(value []byte) bool {
	var probe struct{ Deposit struct{ Stopped *string } }
	return DecodeRow("", value, &probe) == nil && probe.Deposit.Stopped != nil
}

func (r *Grant) FailClosed() { *r = Grant{Deposit: grant.Deposit{Stopped: grant.Revoked}} }

// IsLive reports whether the grant counts against its holder's quota. A paused grant does.
func (r *Grant) IsLive() bool { return r.Deposit.Stopped == "" || r.Deposit.Stopped == grant.Paused }

// Ended reports whether the grant was revoked or replaced.
func (r *Grant) Ended() bool {
	return r.Deposit.Stopped == grant.Revoked || r.Deposit.Stopped == grant.Replaced
}

// GrantTexts has the signed grant, its first receipt and its last one. They are a separate row, because data requests do not
// need them.
type GrantTexts struct{ Grant, Granted, Ended string }

// Identity is what the provider's record says about this gate.
type Identity struct {
	Issuer, Base string // Base is the issuer's path
	Key          jws.Multikey
	KeyID        string

	Former      string          // the issuer before a move to a new URL; may be empty
	FormerUntil registry.Millis // until then, the gate serves Former too
}

// TimeKey formats a time so that the strings sort in time order.
func TimeKey(t time.Time) string { return fmt.Sprintf("%014x", t.UnixMicro()) }

// TimeOrZero converts a stored time to UTC, and 0 to the zero time.
func TimeOrZero(unix int64) time.Time {
	if unix == 0 {
		return time.Time{}
	}
	return time.Unix(unix, 0).UTC()
}

// RandomName returns 26 random characters of a-z and 2-7.
func RandomName() string { return strings.ToLower(rand.Text()) }

// Account returns a party's account, which is zero if there is none.
func (t *Txn) Account(id registry.ID) (a Account) {
	t.Get(PrefixAccount+string(id), &a)
	return a
}

// PutAccount stores a party's account.
func (t *Txn) PutAccount(id registry.ID, a Account) { t.Put(PrefixAccount+string(id), a) }

// HasPlaces reports whether the store has any place.
func (t *Txn) HasPlaces() bool { return len(Scan[Raw](t, PrefixPlace, "", 1)) > 0 }

// PlaceOf returns the place at a path, if it is this passport's and is not deleted.
func (t *Txn) PlaceOf(holder registry.ID, path string) (p Place, ok bool) {
	ok = t.Get(PrefixPlace+path, &p) && p.BelongsTo(holder)
	return p, ok
}

// PlacesOf returns all places of a passport, including deleted ones.
func (t *Txn) PlacesOf(holder registry.ID) (all []Place) {
	for _, e := range Scan[Raw](t, PrefixHolderPlace+string(holder)+"/", "", NoLimit) {
		if p := (Place{}); t.Get(PrefixPlace+e.Key, &p) {
			all = append(all, p)
		}
	}
	return all
}

// AllPlaces merges the disclosed strands of all the holder's places into one place without a path. It is for checking a
// grant that only shows links (attestations), and so names no place. Such a grant is valid while the holder's record has one
// of these strands.
func (t *Txn) AllPlaces(holder registry.ID) (all Place) {
	for _, p := range t.PlacesOf(holder) {
		if p.BelongsTo(holder) {
			all.Strands = append(all.Strands, p.Strands...)
		}
	}
	return all
}

// AcceptedLoss returns the time of the last loss of files that was accepted at any gate on this store, or 0.
func (t *Txn) AcceptedLoss() (until int64) {
	t.Get(KeyLoss, &until)
	return until
}
