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

// This file is the schema of the gate's store: the keys, the types of the rows, and simple queries. It uses these terms:
//   - A folder holds the files of one strand of a holder. Stored field names call it a "place".
//   - To deposit a grant is to upload it to the gate.
//   - The trash keeps deleted files and folders until they are purged.
//   - The integrity check reads all files to find damage.
//   - An upstream is an existing storage server that holds the files instead of the gate's own blob store.
//
// The revocation journal is a file outside the store that lists revocations and deletions. It is replayed when the store has lost
// writes in a restore or a rollback. A counter in each account orders the account's journal entries. A field named Act holds the
// counter of the last entry that changed the row.
//
// Some row types have two methods for damaged data (checksum.go). FailClosed turns a damaged row into one that allows nothing.
// validUnchecked reports whether a row without a checksum can be trusted. Earlier releases wrote such rows.

// The format versions of the store and its backups.
const (
	// FormatFirst is the first format of the store, and the format of every journal. Format 2 adds mapped folders, subscriptions,
	// and grants with shapes.
	FormatFirst = 1

	// FormatSecrets is the format in which tokens are signed with StoreInfo.Tokens. A gate upgrades its store to this format at
	// startup.
	FormatSecrets = 3
	FormatNewest  = FormatSecrets
)

// The keys of all rows. Each comment has the form "+ rest of the key: value", in which "path" means a folder's path.
//
// Values are CBOR maps keyed by field name, so renaming a field requires a new format. In a value, a time is in Unix seconds. In
// a key, a time is a TimeKey string.
const (
	KeyGate           = "!gate"      // StoreInfo; sorts first
	KeyConsents       = "!ok-losses" // gate.usedConsents: the --accept-loss values that have been used
	KeyCopy           = "!is-copy"   // ownership.StoreCopyMarker
	KeyFilesAt        = "!files-at"  // gate.filesLocation
	KeyIdentity       = "!identity"  // Identity
	KeyLoss           = "!loss"      // the time of the last accepted loss of files
	KeyMonth          = "!month"     // the last month for which the monthly storage scan has finished
	KeyOwners         = "!owners"    // rollback.ownersRow
	KeyIntegrityCheck = "!scrub"     // IntegrityCheckProgress
	KeyRollbacks      = "!rollbacks" // rollback.LossHistory
	KeyStopped        = "!stopped"   // map from journal ID to rollback.cleanStop

	PrefixAccount    = "a/" // + passport or company ID: Account
	prefixSubscriber = "b/" // + path + " " + grant ID: no value; indexes subscribed grants
	// PrefixGrantFeed + company + "/" + time holds a vault.Change. PrefixGrantFeed + company + "~" holds the time of the
	// company's newest change.
	PrefixGrantFeed = "c/"
	PrefixJob       = "d/" // + time + "/" + kind + "/" + subject: a job for maintenance.Sweeper
	PrefixUncounted = "e/" // + path + " " + grant ID: number of file changes not yet in the grant feed
	PrefixFile      = "f/" // + path + "/" + file name: File
	// PrefixGrant + grant ID holds a Grant. PrefixGrant + grant ID + "/" + path holds a grant.Accesses.
	PrefixGrant          = "g/"
	PrefixHolderFolder   = "h/" // + passport + "/" + path: the folder's ID
	PrefixInvitation     = "i/" // + hash of the code: expiry time, or a string if the invitation has folders
	PrefixGrantTexts     = "j/" // + grant ID: SignedGrantAndReceipts
	PrefixInvitationInfo = "k/" // + hash of the code: accounts.InvitationRow
	PrefixHolderGrant    = "l/" // + passport + "/" + grant ID: indexes grants by holder
	PrefixCustomer       = "m/" // + passport: accounts.CustomerRow
	PrefixChangeCount    = "n/" // + grant ID: FileChangeCount
	PrefixOpenGrant      = "o/" // + path + " " + grant ID: indexes open grants by folder
	PrefixStrandFolder   = "p/" // + path: Folder
	PrefixUsage          = "q/" // + passport + "/" + month: accounts.MonthlyUsageRow
	// PrefixReceipt + ID + "/" + time holds a receipt of the passport or company with that ID. PrefixReceipt + ID + "~" holds the
	// time of its newest receipt.
	PrefixReceipt    = "r/"
	PrefixDisclosure = "s/" // + path + " " + digest: the encoded disclosure
	PrefixTrash      = "t/" // + passport + "/" + id: TrashItem
	PrefixAssertion  = "u/" // + hash of client and jti: when the used assertion expires
	PrefixHeartbeat  = "v/" // + journal ID: the time of that gate's last heartbeat
	// The key PrefixJournalOffset + journal ID holds an offset in that journal. The store has all entries up to the offset. The
	// same key followed by "/" + slot holds a stamp.
	PrefixJournalOffset  = "w/"
	PrefixDamage         = "x/"  // + the key of a live or deleted file: damage.DamagedFileRow
	PrefixStripped       = "y/"  // + ID of an erased customer's grant: when grants.OldGrantPruner next checks the grant
	PrefixUpstreamFolder = "z/"  // + path: the upstream folder's name, if that name is not a valid path
	PrefixUnaccepted     = "za/" // + passport + "/" + path: the folder's strand still needs a new acceptance
	PrefixClaim          = "zc/" // + alias of a passport + "/" + alias of a folder at the upstream: FolderClaim
	PrefixReservedClaim  = "zd/" // + alias of a folder + "//" + alias of a passport: a reserved FolderClaim
	PrefixFolderPath     = "zf/" // + upstream folder: the folder's path. Only for a folder whose name is not a valid path.
	PrefixInvitationID   = "zi/" // + invitation ID: the hash of the invitation's code. Earlier releases omit this row.
	PrefixReplayed       = "zj/" // + journal ID: journal.ReplayPosition
	// PrefixLeftovers + alias of a passport + "/" + folder holds a LeftoverFilesReason. The folder has been deleted, but the
	// upstream may still have it.
	PrefixLeftovers      = "zl/"
	PrefixReserved       = "zm/" // + upstream folder with leftovers: the alias of the customer's passport
	PrefixSuspect        = "zo/" // + name of a blob or folder that may belong to an erased customer
	PrefixPass           = "zp/" // + name of a pass: storewalk.PassState
	PrefixRevision       = "zr/" // + path + " " + hash of the file name: files.revisionRow
	PrefixFolderSeen     = "zs/" // + path: when the gate saw that the folder exists at the upstream
	PrefixInvitedFolder  = "zt/" // + upstream folder: the hash of the code of the folder's latest invitation
	PrefixInvitedAccount = "zu/" // + alias of an account in an imported account list: accounts.listedAccount

	PrefixErasedRows  = "ze/rows/"  // + time + random: erase.QueuedErasure, queued for a scan of the store
	PrefixErasedFiles = "ze/files/" // + time + random: erase.QueuedErasure, queued for a scan of the file storage
)

