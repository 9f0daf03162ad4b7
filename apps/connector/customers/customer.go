package customers

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// Application is one of the company's programs that use the connector. It sees only its own customers and events.
type Application struct {
	ID           string // must satisfy registry.ValidLabel
	Secret       string // authenticates the application at the token endpoint and the API
	SecondSecret string // optional second secret that is also accepted, for use during a rotation
	RedirectURIs []string
	Scopes       []string        // the scopes that the application may request
	Require      AuthCodeBinding // the weakest binding that the application's logins may use

	WebhookURL string // empty if the application has no webhook
	// WebhookSecret is "whsec_" followed by base64. During a rotation, it holds two secrets separated by white space.
	WebhookSecret string
}

// AuthCodeBinding is the mechanism that ties an authorization code to its login (RFC 9700, 2.1.1).
type AuthCodeBinding string

// The bindings, strongest first. An application that requires one binding may also use a stronger one. The zero value means
// BindPKCE.
const (
	BindPKCE  AuthCodeBinding = "pkce"
	BindNonce AuthCodeBinding = "nonce"
	BindState AuthCodeBinding = "state" // protects against a forged redirect, but not against a stolen code
)

// MatchesSecret reports whether candidate is one of the application's secrets. It compares in constant time.
func (a Application) MatchesSecret(candidate string) bool {
	first := sha256.Sum256([]byte(a.Secret))
	second := sha256.Sum256([]byte(a.SecondSecret))
	sent := sha256.Sum256([]byte(candidate))
	return subtle.ConstantTimeCompare(first[:], sent[:])|subtle.ConstantTimeCompare(second[:], sent[:]) == 1 && candidate != ""
}

// Customer is one application's record of a passport holder.
type Customer struct {
	Passport    registry.ID  `json:"passport"`
	Created     time.Time    `json:"created"`
	SignIns     []SignIn     `json:"signIns,omitempty"`     // the latest sign-in for each key that the passport still lists
	Permissions []Permission `json:"permissions,omitempty"` // oldest first
}

// SignIn records when a customer signed in, and with which key.
type SignIn struct {
	Key  jws.Multikey `json:"key"`
	Time time.Time    `json:"time"`
}

// IsSignedInWith reports whether the customer has signed in with this key, and has not been signed out since.
func (c *Customer) IsSignedInWith(key jws.Multikey) bool {
	return slices.ContainsFunc(c.SignIns, func(s SignIn) bool { return s.Key == key })
}

// Permission returns the permission with this id, or nil.
func (c *Customer) Permission(id string) *Permission {
	return c.find(func(p *Permission) bool { return p.ID == id })
}

// find returns the newest permission that matches, or nil.
func (c *Customer) find(match func(*Permission) bool) *Permission {
	for i := range slices.Backward(c.Permissions) {
		if match(&c.Permissions[i]) {
			return &c.Permissions[i]
		}
	}
	return nil
}

// PermissionState is a permission's lifecycle state.
type PermissionState string

// The states of a permission. A suspended permission can become active again. An expired permission can too, but only if the
// connector finds a successor grant that was issued before the expiry.
const (
	Active    PermissionState = "active"
	Suspended PermissionState = "suspended"
	Revoked   PermissionState = "revoked"
	Expired   PermissionState = "expired"
)

// IsRevokedOrExpired reports whether the state is Revoked or Expired.
func (s PermissionState) IsRevokedOrExpired() bool { return s == Revoked || s == Expired }

// ReasonEndedByApplication is the Reason of a permission that was ended by its application.
const ReasonEndedByApplication grant.Reason = "given-up"

// Permission tracks a grant across its successors.
type Permission struct {
	ID    string          `json:"id"` // does not change when a successor replaces the grant
	State PermissionState `json:"state"`
	// Reason is why the permission was suspended or revoked. It is empty if the holder revoked the permission.
	Reason grant.Reason `json:"reason,omitzero"`

	Scopes []string `json:"scopes,omitempty"` // the scopes of the logins that used this permission
	Offer  string   `json:"offer,omitzero"`   // the ID of the offer that the grant accepts, if any

	Subscribed bool `json:"subscribed,omitzero"` // the application has subscribed to changes

	Grant   grant.Name    `json:"grant"`
	Content grant.Content `json:"content"` // the grant's content, without Links
	// Links lists the kinds of identity link in the grant. Access.Grant returns the links' claims.
	Links []grant.LinkKind `json:"links,omitempty"`

	// Text is the signed grant. If a vault has lost the grant, the connector must send this text to learn about a revocation.
	//
	// Text is empty if the grant contains identity links, because the store must not hold their claims. It is also empty in rows
	// from before 0.20.0.
	Text string `json:"text,omitzero"`

	Granted time.Time `json:"granted"`
	Ended   time.Time `json:"ended,omitzero"`
	Closed  time.Time `json:"closed,omitzero"` // when the registry proved an erasure or a final deactivation

	// Inactive is when the registry proved that the passport was absent or deactivated. It is used only for a deactivation that
	// can still be undone: a final deactivation sets Closed instead.
	Inactive time.Time `json:"inactive,omitzero"`

	Warned bool `json:"warned,omitzero"` // EventExpiring was raised for the current grant
	// Overdue is true if the grant has expired by the connector's clock, but the expiry is not yet confirmed.
	Overdue bool      `json:"overdue,omitzero"`
	Recheck time.Time `json:"recheck,omitzero"` // when a job next checks a suspended or overdue permission
}

