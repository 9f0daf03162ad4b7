package grant

import (
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
)

// Action is what a company may do with a strand.
type Action string

// The actions.
const (
	Read   Action = "read"   // GET and HEAD
	Append Action = "append" // POST of a new file, whose name the gate chooses

	// Subscribe requires Read. The gate notifies the company when the granted data changes.
	Subscribe Action = "subscribe"
)

// The values of Permission.Onward.
const (
	OnwardNone       = "none"
	OnwardProcessors = "processors"
)

// Permission describes the access that a company requests, or that a grant allows. The gate enforces Actions, Class, Shapes,
// Since and Frequency. The other fields are the company's signed promises. In a links-only grant, all the enforced fields are
// empty.
type Permission struct {
	Actions       []Action           `json:"actions,omitempty"`
	Class         []string           `json:"class,omitempty"`  // DPV classes of personal data
	Purpose       string             `json:"purpose,omitzero"` // a DPV purpose; empty in an open grant
	Frequency     registry.Frequency `json:"frequency,omitzero"`
	Retention     registry.Days      `json:"retention,omitzero"`
	Onward        string             `json:"onward,omitzero"`
	Terms         *Terms             `json:"terms,omitzero"`
	Consideration *Consideration     `json:"consideration,omitzero"`

	// Shapes limits access to files that hold records of these shapes: see Shows. If Shapes is set, Since is the earliest month
	// that may be accessed, such as "2026-01". An empty Since allows all months.
	Shapes []string `json:"shapes,omitempty"`
	Since  string   `json:"since,omitzero"`
}

// Terms names a document: the company's terms, or the licence of an open grant.
type Terms struct {
	URI  string          `json:"uri"`
	S256 registry.Digest `json:"s256,omitzero"` // SHA-256 of the document; a licence needs none
}

// Consideration is what the holder gets in return: money or a discount. Amounts are decimal strings.
type Consideration struct {
	Kind     string `json:"kind"`              // "money" or "discount"
	Amount   string `json:"amount,omitzero"`   // money: "2.50"
	Currency string `json:"currency,omitzero"` // money: ISO 4217
	Per      string `json:"per,omitzero"`      // money: "once", "access" or a number of days such as "P30D"
	Percent  int    `json:"percent,omitzero"`  // discount: 1 to 100
}

var (
	amountPattern   = regexp.MustCompile(`^(0|[1-9][0-9]{0,8})(\.[0-9]{1,4})?$`)
	currencyPattern = regexp.MustCompile(`^[A-Z]{3}$`)
)

// Allows reports whether p includes the action.
func (p Permission) Allows(a Action) bool { return slices.Contains(p.Actions, a) }

// Equal reports whether p and other are equivalent. It ignores the order of actions, classes and shapes.
func (p Permission) Equal(other Permission) bool {
	for _, x := range []*Permission{&p, &other} {
		x.Actions = slices.Sorted(slices.Values(x.Actions))
		x.Class = slices.Sorted(slices.Values(x.Class))
		x.Shapes = slices.Sorted(slices.Values(x.Shapes))
	}
	return reflect.DeepEqual(p, other)
}

// Covers reports whether a strand with these classes may be granted. The strand must have at least one class, and p must include
// all of the strand's classes.
func (p Permission) Covers(strandClasses []string) bool {
	return len(strandClasses) > 0 && subset(strandClasses, p.Class)
}

// The method within reports whether one of the accredited uses allows p for a grant with the given lifetime, in seconds.
func (p Permission) within(uses []registry.Purpose, life int64) bool {
	return slices.ContainsFunc(uses, func(u registry.Purpose) bool {
		return slices.Contains(u.Purpose, p.Purpose) && subset(p.Class, u.Class) && p.exceededBound(u.Max, life) == ""
	})
}

// exceededBound describes the first bound in b that p exceeds, or returns "".
func (p Permission) exceededBound(b *registry.Bounds, life int64) string {
	switch {
	case b == nil:
		return ""
	case b.Life != 0 && life > seconds(b.Life):
		return "a life of at most " + b.Life.String()
	case b.Retention != 0 && (p.Retention == 0 || p.Retention > b.Retention):
		return "a retention of at most " + b.Retention.String()
	case len(p.Actions) == 0: // a links-only grant has no accesses to limit
	case !b.Frequency.IsZero() && (p.Frequency.IsZero() || maxAccessesIn(p.Frequency, b.Frequency.Per) > b.Frequency.N):
		return "a frequency of at most " + b.Frequency.String()
	}
	return ""
}

// maxAccessesIn returns the maximum number of accesses that a frequency allows within a window. Comparing average rates would be
// wrong. For example, 48 accesses in 360 days is the same average as 4 in 30 days, but allows all 48 on one day.
func maxAccessesIn(f registry.Frequency, window registry.Days) int {
	return f.N * int((window+f.Per-1)/f.Per)
}

// notAccredited returns an error that explains why p is not allowed by any of the accredited uses.
func (p Permission) notAccredited(company registry.ID, uses []registry.Purpose, life int64) error {
	for _, u := range uses {
		if slices.Contains(u.Purpose, p.Purpose) && subset(p.Class, u.Class) {
			return Errorf(UseNotAccredited, "the permission exceeds the company's limits: %s is accredited for this use only with %s",
				company, p.exceededBound(u.Max, life))
		}
	}
	use := p.Purpose
	if len(p.Class) > 0 {
		use += " and all of the classes " + strings.Join(p.Class, ", ")
	}
	return Errorf(UseNotAccredited, "%s has no accredited use with the purpose %s: "+
		"the company must add that use to its record, and have it accredited", company, use)
}