// IntegrityCheckProgress records the progress of the background integrity check. All the provider's gates share it.
type IntegrityCheckProgress struct {
	After    string `cbor:",omitempty"` // the key of the last row that this pass has checked
	Finished int64  // when the last pass finished

	// These fields describe the current or last pass. Earlier releases store none of them.
	Began   int64
	Size    Usage // the vault's size when the pass began
	Checked int64 // number of files
	Lease   TaskLease
}

// CheckFormatVersion returns an error if version is above maxVersion, the highest that this release can read. The
// dataName argument names the data in the error message.
func CheckFormatVersion(dataName string, version, maxVersion int) error {
	if version > maxVersion {
		return fmt.Errorf("%s has version %d, so it is from a newer release of dcann; this release reads up to %d",
			dataName, version, maxVersion)
	}
	return nil
}

// Account is what the gate stores about a passport or a company.
type Account struct {
	// Keys and Seq are copied from the registry record of the passport or company, as last verified by any gate. Proved is the
	// Unix time at which the registry's proof showed that record to be current.
	Keys   []registry.Key `cbor:",omitempty"`
	Seq    uint64
	Proved int64
	// Log is the origin of the log that proved the record. Earlier releases store neither Log nor Mark.
	Log  string `cbor:",omitempty"`
	Mark []byte `cbor:",omitempty"` // the resolver's summary of the record; see lookups/restore.go

	Customer, Blocked bool  `cbor:",omitempty"`
	Removed           bool  `cbor:",omitempty"` // the provider has removed the customer's last folder
	Erasing           bool  `cbor:",omitempty"`
	Live, Held        Usage // Live excludes the trash, and Held includes it
	Grants            int64 // number of live or paused grants
	// Day is the date of the last grant upload, in days since 1970. Deposits is the number of uploads on that day.
	Day, Deposits int64

	Counter  int64 `cbor:",omitempty"` // orders the account's journal entries and file versions
	BlockAct int64 `cbor:",omitempty"` // the counter of the last block or unblock
}

func (Account) validUnchecked([]byte) bool { return true }

// FailClosed blocks the customer until the provider lifts the block. It also makes the gate fetch the account's keys from the
// registry again.
func (a *Account) FailClosed() {
	a.Blocked = true
	a.Customer = true
	a.Keys = nil
	a.Seq = 0
	a.Proved = 0
	a.Log = ""
	a.Mark = nil
}

// ErrCustomerBlocked is returned when a blocked passport tries to add anything.
var ErrCustomerBlocked = grant.Errorf(vault.Blocked,
	"the provider has blocked this passport: its holder can still read and delete their data, and revoke their grants")