// ExpiryTime returns the expiry time of the current grant.
func (p *Permission) ExpiryTime() time.Time { return time.Unix(p.Content.Exp, 0).UTC() }

// DataDeletionDeadline returns the deadline for deleting the data that was read under a permission. The deadline is the end of
// the permission or the passport, whichever came first, plus any promised retention period. If neither has ended, the result is
// the zero time.
func (p *Permission) DataDeletionDeadline() time.Time {
	end := p.Closed
	if p.State.IsRevokedOrExpired() && (end.IsZero() || p.Ended.Before(end)) {
		end = p.Ended
	}
	if end.IsZero() {
		return end
	}
	return end.AddDate(0, 0, int(p.Content.Retention))
}

// setGrant makes g the permission's current grant, and resets the permission to Active.
func (p *Permission) setGrant(g *grant.Grant) {
	p.Grant = g.Name
	p.Content = g.Content
	p.Links = nil
	p.Content.Links = nil
	for _, link := range g.Shown() {
		p.Links = append(p.Links, link.Kind)
	}
	p.keepText(g)
	p.State = Active
	p.Reason = ""
	p.Overdue = false
	p.Ended = time.Time{}
	p.Warned = false
	p.Recheck = time.Time{}
	p.Closed = time.Time{}
	p.Inactive = time.Time{}
}

// inactiveSince returns when the registry proved that the passport was not active, or zero.
func (p *Permission) inactiveSince() time.Time { return cmp.Or(p.Inactive, p.Closed) }

// keepText stores the signed text of the current grant g, unless it contains identity links.
func (p *Permission) keepText(g *grant.Grant) {
	p.Text = ""
	if len(p.Links) == 0 {
		p.Text = g.Text()
	}
}

// lacksText reports whether Text is empty only because an older release stored the permission.
func (p *Permission) lacksText() bool { return p.Text == "" && len(p.Links) == 0 }

// stored returns the current grant. If Text is empty, the grant is partial, and package company fetches the rest from the vault.
func (p *Permission) stored() *grant.Grant {
	if g, err := grant.Parse(p.Text); err == nil {
		return g
	}
	return &grant.Grant{Name: p.Grant, Content: p.Content}
}

func (p *Permission) ref() GrantRef { return GrantRef{p.Content.Aud, p.Grant} }

// GrantRef identifies a grant by its provider and grant ID.
type GrantRef struct {
	Provider registry.ID
	Grant    grant.Name
}

// The method precedes reports whether the verified grant g is a direct or indirect successor of the current grant. The connector
// need not know the grants in between, because all grants in a succession share one nonce. After a move from a dead vault,
// g.Replaces may even name a grant that is older than the current one.
func (p *Permission) precedes(g *grant.Grant) bool {
	later := g.Replaces == p.Grant || g.Replaces != "" && g.Iat >= p.Content.Iat && g.Name != p.Content.Replaces
	if p.State == Expired && g.Replaces == p.Grant && g.Iat >= p.Content.Exp { // a successor issued after the expiry is too late
		return false
	}
	return later && g.Name != p.Grant && g.Succeeds(g.Replaces, &p.Content) == nil && p.resembles(g)
}

// The method resembles reports whether g allows the same access as the current grant. It ignores the Since field, which may be
// later in a successor.
func (p *Permission) resembles(g *grant.Grant) bool {
	present := p.Content.Permission
	present.Since = g.Since
	return g.Permission.Equal(present)
}

// permissionOf returns the permission that g belongs to, or nil. g may be the permission's current grant, an earlier grant or a
// successor.
func (c *Customer) permissionOf(g *grant.Grant) *Permission {
	for _, match := range []func(*Permission) bool{
		func(p *Permission) bool { return p.Grant == g.Name },
		func(p *Permission) bool { return p.Grant == g.Replaces && p.precedes(g) },
		func(p *Permission) bool { return p.precedes(g) },
		func(p *Permission) bool {
			return p.Content.Replaces != "" && p.Content.Nonce == g.Nonce && p.resembles(g)
		},
	} {
		if p := c.find(match); p != nil {
			return p
		}
	}
	return nil
}
