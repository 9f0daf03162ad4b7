package gate

import (
	"cmp"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
)

// Customer is the provider's view of a passport that has, or had, a place (a strand's folder) in this vault. With an
// upstream, the gate does not know the sizes of files.
type Customer struct {
	Passport registry.ID `json:"passport"`
	Alias    string      `json:"alias"` // stands for the passport in the log
	Profile
	Status string    `json:"status"` // active, left, blocked, removed or erasing
	Since  time.Time `json:"since,omitzero"`
	Away   []Absence `json:"away,omitzero"` // oldest first

	// Unchecked is true if Each could not get a proof for the passport, so the customer may have left unnoticed.
	Unchecked bool `json:"unchecked,omitzero"`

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

// Profile is what a provider has set for one customer. The gate shows Label and Plan only to the provider.
type Profile struct {
	Label string `json:"label,omitzero"` // such as the customer's name or number
	Plan  string `json:"plan,omitzero"`  // the name of the customer's price plan

	// These override Limits.Bytes and Limits.Files for this customer. 0 means the gate's limit.
	QuotaBytes int64 `json:"quotaBytes,omitzero"`
	QuotaFiles int64 `json:"quotaFiles,omitzero"`
}

// Usage is what a customer has used in a month, in bytes. Sent and Received count the contents of files and listings.
type Usage struct {
	Month    string `json:"month" cbor:"-"` // such as 2026-07, in UTC
	Peak     int64  `json:"peakBytes"`      // the most that the gate has stored for the customer, including the trash
	Sent     int64  `json:"sentBytes"`      // to the customer, to companies, and under open grants
	Received int64  `json:"receivedBytes"`  // from the customer and from companies
}

// Invitation is the provider's view of an invitation. The gate stores only a hash of its code.
type Invitation struct {
	ID string `json:"id"`
	Profile
	Status   string      `json:"status"` // open, expired or redeemed
	Created  time.Time   `json:"created,omitzero"`
	Until    time.Time   `json:"until"`
	Passport registry.ID `json:"passport,omitzero"` // the customer that redeemed it
	Redeemed time.Time   `json:"redeemed,omitzero"`
}

// Compare orders invitations by their creation, and those of one second by their id.
func (i Invitation) Compare(other Invitation) int {
	return cmp.Or(i.Created.Compare(other.Created), cmp.Compare(i.ID, other.ID))
}

func invitationOf(i accounts.Invitation) Invitation {
	return Invitation{ID: i.ID, Profile: Profile(i.Profile), Status: i.Status, Created: i.Created, Until: i.Until,
		Passport: i.Passport, Redeemed: i.Redeemed}
}