func seconds(d registry.Days) int64 { return int64(d) * 24 * 60 * 60 }

func subset(some, all []string) bool {
	return !slices.ContainsFunc(some, func(s string) bool { return !slices.Contains(all, s) })
}

// check validates p's format. The "open" argument is true if p belongs to an open grant.
func (p Permission) check(open bool) error {
	if len(p.Actions) == 0 {
		return invalid("the permission's field 'actions' is empty: expected read, append or both")
	}
	for i, a := range p.Actions {
		known := a == Read || a == Append || a == Subscribe
		if !known || slices.Contains(p.Actions[:i], a) {
			return invalid("actions[%d] %.16q: expected read, append or subscribe, without duplicates", i, a)
		}
	}
	if p.Allows(Subscribe) && !p.Allows(Read) {
		return invalid("the permission's actions include 'subscribe' but not 'read': expected read too, " +
			"since subscribing requires it")
	}

	if n := len(p.Class); n == 0 || n > registry.MaxClasses {
		return invalid("the permission's field 'class' has %d entries: expected 1 to %d", n, registry.MaxClasses)
	}
	for i, c := range p.Class {
		if _, ok := dpv.PersonalData(c); !ok || slices.Contains(p.Class[:i], c) {
			return invalid("the permission's class[%d] %.80q is unknown or repeated: "+
				"expected a class that FORMAT.md lists under Terms", i, c)
		}
	}

	if err := p.checkShapes(); err != nil {
		return err
	}
	return p.checkPromises(open)
}

// checkLinksOnly validates p's format for a links-only request or grant.
func (p Permission) checkLinksOnly() error {
	hasAccess := p.Actions != nil || p.Class != nil || !p.Frequency.IsZero()
	if hasAccess || p.Shapes != nil || p.Since != "" {
		return invalid("a permission for identity links alone (confirmed identity, no vault data) " +
			"must not have the fields 'actions', 'class', 'frequency', 'shapes' or 'since'")
	}
	return p.checkPromises(false)
}

func (p Permission) checkPromises(open bool) error {
	if p.Terms != nil {
		if err := p.Terms.check(open); err != nil {
			return err
		}
	}

	if open {
		if p.Terms == nil || !p.Equal(Permission{Actions: []Action{Read}, Class: p.Class, Terms: p.Terms,
			Shapes: p.Shapes, Since: p.Since}) {
			return invalid("an open grant must have 'read' as its only action, " +
				"and needs the fields 'class' and 'terms' (a licence); " +
				"the only other fields allowed in its permission are 'shapes' and 'since'")
		}
		return nil
	}

	if _, ok := dpv.Purpose(p.Purpose); !ok {
		return invalid("purpose %.80q: expected a purpose that FORMAT.md lists under Terms", p.Purpose)
	}
	if p.Onward != "" && p.Onward != OnwardNone && p.Onward != OnwardProcessors {
		return invalid("the permission's field 'onward' is %.16q: expected 'none' or 'processors'", p.Onward)
	}
	if p.Consideration != nil {
		return p.Consideration.check()
	}
	return nil
}

func (t *Terms) check(licence bool) error {
	if _, err := webURL(t.URI); err != nil {
		return invalid("terms.uri %.80q: %v", t.URI, err)
	}
	if t.S256 == "" && licence {
		return nil
	}
	if _, err := registry.ParseDigest(string(t.S256)); err != nil {
		return invalid("terms.s256: expected the SHA-256 of the document in base64url: %v", err)
	}
	return nil
}

func (c *Consideration) check() error {
	switch c.Kind {
	case "discount":
		if c.Percent < 1 || c.Percent > 100 || *c != (Consideration{Kind: c.Kind, Percent: c.Percent}) {
			return invalid("invalid field 'consideration': a discount must have 'percent', from 1 to 100, " +
				"and no other field except 'kind'")
		}
	case "money":
		if !amountPattern.MatchString(c.Amount) || !currencyPattern.MatchString(c.Currency) || c.Percent != 0 {
			return invalid(`invalid field 'consideration': the kind 'money' needs an amount such as "2.50", ` +
				`a currency such as "EUR" and the field 'per', and must not have 'percent'`)
		}
		if _, err := registry.ParseDays(c.Per); err != nil && c.Per != "once" && c.Per != "access" {
			return invalid("consideration.per %.16q: expected once, access, or days such as P30D", c.Per)
		}
	default:
		return invalid("consideration.kind %.16q: expected money or discount", c.Kind)
	}
	return nil
}

// webURL parses a URL that a holder may be sent to. It rejects a URL if browsers would parse it differently from Go. It also
// rejects characters that would terminate a link in a header or a page.
func webURL(s string) (*url.URL, error) {
	u, err := url.Parse(s)
	switch {
	case len(s) > MaxURL:
		return nil, invalid("the URL is longer than %d bytes", MaxURL)
	case err != nil || !printable(s) || strings.ContainsAny(s, ` \<>"`):
		return nil, invalid("expected a URL in ASCII, without spaces, quotes, angle brackets or backslashes")
	}

	secure := u.Scheme == "https" || u.Scheme == "http" && u.Hostname() == "localhost"
	if u.Hostname() == "" || u.User != nil || !secure {
		return nil, invalid("expected https://host/…, without a user name")
	}
	return u, nil
}

func printable(s string) bool {
	return !strings.ContainsFunc(s, func(c rune) bool { return c < ' ' || c > '~' })
}