// Usage is an amount of storage, in the units that quotas limit: folders (Places), files and bytes.
type Usage struct {
	_                    struct{} `cbor:",toarray"`
	Places, Files, Bytes int64
}

// AddOrSubtract adds other to u if sign is 1, and subtracts other from u if sign is -1.
func (u *Usage) AddOrSubtract(sign int64, other Usage) {
	u.Places += sign * other.Places
	u.Files += sign * other.Files
	u.Bytes += sign * other.Bytes
}

// AnyPositive reports whether any of the amounts is above zero.
func (u Usage) AnyPositive() bool { return max(u.Places, u.Files, u.Bytes) > 0 }

// Folder is the row for the top-level folder that holds the files of one strand.
type Folder struct {
	Holder   registry.ID
	ID, Path string
	Strands  []DisclosedStrand `cbor:",omitempty"` // oldest first
	Usage    Usage             // includes the folder itself and its files
	Created  int64
	Used     bool   `cbor:",omitempty"` // the folder has been used, so JobDropUnused must not remove it
	Deleted  string `cbor:",omitempty"` // ID of the folder's TrashItem, or empty if the folder is not deleted
	Act      int64  `cbor:",omitempty"` // the counter of the folder's last delete or undelete

	// The state of the strand's move from or to another vault, as in vault.Place.
	From, To        *vault.End `cbor:",omitempty"`
	Arrived, Frozen bool       `cbor:",omitempty"`
}

// BelongsTo reports whether the folder belongs to this passport and is not deleted.
func (p Folder) BelongsTo(holder registry.ID) bool { return p.Holder == holder && p.Deleted == "" }

// JournalAlias returns the hash that identifies the folder in the revocation journal. The hash includes the creation time, so a
// later folder at the same path has a different alias.
func (p Folder) JournalAlias() string {
	return HashedAlias(string(p.Holder), p.Path, strconv.FormatInt(p.Created, 10))
}

// FindRegisteredStrand returns the version of the folder's strand that is listed in the registry record, or nil.
func (p *Folder) FindRegisteredStrand(record *registry.Record) *DisclosedStrand {
	for i := range p.Strands {
		if p.Strands[i].In(record) {
			return &p.Strands[i]
		}
	}
	return nil
}

// StrandsForGrantCheck returns the disclosed strands in the form that grant.Check expects.
func (p *Folder) StrandsForGrantCheck() []grant.Strand {
	all := make([]grant.Strand, len(p.Strands))
	for i, s := range p.Strands {
		all[i] = s.Strand
	}
	return all
}

// ErrNotYourFolder is returned for a folder that is missing, deleted or owned by another passport.
var ErrNotYourFolder = grant.Errorf(grant.NotYours, "this vault has no folder at that path for your passport")

// DisclosedStrand is one version of a folder's strand. The holder discloses the strand's content to the gate, because the
// registry record may list only the digest.
type DisclosedStrand struct {
	grant.Strand
	Missing int64 `cbor:",omitempty"` // when the gate found that the holder's record lacks this version, in Unix seconds
}

// File is one version of a file. Its content is in the blob store.
type File struct {
	Blob     string
	Size     int64
	Type     string
	Modified int64  // when the file was stored. Conditional requests use this time.
	Given    *int64 `cbor:",omitempty"` // the modification time that the holder supplied. Listings show this time.
	// SHA256 is missing if an earlier release stored the file and the integrity check has not read the file yet.
	SHA256 []byte `cbor:",omitempty"`

	Counter int64 `cbor:",omitempty"` // the account's counter when this version was stored
	Act     int64 `cbor:",omitempty"` // the counter of this version's last delete or undelete

	// Lost is set by a replay if this version substitutes for newer versions that the store has lost. See replay.fileHistory.
	Lost *LostVersionCounters `cbor:",omitempty"`
}

// LostVersionCounters summarises the journal entries for those versions of a file that the store has lost. It holds the account's
// counter at the newest delete, and at the newest undelete.
type LostVersionCounters struct{ Delete, Undelete int64 }

// FailClosed resets a damaged row, so that the file's content appears to be missing and reads report damage.
func (f *File) FailClosed() { *f = File{} }

// AccountCounterAtWrite returns the account's counter at the time this version was stored. A file stored by an earlier release
// has no counter, so the method returns that file's modification time in microseconds.
func (f File) AccountCounterAtWrite() int64 {
	return cmp.Or(f.Counter, time.Unix(f.Modified, 0).UnixMicro())
}

// TrashItem is a deleted file or folder that its holder can still undelete.
type TrashItem struct {
	Place, Path, Name string // Place is the folder's ID; Name is empty if the item is the folder itself
	File              File
	Time              int64
	Instead           bool `cbor:",omitempty"` // a replay deleted this version in place of a newer, lost one
}

