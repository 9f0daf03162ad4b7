// Package admin is the provider's view of a running gate: the calls at its operator's socket, the gate's side of a backup, and
// its readiness and metrics. It also serves the OpenAPI file of the public address.
//
// calls.go has the paths and bodies, which the commands of dcann gate share, and [Handler] answers them.
package admin

import (
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/registry"
)

// The calls at the operator's socket. Each is a POST of a Call as JSON. PathInvite, PathCustomer, PathSetCustomer, PathBlock and
// PathErase are supported for providers' own programs (docs/apps/gate-admin.md), so they must stay compatible.
const (
	PathInvite      = "/v1/invite"
	PathInviteList  = "/v1/invitations/add" // answers with an array of Invitation, one for each of Call.Invitations
	PathInvitations = "/v1/invitations"     // answers with an array of gate.Invitation, in any order
	PathCancel      = "/v1/invitations/cancel"
	PathCustomers   = "/v1/customers" // answers with an array of gate.Customer
	PathCustomer    = "/v1/customers/show"
	PathSetCustomer = "/v1/customers/set"
	PathPurge       = "/v1/customers/purge"
	PathErase       = "/v1/customers/erase"
	PathPlaces      = "/v1/places" // answers with one gate.PlaceInfo on each line
	PathAddPlace    = "/v1/places/add"
	PathRemovePlace = "/v1/places/remove"
	PathBlock       = "/v1/block"
	PathRemoveFile  = "/v1/files/remove"
	PathDamaged     = "/v1/files/damaged" // answers with an array of gate.DamagedFile
	PathOrphans     = "/v1/files/orphans"
	PathPromote     = "/v1/promote"
	PathRotate      = "/v1/rotate-secret"
	PathBackup      = "/v1/backup"
	PathBackupDone  = PathBackup + lastbackup.ReportPath
	PathJournal     = PathBackup + "/journal" // answers with a JournalStatus
	PathJournalDone = PathJournal + lastbackup.ReportPath
)

// Call has the arguments of all calls. Each call reads those that it needs.
type Call struct {
	Passport     registry.ID    `json:"passport,omitzero"`
	After        registry.ID    `json:"after,omitzero"` // where a list of customers goes on
	ID           string         `json:"id,omitzero"`
	Path         string         `json:"path,omitzero"`
	ValidSeconds int64          `json:"validSeconds,omitzero"`
	Gone         bool           `json:"gone,omitzero"`
	Blocked      bool           `json:"blocked,omitzero"`
	WithoutFiles bool           `json:"withoutFiles,omitzero"`
	Stale        bool           `json:"stale,omitzero"` // back up even a gate that is behind its backups
	Scrub        bool           `json:"scrub,omitzero"`
	Quick        bool           `json:"quick,omitzero"` // do not wait for the search of a large vault
	FilesDeleted bool           `json:"filesDeleted,omitzero"`
	KeepFiles    bool           `json:"keepFiles,omitzero"`
	Month        string         `json:"month,omitzero"`
	Profile      ProfileChanges `json:"profile,omitzero"`

	// As in gate.InvitationRequest, and for PathInviteList as in gate.InvitationBatch.
	Secret      string                   `json:"secret,omitzero"`
	Folders     []gate.InvitedFolder     `json:"folders,omitempty"`
	Invitations []gate.InvitationRequest `json:"invitations,omitempty"`
	Run         string                   `json:"run,omitzero"`
	Recover     bool                     `json:"recover,omitzero"`
}

// Invitation is the answer to PathInvite.
type Invitation struct {
	Code  string    `json:"code"`
	Until time.Time `json:"until"`
	ID    string    `json:"id"`

	Refusal string `json:"refusal,omitzero"` // only at PathInviteList, where Code is also empty for an earlier invitation
}

// AddedPlace is the answer to PathAddPlace.
type AddedPlace struct {
	Passport registry.ID `json:"passport"`
	ID       string      `json:"id"`
	Path     string      `json:"path"`
	Folder   string      `json:"folder,omitzero"` // if that is not Path
	Warning  string      `json:"warning,omitzero"`
}

// Erased is the answer to PathErase.
type Erased struct {
	Passport registry.ID `json:"passport"`
	Known    bool        `json:"known"` // the store had this customer

	// As in gate.Erased.
	Searching bool   `json:"searching,omitzero"`
	Held      string `json:"held,omitzero"`
	Undecided string `json:"undecided,omitzero"`

	Remains   string   `json:"remains,omitzero"`   // the text of gate.ErrFilesMayRemain
	Confirmed []string `json:"confirmed,omitzero"` // the folders that the operator has deleted at the upstream
}

// JournalStatus is the answer at PathJournal.
type JournalStatus struct {
	backups.JournalOrigin
	Provider registry.ID `json:"provider,omitzero"`
	Failure  string      `json:"failure,omitzero"` // why the journal may lack acknowledged entries
}

// ProfileChanges has the members of gate.Profile that a call sets.
type ProfileChanges struct {
	Label      *string `json:"label,omitzero"`
	Plan       *string `json:"plan,omitzero"`
	QuotaBytes *int64  `json:"quotaBytes,omitzero"`
	QuotaFiles *int64  `json:"quotaFiles,omitzero"`
}

// Apply sets these members in t.
func (c ProfileChanges) Apply(t *gate.Profile) {
	setIf(&t.Label, c.Label)
	setIf(&t.Plan, c.Plan)
	setIf(&t.QuotaBytes, c.QuotaBytes)
	setIf(&t.QuotaFiles, c.QuotaFiles)
}

func setIf[V any](to, from *V) {
	if from != nil {
		*to = *from
	}
}
