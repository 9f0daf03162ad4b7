package gate

import (
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// The versions of the rows and of their backups. A store begins with formatFirst, and a journal keeps that.
const (
	formatFirst  = 1
	formatShapes = 2 // grants may have shapes, since and the action subscribe, and places a folder: see storeFormat
)

// The keys of all rows. Values are CBOR maps with the names of the fields, so renaming a field needs a new
// format. Times are seconds since 1970. In keys, timeKey formats them.
const (
	keyGate      = "!gate"      // gateRow; sorts first
	keyIdentity  = "!identity"  // identity
	keyLoss      = "!loss"      // the latest Config.AcceptLoss
	keyMonth     = "!month"     // the last month whose usage was begun
	keyScrub     = "!scrub"     // scrubRow
	keyRollbacks = "!rollbacks" // rollbacks
	keyStopped   = "!stopped"   // map[id of a journal]cleanStop

	accounts        = "a/"  // + identifier: account
	subscribers     = "b/"  // + path + " " + name
	changesOf       = "c/"  // + company + "/" + time: vault.Change; + company + "~": the last such time
	due             = "d/"  // + time + "/" + kind + "/" + subject: work for Sweep
	uncounted       = "e/"  // + path + " " + name: the number of changes that wait for the grant's check
	files           = "f/"  // + path + "/" + name: file
	grants          = "g/"  // + name: grantRow; + name + "/" + path: grant.Accesses
	placesOf        = "h/"  // + passport + "/" + path: the place's id
	invitations     = "i/"  // + hash of the code: when it expires
	texts           = "j/"  // + name: grantTexts
	invitationNotes = "k/"  // + hash of the code: invitationRow
	grantsOf        = "l/"  // + passport + "/" + name
	customerOf      = "m/"  // + passport: customerRow
	changes         = "n/"  // + name: changeRow
	openGrants      = "o/"  // + path + " " + name
	places          = "p/"  // + path: place
	usageOf         = "q/"  // + passport + "/" + month: Usage
	receiptsOf      = "r/"  // + identifier + "/" + time: the receipt; + identifier + "~": the last such time
	disclosures     = "s/"  // + path + " " + digest: its text
	deletedOf       = "t/"  // + passport + "/" + id: deleted
	assertions      = "u/"  // + hash of client and jti: until when it could be used
	journals        = "v/"  // + id of a journal: when its gate last compared it with the store
	reached         = "w/"  // + id of a journal: the byte up to which the store has it; + id + "/" + slot: a stamp
	marks           = "x/"  // + the key of a file or a deleted file: mark
	stripped        = "y/"  // + name of an erased customer's grant: when retention next looks at it
	folderOf        = "z/"  // + path: the place's folder, if that cannot be a path
	folders         = "zf/" // + such a folder: the path
	revisions       = "zr/" // + path + " " + hash of the name: revisionRow
	folderSeen      = "zs/" // + path: when the gate saw that the upstream has the place's folder
)

// scrubRow is the position of the scrub in the background. Sibling gates share it.
type scrubRow struct {
	After    string `cbor:",omitempty"` // the key of the last row that this pass has checked
	Finished int64  // the last pass
}

type gateRow struct {
	Format    int
	Provider  registry.ID
	Secret    []byte
	Restored  int64
	Restoring bool
	Migrated  int64 `cbor:",omitempty"` // if Migrate has filled the store: the last write that it has, as in seenFile.written
}

// id names the store. A restore renews it.
func (r gateRow) id() string { return alias(string(r.Secret)) }

// unused reports whether neither a gate nor a restore has written to the store.
func (r gateRow) unused() bool { return r.Secret == nil && r.Restored == 0 }

func checkFormat(what string, found, newest int) error {
	if found > newest {
		return fmt.Errorf("%s has version %d, so it is from a newer release of dcann; this release reads up to %d",
			what, found, newest)
	}
	return nil
}

// account is what the gate keeps of a passport or a grantee.
type account struct {
	// The record as any gate last proved it.
	Keys   []registry.Key `cbor:",omitempty"`
	Seq    uint64
	Proved int64

	Customer, Blocked bool  `cbor:",omitempty"`
	Removed           bool  `cbor:",omitempty"` // the provider has removed her last place
	Erasing           bool  `cbor:",omitempty"`
	Live, Held        usage // Held includes what was deleted and can be brought back
	Grants            int64 // live or paused
	Day, Deposits     int64 // the day of the last deposit, counted from 1970, and the deposits on that day

	Counter  int64 `cbor:",omitempty"` // orders its acts and the versions of its files
	BlockAct int64 `cbor:",omitempty"` // the counter of the last block or unblock
}

func (account) validUnchecked([]byte) bool { return true }

// failClosed blocks the customer until the provider unblocks her. Her keys are proved anew.
func (a *account) failClosed() {
	a.Blocked = true
	a.Customer = true
	a.Keys = nil
	a.Seq = 0
	a.Proved = 0
}

var errBlocked = grant.Errorf(vault.Blocked,
	"the provider has blocked this passport: its holder can still read and delete their data, and revoke their grants")

type usage struct {
	_                    struct{} `cbor:",toarray"`
	Places, Files, Bytes int64
}

func (u *usage) add(sign int64, o usage) {
	u.Places += sign * o.Places
	u.Files += sign * o.Files
	u.Bytes += sign * o.Bytes
}

type place struct {
	Holder   registry.ID
	ID, Path string
	Strands  []disclosed `cbor:",omitempty"` // oldest first
	Usage    usage       // itself and its files
	Created  int64
	Used     bool   `cbor:",omitempty"` // it was ready once, the provider has mapped it, or another move has filled it
	Deleted  string `cbor:",omitempty"` // the id under which it can be brought back
	Act      int64  `cbor:",omitempty"` // the counter of its last delete or undelete

	// The state of a move, as in vault.Place.
	From, To        *vault.End `cbor:",omitempty"`
	Arrived, Frozen bool       `cbor:",omitempty"`
}

func (p place) belongsTo(holder registry.ID) bool { return p.Holder == holder && p.Deleted == "" }

// inRecord returns the place's disclosure whose strand is in the record, or nil.
func (p *place) inRecord(record *registry.Record) *disclosed {
	for i := range p.Strands {
		if p.Strands[i].In(record) {
			return &p.Strands[i]
		}
	}
	return nil
}

func (p *place) strands() []grant.Strand {
	all := make([]grant.Strand, len(p.Strands))
	for i, s := range p.Strands {
		all[i] = s.Strand
	}
	return all
}

var errNotYours = grant.Errorf(grant.NotYours, "this vault has no folder at that path for your passport")

type disclosed struct {
	grant.Strand
	Missing int64 `cbor:",omitempty"` // since when the record is known to lack it
}

type file struct {
	Blob     string
	Size     int64
	Type     string
	Modified int64  // when it was stored; for conditional requests
	Given    *int64 `cbor:",omitempty"` // the time that the holder gave it; for listings
	SHA256   []byte `cbor:",omitempty"` // a file of an earlier release has none until the scrub has read it

	Counter int64 `cbor:",omitempty"` // of the account, when this version was stored
	Act     int64 `cbor:",omitempty"` // the counter of its last delete or undelete

	Lost *lostActs `cbor:",omitempty"` // set by a replay, if this version stands in for newer ones
}

// lostActs has the counters of the latest acts on versions of a name that the store lacks.
type lostActs struct{ Delete, Undelete int64 }

// failClosed leaves a file whose content is missing.
func (f *file) failClosed() { *f = file{} }

// deleted is a file or a place that can be brought back.
type deleted struct {
	Place, Path, Name string // Name is empty for a place
	File              file
	Time              int64
	Instead           bool `cbor:",omitempty"` // a replay has deleted it in place of a newer version that the store has lost
}

// grantRow is the state of a grant. Content is empty if only a journal knew of the grant. See also stripGrant.
type grantRow struct {
	Content  grant.Content
	Deposit  grant.Deposit
	Seq      uint64     // of the next receipt
	Prev     grant.Name // the last receipt
	Appended usage
	Restored int64 `cbor:",omitempty"` // the last restore that its receipts know of
}

// storedGrant is a grantRow in the store. A grant with shapes has its actions in Shaped, and none in Content. A gate of
// an earlier release that was left running on a raised store then allows nothing under it, instead of all files.
type storedGrant struct {
	plainGrantRow
	Shaped []grant.Action `cbor:",omitempty"`
}

type plainGrantRow grantRow

func (r grantRow) MarshalCBOR() ([]byte, error) {
	s := storedGrant{plainGrantRow: plainGrantRow(r)}
	if len(r.Content.Shapes) > 0 {
		s.Shaped = r.Content.Actions
		s.Content.Actions = nil
	}
	return cbor.Marshal(s)
}

func (r *grantRow) UnmarshalCBOR(value []byte) error {
	var s storedGrant
	err := cbor.Unmarshal(value, &s)
	*r = grantRow(s.plainGrantRow)
	if len(r.Content.Shapes) > 0 {
		r.Content.Actions = s.Shaped
	}
	return err
}

// validUnchecked demands the member Stopped. With a flipped bit in that name, an ended grant would decode as a live one.
func (grantRow) validUnchecked(value []byte) bool {
	var probe struct{ Deposit struct{ Stopped *string } }
	return decodeRow("", value, &probe) == nil && probe.Deposit.Stopped != nil
}

func (r *grantRow) failClosed() { *r = grantRow{Deposit: grant.Deposit{Stopped: grant.Revoked}} }

// counts reports whether the grant is among the live ones of its holder's account.
func (r *grantRow) counts() bool { return r.Deposit.Stopped == "" || r.Deposit.Stopped == grant.Paused }

func (r *grantRow) ended() bool {
	return r.Deposit.Stopped == grant.Revoked || r.Deposit.Stopped == grant.Replaced
}

// grantTexts has the signed texts that requests for data do not need.
type grantTexts struct{ Grant, Granted, Ended string }

// identity is what the provider's record says of this gate.
type identity struct {
	Issuer, Base string // Base is the issuer's path
	Key          jws.Multikey
	KeyID        string
}

// timeKey returns a text that sorts as the time does.
func timeKey(t time.Time) string { return fmt.Sprintf("%014x", t.UnixMicro()) }

// randomName returns 26 random characters of a-z and 2-7.
func randomName() string { return strings.ToLower(rand.Text()) }

func (t *rows) account(id registry.ID) (a account) {
	t.get(accounts+string(id), &a)
	return a
}

func (t *rows) putAccount(id registry.ID, a account) { t.put(accounts+string(id), a) }

func (t *rows) hasPlaces() bool { return len(scan[anyValue](t, places, "", 1)) > 0 }

// placeOf returns the place at a path, if it is this passport's and is not deleted.
func (t *rows) placeOf(holder registry.ID, path string) (p place, ok bool) {
	ok = t.get(places+path, &p) && p.belongsTo(holder)
	return p, ok
}

// placesOf returns all places of a passport, deleted ones too.
func (t *rows) placesOf(holder registry.ID) (all []place) {
	for _, e := range scan[anyValue](t, placesOf+string(holder)+"/", "", 1<<30) {
		if p := (place{}); t.get(places+e.key, &p) {
			all = append(all, p)
		}
	}
	return all
}

// allPlaces merges the disclosures of all the holder's places into one place without a path. A grant for links
// alone is valid while her record has one of those strands.
func (t *rows) allPlaces(holder registry.ID) (all place) {
	for _, p := range t.placesOf(holder) {
		if p.belongsTo(holder) {
			all.Strands = append(all.Strands, p.Strands...)
		}
	}
	return all
}
