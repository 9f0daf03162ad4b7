package gate

import (
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/folders"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
)

// What a provider sets for a customer, what the customer uses in a month, and an invitation for a new one.
type (
	Profile    = accounts.Profile
	Usage      = accounts.MonthRow
	Invitation = accounts.Invitation
)

// The arguments and results of Customers.InviteAll.
type (
	InvitationBatch   = folders.Batch
	InvitationRequest = accounts.Request
	InvitedFolder     = accounts.Folder
	Invited           = folders.Invited
)

// MaxInvitedFolders is the most folders in one invitation.
const MaxInvitedFolders = folders.MaxInvitedFolders

// Customer is the provider's view of a passport that has, or had, a place (a strand's folder) in this vault.
type Customer struct {
	Passport registry.ID `json:"passport"`
	Alias    string      `json:"alias"` // stands for the passport in the log
	Profile
	Status string    `json:"status"` // active, left, blocked, removed or erasing
	Since  time.Time `json:"since,omitzero"`
	Away   []Absence `json:"away,omitzero"` // oldest first

	// Unchecked is true if Each could not get a proof for the passport, so the customer may have left unnoticed.
	Unchecked bool `json:"unchecked,omitzero"`

	// Uncounted is true at a gate with an upstream. Files, Bytes, DeletedBytes and each month's Peak are then unknown.
	Uncounted bool `json:"uncounted,omitzero"`

	Places       int64 `json:"places"`
	Grants       int64 `json:"grants"` // live or paused
	Files        int64 `json:"files"`
	Bytes        int64 `json:"bytes"`
	DeletedBytes int64 `json:"deletedBytes"` // in the trash

	Months []Usage `json:"months"` // oldest first; a month without traffic and without data is absent
}

// StatusIn returns the status for the bill of a month, such as 2026-07. A customer with the status active or left counts as
// left if they were away for that whole month, and as active otherwise.
func (c Customer) StatusIn(month string) string {
	if c.Status != "active" && c.Status != "left" {
		return c.Status
	}

	for _, away := range c.Away {
		leftBefore := away.From.UTC().Format(accounts.MonthLayout) < month
		notBackYet := away.To.IsZero() || month < away.To.UTC().Format(accounts.MonthLayout)
		if leftBefore && notBackYet {
			return "left"
		}
	}
	return "active"
}

// Absence is a period in which a customer had left: they had no place (a strand's folder) here, their passport listed none
// of their places, or the passport was closed.
type Absence struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to,omitzero"` // zero while the customer is away
}

// absencesOf returns the periods in which a customer had left. An earlier release did not record when the last place was
// deleted. In that case the absence begins with the customer's last month that has any usage.
func absencesOf(c accounts.CustomerRow, a rows.Account, months []Usage) (all []Absence) {
	for _, span := range c.Away {
		all = append(all, Absence{rows.TimeOrZero(span[0]), rows.TimeOrZero(span[1])})
	}
	if a.Live.Places > 0 || c.IsAway() {
		return all
	}

	from := time.UnixMicro(c.Since).Unix()
	if len(months) > 0 {
		last, _ := time.Parse(accounts.MonthLayout, months[len(months)-1].Month)
		from = max(from, last.Unix())
	}
	return append(all, Absence{From: rows.TimeOrZero(from)})
}
