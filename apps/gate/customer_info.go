package gate

import (
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/folders"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
)

// Profile holds the provider's settings for a customer, Usage is a customer's usage in one month, and Invitation admits a new
// customer.
type (
	Profile    = accounts.Profile
	Usage      = accounts.MonthlyUsageRow
	Invitation = accounts.Invitation
)

// The arguments and results of CustomerManager.IssueInvitations.
type (
	InvitationBatch   = folders.InvitationBatch
	InvitationRequest = accounts.InvitationRequest
	InvitedFolder     = accounts.InvitedFolder
	InvitationResult  = folders.InvitationResult
)

// MaxFoldersPerInvitation is the maximum number of folders in one invitation.
const MaxFoldersPerInvitation = folders.MaxFoldersPerInvitation

// Customer is the provider's view of a passport that has, or had, a folder in this vault.
type Customer struct {
	Passport registry.ID `json:"passport"`
	Alias    string      `json:"alias"` // stands for the passport ID in the server log
	Profile
	Status string            `json:"status"` // active, left, blocked, removed or erasing
	Since  time.Time         `json:"since,omitzero"`
	Away   []CustomerAbsence `json:"away,omitzero"` // oldest first

	// Unchecked is true if CustomerManager.ForEachCustomer could not get a proof for the passport, so the customer may have left unnoticed.
	Unchecked bool `json:"unchecked,omitzero"`

	// Uncounted is true at a gate with an upstream. Files, Bytes, DeletedBytes and each month's Peak are then unknown.
	Uncounted bool `json:"uncounted,omitzero"`

	Places       int64 `json:"places"`
	Grants       int64 `json:"grants"` // live or paused
	Files        int64 `json:"files"`
	Bytes        int64 `json:"bytes"`
	DeletedBytes int64 `json:"deletedBytes"` // in the trash

	// Months lists the usage per month, oldest first. It omits months that had neither traffic nor data.
	Months []Usage `json:"months"`
}

// BillingStatusInMonth returns the customer's status for billing a month, such as 2026-07. If the customer is blocked, removed or
// being erased, the result is c.Status. Otherwise it is "left" if the customer was away for the whole month, and "active" if not.
func (c Customer) BillingStatusInMonth(month string) string {
	if c.Status != "active" && c.Status != "left" {
		return c.Status
	}

	for _, away := range c.Away {
		leftBefore := away.From.UTC().Format(accounts.BillingMonthLayout) < month
		notBackYet := away.To.IsZero() || month < away.To.UTC().Format(accounts.BillingMonthLayout)
		if leftBefore && notBackYet {
			return "left"
		}
	}
	return "active"
}

// CustomerAbsence is a period during which a customer was away from the vault. A customer is away if they have no folder here, if
// their passport lists none of their folders here, or if their passport is closed.
type CustomerAbsence struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to,omitzero"` // zero if the absence has not ended
}

// absencesOf returns the periods during which a customer was away. An earlier release did not record when a customer's last
// folder was deleted. For such a customer, the absence begins with the last month that has any usage.
func absencesOf(c accounts.CustomerRow, a rows.Account, months []Usage) (all []CustomerAbsence) {
	for _, span := range c.Away {
		all = append(all, CustomerAbsence{rows.TimeOrZero(span[0]), rows.TimeOrZero(span[1])})
	}
	if a.Live.Places > 0 || c.HasLeftVault() {
		return all
	}

	from := time.UnixMicro(c.Since).Unix()
	if len(months) > 0 {
		last, _ := time.Parse(accounts.BillingMonthLayout, months[len(months)-1].Month)
		from = max(from, last.Unix())
	}
	return append(all, CustomerAbsence{From: rows.TimeOrZero(from)})
}