// Grant is the state of a grant. Content is empty if the grant is known only from a journal. See also erase/erasure.go.
type Grant struct {
	Content  grant.Content
	Deposit  grant.Deposit
	Seq      uint64     // sequence number of the next receipt
	Prev     grant.Name // the hash of the last receipt
	Appended Usage
	Restored int64 `cbor:",omitempty"` // time of the last restore that the grant's receipts have reported
}

// storedGrant is the encoding of a Grant. If the grant has shapes (it covers only certain types of records), its actions are
// stored in Shaped instead of Content.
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

// validUnchecked requires the row to contain a CBOR member named "Stopped". Without this check, a flipped bit in that name would
// make an ended grant decode as a live one.
func (Grant) validUnchecked(value []byte) bool {
	var probe struct{ Deposit struct{ Stopped *string } }
	return DecodeRow("", value, &probe) == nil && probe.Deposit.Stopped != nil
}

func (r *Grant) FailClosed() { *r = Grant{Deposit: grant.Deposit{Stopped: grant.Revoked}} }

// IsActiveOrPaused reports whether the grant is active or paused. Such a grant counts against its holder's quota.
func (r *Grant) IsActiveOrPaused() bool {
	return r.Deposit.Stopped == "" || r.Deposit.Stopped == grant.Paused
}

// IsRevokedOrReplaced reports whether the grant was revoked or replaced.
func (r *Grant) IsRevokedOrReplaced() bool {
	return r.Deposit.Stopped == grant.Revoked || r.Deposit.Stopped == grant.Replaced
}

// SignedGrantAndReceipts holds the signed grant, its first receipt and its final receipt. They are in a separate row, because
// data requests do not need them.
type SignedGrantAndReceipts struct{ Grant, Granted, Ended string }

// Identity is the gate's issuer URL and signing key, as listed in the provider's registry record.
type Identity struct {
	Issuer, Base string // Base is the issuer's path
	Key          jws.Multikey
	KeyID        string

	Former      string          // the issuer before a move to a new URL; may be empty
	FormerUntil registry.Millis // the time until which the gate also serves Former
}

// TimeKey formats a time so that the strings sort in time order.
func TimeKey(t time.Time) string { return fmt.Sprintf("%014x", t.UnixMicro()) }

// TimeOrZero converts a stored time to UTC, and 0 to the zero time.
func TimeOrZero(unixSeconds int64) time.Time {
	if unixSeconds == 0 {
		return time.Time{}
	}
	return time.Unix(unixSeconds, 0).UTC()
}

// RandomName returns 26 random characters of a-z and 2-7.
func RandomName() string { return strings.ToLower(rand.Text()) }

// Account returns a party's account, which is zero if there is none.
func (t *Txn) Account(holderOrCompany registry.ID) (a Account) {
	t.Get(PrefixAccount+string(holderOrCompany), &a)
	return a
}

func (t *Txn) PutAccount(holderOrCompany registry.ID, a Account) {
	t.Put(PrefixAccount+string(holderOrCompany), a)
}

// HasFolders reports whether the store contains any folder.
func (t *Txn) HasFolders() bool { return len(Scan[RawValue](t, PrefixStrandFolder, "", 1)) > 0 }

// FolderOf returns the folder at a path, if it belongs to this passport and is not deleted.
func (t *Txn) FolderOf(holder registry.ID, folderPath string) (p Folder, ok bool) {
	ok = t.Get(PrefixStrandFolder+folderPath, &p) && p.BelongsTo(holder)
	return p, ok
}

// FoldersOf returns all folders of a passport, including deleted ones.
func (t *Txn) FoldersOf(holder registry.ID) (folders []Folder) {
	for _, e := range Scan[RawValue](t, PrefixHolderFolder+string(holder)+"/", "", NoRowLimit) {
		if p := (Folder{}); t.Get(PrefixStrandFolder+e.Key, &p) {
			folders = append(folders, p)
		}
	}
	return folders
}

// MergeStrandsIntoOneFolder merges the disclosed strands of all the holder's folders into one Folder without a path.
//
// A grant that only shows identity links names no folder, so the gate checks it against this merged Folder. Such a grant is valid
// while the holder's record lists one of the merged strands.
func (t *Txn) MergeStrandsIntoOneFolder(holder registry.ID) (merged Folder) {
	for _, p := range t.FoldersOf(holder) {
		if p.BelongsTo(holder) {
			merged.Strands = append(merged.Strands, p.Strands...)
		}
	}
	return merged
}

// FileLossAcceptedAt returns the Unix time of the last file loss that an operator accepted, or 0. The acceptance applies to all
// gates on this store.
func (t *Txn) FileLossAcceptedAt() (unixSeconds int64) {
	t.Get(KeyLoss, &unixSeconds)
	return unixSeconds
}
