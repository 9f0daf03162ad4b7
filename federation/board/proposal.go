// Package board writes the root zone, the signed list of all countries' registries. The board is the group of people whose keys
// sign the zone. One member creates a [Proposal], and the members sign it on offline machines. The proposal is published once
// enough members have signed. Between proposals, an online key regularly signs a timestamp, to show that the zone is still
// current ([RenewTimestamp]).
//
// The zone is a repository of The Update Framework (TUF). The board signs two of the repository's files. The root lists the
// board's keys, and the targets file holds the hash of the list of countries. A proposal contains neither file, only the data
// from which each signer rebuilds them. [Proposal.DescribeChanges] shows that data, and so covers everything that a member signs. Start
// reading at Proposal. publish.go writes the files.
package board

import (
	"cmp"
	"crypto/sha256"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/theupdateframework/go-tuf/v2/metadata"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Proposal is the next version of a zone. The members pass it around as one JSON file. In all its methods, currentZone is the
// zone that the proposal changes, or nil for the first proposal.
type Proposal struct {
	Version   int64                `json:"version"`        // version of the targets file
	Expires   time.Time            `json:"expires"`        // expiry of the files that the board signs
	Board     *Board               `json:"board,omitzero"` // nil if the root file is unchanged
	Countries federation.Countries `json:"countries"`

	Signatures map[jws.Multikey]MemberSignatures `json:"signatures"`
}

// MemberSignatures are one member's signatures of the two files that the board signs.
type MemberSignatures struct {
	Root    []byte `json:"root,omitzero"`
	Targets []byte `json:"targets,omitzero"`
}

// NewProposal returns a proposal for the version after currentZone, with no changes yet. If currentZone is nil, the caller must set
// Board.
func NewProposal(currentZone *federation.Zone, now time.Time) *Proposal {
	p := &Proposal{Version: 1, Expires: now.UTC().Truncate(time.Second).Add(federation.BoardValidity),
		Countries: federation.Countries{V: 1}}
	if currentZone != nil {
		p.Version = currentZone.Version.Targets.Version + 1
		p.Countries = currentZone.Countries
		p.Countries.Countries = slices.Clone(p.Countries.Countries)
		p.Countries.Auditors = slices.Clone(p.Countries.Auditors)
	}
	return p
}

// clockSlack is how far the clock of another machine may be ahead.
const clockSlack = time.Hour

// MaxProposalSize is the maximum size of a proposal file, in bytes.
const MaxProposalSize = 2 * federation.MaxCountries

// ParseProposal parses the output of Proposal.JSON. It does not call Validate. The error's kind is Invalid.
func ParseProposal(proposalJSON []byte) (*Proposal, error) {
	var parts struct {
		Countries jsontext.Value `json:"countries"` // the format version of Countries also applies to the whole proposal
	}
	_ = json.Unmarshal(proposalJSON, &parts) // the strict decoding below reports any error
	if err := formatversion.CheckJSON("the proposal", parts.Countries, 1); err != nil {
		return nil, invalid("%v", err)
	}

	p := new(Proposal)
	if err := json.Unmarshal(proposalJSON, p, json.RejectUnknownMembers(true)); err != nil {
		return nil, invalid("the file is not a proposal from dcann zone propose: %v", err)
	}
	return p, nil
}

// JSON encodes the proposal in the file format that ParseProposal reads.
func (p *Proposal) JSON() ([]byte, error) { return encode(p) }

func encode(v any) ([]byte, error) {
	text, err := json.Marshal(v, json.Deterministic(true), jsontext.WithIndent(" "))
	return append(text, '\n'), err
}

// SetCountry adds a country, or replaces its entry. The Status and History of c are ignored. An existing country keeps its status
// and history. A new country becomes active, with the time, reason and decision of the given Period.
//
// c.Logs are the signing keys of the country's transparency log. Each new key records the Period's Decision field, a reference to
// the board's decision. If c omits an existing key, that key stays in the entry and is marked as ended.
//
// If c has no accreditation keys, an existing country keeps its current ones.
func (p *Proposal) SetCountry(c federation.Country, decision federation.Period) {
	all := &p.Countries.Countries
	decision.Status = federation.Active
	if p.Countries.Find(c.Code) == nil {
		*all = append(*all, federation.Country{Code: c.Code, Status: decision})
		slices.SortFunc(*all, func(a, b federation.Country) int { return cmp.Compare(a.Code, b.Code) })
	}

	old := p.Countries.Find(c.Code)
	c.Status = old.Status
	c.History = old.History
	c.Logs = slices.Clone(c.Logs)
	if len(c.Accreditation) == 0 {
		c.Accreditation = old.Accreditation
	}

	// A key that is already listed keeps its original Decision, unless it gains a new Successor. A new Successor hands the
	// country to another operator, which needs a new decision.
	for i, l := range c.Logs {
		c.Logs[i].Decision = decision.Decision
		j := slices.IndexFunc(old.Logs, func(o federation.Log) bool { return o.Key == l.Key })
		if j >= 0 && (l.Successor == "" || l.Successor == old.Logs[j].Successor) {
			c.Logs[i].Decision = old.Logs[j].Decision
			c.Logs[i].Successor = old.Logs[j].Successor
		}
	}

	for _, l := range old.Logs {
		l.Ended = true
		if !slices.ContainsFunc(c.Logs, func(o federation.Log) bool { return o.Key == l.Key }) {
			c.Logs = append(c.Logs, l)
		}
	}
	*old = c
}

// SetCountryStatus gives a country a new status, and moves the previous one to its history. The error's kind is Invalid.
func (p *Proposal) SetCountryStatus(code registry.Country, newStatus federation.Period) error {
	c := p.Countries.Find(code)
	if c == nil {
		return invalid("the zone has no country %.8q", code)
	}
	c.History = append(slices.Clip(c.History), c.Status)
	c.Status = newStatus
	return nil
}

// Validate returns an error if the zone's clients would refuse the proposal. The error's kind is Conflict if the proposal is not for
// the version after currentZone. Any other error has the kind Invalid.
func (p *Proposal) Validate(currentZone *federation.Zone, now time.Time) error {
	next := NewProposal(currentZone, now).Version
	validity := p.Expires.Sub(now)
	switch {
	case p.Version != next:
		return registry.Errorf(registry.Conflict, "the proposal is for version %d of the zone, "+
			"but the zone's next version is %d: get the newest files of the zone, or make a new proposal", p.Version, next)
	case validity < federation.BoardValidity/2 || validity > federation.BoardValidity+clockSlack:
		return invalid("the proposal expires at %s: expected 6 to 12 months from now; is this machine's clock right?",
			p.Expires.Format(time.RFC3339))
	case p.Board == nil && (currentZone == nil || !currentZone.Roles[0].Expires.After(now)): // Roles[0] is the root file
		return invalid("the board's members are unknown: " +
			"the proposal does not list them, and the zone's root file is missing or has expired; propose with --renew")
	}

	for _, c := range p.Countries.Countries {
		// Status periods must be in time order. A period that starts in the future would block all status changes until its
		// start.
		if c.Status.Since.After(now.Add(clockSlack)) {
			return invalid("the status of country %.8q begins at %s: it must not be in the future",
				c.Code, c.Status.Since.Format(time.RFC3339))
		}
	}

	// Validate the list in the form in which clients will parse it.
	text, err := encode(p.Countries)
	if err != nil {
		return invalid("%v", err)
	}
	if _, err := federation.ParseCountries(text); err != nil {
		return err
	}
	if currentZone != nil {
		if err := p.Countries.CheckFollows(currentZone.Countries); err != nil {
			return err
		}
	}

	if p.Board == nil {
		return nil
	}
	return p.Board.check(p.Countries.Test)
}

// The type drafts holds the TUF files that are built from a proposal.
type drafts struct {
	root      *metadata.Metadata[metadata.RootType] // nil if the root file is unchanged
	targets   *metadata.Metadata[metadata.TargetsType]
	countries federation.File
}

// The method drafts builds the proposal's files, and adds all valid signatures to them. The returned map has an entry for each
// key in p.Signatures. The entry is true if the key belongs to a member and its signatures verify. The proposal must have passed
// Validate.
func (p *Proposal) drafts(currentZone *federation.Zone) (d drafts, signed map[jws.Multikey]bool) {
	expires := p.Expires.UTC().Truncate(time.Second)
	text, _ := encode(p.Countries)
	sum := sha256.Sum256(text)
	d.countries = federation.File{Name: federation.TargetFile(sum[:]), Text: text}
	d.targets = metadata.Targets(expires)
	d.targets.Signed.SpecVersion = specVersion
	d.targets.Signed.Version = p.Version
	d.targets.Signed.Targets[federation.Target] = &metadata.TargetFiles{Length: int64(len(text)),
		Hashes: metadata.Hashes{"sha256": sum[:]}}

	if p.Board != nil {
		d.root = p.Board.root(expires)
		if currentZone != nil {
			d.root.Signed.Version = currentZone.Version.Root.Version + 1
		}
	}

	// The targets name the root that they belong to, so that no server can pair them with an older root.
	root := d.root
	if root == nil {
		root = currentZone.Root
	}
	d.targets.Signed.UnrecognizedFields = map[string]any{federation.RootMember: federation.Digest(root.Signed)}

	signed = map[jws.Multikey]bool{}
	for _, key := range slices.Sorted(maps.Keys(p.Signatures)) {
		s := p.Signatures[key]
		valid := p.isMember(currentZone, key)
		if valid {
			valid = addSignature(d.targets, key, s.Targets)
		}
		if valid && d.root != nil {
			valid = addSignature(d.root, key, s.Root)
		}
		signed[key] = valid
	}
	return d, signed
}

// Digest returns a hash that identifies everything that the members sign. The proposal must have passed Validate.
func (p *Proposal) Digest(currentZone *federation.Zone) string {
	d, _ := p.drafts(currentZone)
	return federation.Digest(d.targets.Signed)
}

// The method boards returns the boards that must sign: the current one, and the proposed one if its members or threshold differ.
func (p *Proposal) boards(currentZone *federation.Zone) (all []*Board) {
	if currentZone != nil {
		all = append(all, FromZone(currentZone))
	}
	if p.Board == nil {
		return all
	}

	unchanged := currentZone != nil && p.Board.Threshold == all[0].Threshold && maps.Equal(p.Board.Members, all[0].Members)
	if !unchanged {
		all = append(all, p.Board)
	}
	return all
}

// isMember reports whether key belongs to a member of a board that must sign.
func (p *Proposal) isMember(currentZone *federation.Zone, key jws.Multikey) bool {
	for _, b := range p.boards(currentZone) {
		for _, member := range b.Members {
			if member == key {
				return true
			}
		}
	}
	return false
}

// Sign adds a member's signatures to the proposal. It returns any error from Validate. If the key is not a member's, the error's
// kind is Forbidden.
func (p *Proposal) Sign(currentZone *federation.Zone, key jws.Signer, now time.Time) (err error) {
	if err := p.Validate(currentZone, now); err != nil {
		return err
	}

	public := key.Public().Multikey()
	if !p.isMember(currentZone, public) {
		return registry.Errorf(registry.Forbidden, "the key %s belongs to no member of the board", public)
	}

	var s MemberSignatures
	d, _ := p.drafts(currentZone)
	s.Targets, err = key.Sign(canonical(d.targets))
	if err == nil && d.root != nil {
		s.Root, err = key.Sign(canonical(d.root))
	}

	if p.Signatures == nil {
		p.Signatures = map[jws.Multikey]MemberSignatures{}
	}
	p.Signatures[public] = s
	return err
}

// MissingSignatures describes whose signatures are still needed, in one line per board. The result is empty if there are enough.
// p must have passed Validate.
func (p *Proposal) MissingSignatures(currentZone *federation.Zone) (missing []string) {
	_, signed := p.drafts(currentZone)
	for i, b := range p.boards(currentZone) {
		hasSigned := func(name string) bool { return signed[b.Members[name]] }
		unsigned := slices.DeleteFunc(slices.Sorted(maps.Keys(b.Members)), hasSigned)
		have := len(b.Members) - len(unsigned)
		if need := b.Threshold - have; need > 0 {
			missing = append(missing, fmt.Sprintf("%d more of %s must sign: %s",
				need, []string{"the board", "the new board"}[i], strings.Join(unsigned, ", ")))
		}
	}
	return missing
}

func invalid(format string, args ...any) error {
	return registry.Errorf(registry.Invalid, format, args...)
}
