// Package admin is the provider's interface to a running gate: the calls on its admin socket, the gate's side of a backup, and
// its readiness and metrics. It also serves the OpenAPI file on the public address.
//
// calls.go defines the paths and bodies, which the "dcann gate" commands also use. [Handler] serves those paths.
package admin

import (
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/registry"
)

// Paths on the admin socket. Each accepts a POST with a Request as JSON. Providers' own programs may call PathInvite,
// PathCustomer, PathSetCustomer, PathBlock and PathErase (docs/apps/gate-admin.md), so those must stay compatible.
const (
	PathInvite           = "/v1/invite"
	PathInviteList       = "/v1/invitations/add" // returns an array with one Invitation for each of Request.Invitations
	PathInvitations      = "/v1/invitations"     // returns an array of gate.Invitation, in any order
	PathCancelInvitation = "/v1/invitations/cancel"
	PathCustomers        = "/v1/customers" // returns an array of gate.Customer
	PathCustomer         = "/v1/customers/show"
	PathSetCustomer      = "/v1/customers/set"
	PathPurge            = "/v1/customers/purge"
	PathErase            = "/v1/customers/erase"
	PathFolders          = "/v1/places" // returns one gate.FolderInfo per line
	PathAddFolder        = "/v1/places/add"
	PathRemoveFolder     = "/v1/places/remove"
	PathBlock            = "/v1/block"
	PathRemoveFile       = "/v1/files/remove"
	PathDamagedFiles     = "/v1/files/damaged" // returns an array of gate.DamagedFile
	PathOrphans          = "/v1/files/orphans"
	PathPromote          = "/v1/promote"
	PathRotateSecret     = "/v1/rotate-secret"
	PathBackup           = "/v1/backup"
	PathBackupDone       = PathBackup + lastbackup.ReportSuccessPath
	PathJournal          = PathBackup + "/journal" // returns a JournalStatus
	PathJournalDone      = PathJournal + lastbackup.ReportSuccessPath
)

// Request is the request body of every admin call. Each path reads only the fields that it needs.
type Request struct {
	Passport     registry.ID    `json:"passport,omitzero"`
	After        registry.ID    `json:"after,omitzero"` // pagination cursor: list the customers after this passport
	ID           string         `json:"id,omitzero"`
	Path         string         `json:"path,omitzero"`
	ValidSeconds int64          `json:"validSeconds,omitzero"`
	Gone         bool           `json:"gone,omitzero"`
	Blocked      bool           `json:"blocked,omitzero"`
	WithoutFiles bool           `json:"withoutFiles,omitzero"`
	Stale        bool           `json:"stale,omitzero"` // make the backup even if the gate seems to have been rolled back
	Scrub        bool           `json:"scrub,omitzero"`
	Quick        bool           `json:"quick,omitzero"` // do not wait for a scan of a large vault's storage
	FilesDeleted bool           `json:"filesDeleted,omitzero"`
	KeepFiles    bool           `json:"keepFiles,omitzero"`
	Month        string         `json:"month,omitzero"`
	Profile      ProfileChanges `json:"profile,omitzero"`

	// These fields mirror gate.InvitationRequest and, for PathInviteList, gate.InvitationBatch.
	Secret      string                   `json:"secret,omitzero"`
	Folders     []gate.InvitedFolder     `json:"folders,omitempty"`
	Invitations []gate.InvitationRequest `json:"invitations,omitempty"`
	Run         string                   `json:"run,omitzero"`
	Recover     bool                     `json:"recover,omitzero"`
}

// Invitation is the response to PathInvite.
type Invitation struct {
	Code  string    `json:"code"`
	Until time.Time `json:"until"`
	ID    string    `json:"id"`

	// Refusal is set only in the response to PathInviteList. That response omits Code if the invitation already existed.
	Refusal string `json:"refusal,omitzero"`
}

// AddFolderResponse is the response to PathAddFolder.
type AddFolderResponse struct {
	Passport registry.ID `json:"passport"`
	ID       string      `json:"id"`
	Path     string      `json:"path"`
	Folder   string      `json:"folder,omitzero"` // the storage location, if it differs from Path
	Warning  string      `json:"warning,omitzero"`
}

// EraseResponse is the response to PathErase.
type EraseResponse struct {
	Passport registry.ID `json:"passport"`
	Known    bool        `json:"known"` // true if the passport was a customer of this gate

	// These fields mirror those of the result of gate.CustomerManager.BeginErase.
	Searching bool   `json:"searching,omitzero"`
	Held      string `json:"held,omitzero"`
	Undecided string `json:"undecided,omitzero"`

	Remains   string   `json:"remains,omitzero"`   // the text of gate.ErrFilesMayRemainUpstream
	Confirmed []string `json:"confirmed,omitzero"` // the upstream folders whose deletion the operator confirmed
}

// JournalStatus is the response to PathJournal.
type JournalStatus struct {
	backups.JournalOrigin
	Provider registry.ID `json:"provider,omitzero"`
	Failure  string      `json:"failure,omitzero"` // why the journal may lack acknowledged entries
}

// ProfileChanges is a partial update of a gate.Profile. Nil fields are left unchanged.
type ProfileChanges struct {
	Label      *string `json:"label,omitzero"`
	Plan       *string `json:"plan,omitzero"`
	QuotaBytes *int64  `json:"quotaBytes,omitzero"`
	QuotaFiles *int64  `json:"quotaFiles,omitzero"`
}

// ApplyTo copies the non-nil fields of c into profile.
func (c ProfileChanges) ApplyTo(profile *gate.Profile) {
	setIf(&profile.Label, c.Label)
	setIf(&profile.Plan, c.Plan)
	setIf(&profile.QuotaBytes, c.QuotaBytes)
	setIf(&profile.QuotaFiles, c.QuotaFiles)
}

func setIf[V any](to, from *V) {
	if from != nil {
		*to = *from
	}
}
