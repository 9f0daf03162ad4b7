package resolver

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
)

// This file defines where a resolver learns each country's nodes and keys. There are two sources: a trust file that the user
// supplies (see Pinned), and the root zone, which is the federation's signed list of all countries. The function Demanding
// combines the two.

// Trust tells a resolver which nodes to query, and which signatures to require. It must be safe for concurrent use. [Pinned]
// returns a Trust, and federation.Follower implements it.
type Trust interface {
	// Registry returns a country's nodes and keys. It is called for every Resolve, so it must be fast. An *Error is
	// returned to the caller unchanged.
	Registry(ctx context.Context, country registry.Country) (Registry, error)
}

// Registry describes one country's registry: the nodes to query, and the keys to trust.
type Registry struct {
	Nodes   []string     // base URLs, at least one; none of them needs to be honest
	Signers *proof.Trust // the keys of the log and of its witnesses, and the quorum

	Zone      *Zone             // nil without a root zone
	Transport http.RoundTripper // used for the nodes and witnesses; the default is Options.Transport

	overridesZone bool   // Signers is from a trust file that overrides the root zone; see Demanding
	startAt       string // the node that this fetch queries first; if empty, the preferred node

	oneConnection bool // this fetch and its shared steps must not open extra connections
	inBatch       bool // this fetch belongs to a Batch
	linearizable  bool // this fetch must include every acknowledged write: see linearizable.go
}

// trustVersion identifies the trusted keys and the root zone that a registry's answers are verified against.
type trustVersion struct {
	signers proof.Bytes32
	zone    registry.ZoneVersion // zero without a root zone
}

func (r Registry) trustVersion() trustVersion {
	if r.Zone == nil {
		return trustVersion{signers: r.Signers.Sum()}
	}
	return trustVersion{r.Signers.Sum(), r.Zone.Version}
}

// Federation is a Trust that also reports which countries have left the federation. With that information, a resolver can find a
// passport that has moved through such a country. federation.Follower implements this interface.
type Federation interface {
	Trust

	// Remaining returns nil if the given country has not left the federation. If it has left, Remaining returns the countries
	// that can still be queried.
	Remaining(left registry.Country) []registry.Country
}

func remaining(t Trust, left registry.Country) []registry.Country {
	if f, ok := t.(Federation); ok {
		return f.Remaining(left)
	}
	return nil
}

// Pinned returns a Trust that is based on one trust file (C2SP tlog-policy; package proof has an example). nodeURLs are the base
// URLs to query. If none are given, Pinned uses the URLs in the file's "log" lines. The error's kind is Invalid.
func Pinned(trustFile []byte, nodeURLs ...string) (Trust, error) {
	signers, err := proof.ParseTrust(trustFile)
	if err != nil {
		return nil, errorf(Invalid, "%v", err)
	}

	p := pinnedTrust{}
	for _, log := range signers.Logs() {
		r := Registry{Nodes: p[log.Country].Nodes, Signers: signers}
		urls := nodeURLs
		if len(urls) == 0 {
			urls = strings.FieldsFunc(strings.Join(log.URLs, ","), func(c rune) bool { return c == ',' })
		}
		for _, url := range urls {
			if _, err := client.New(url, client.Options{}); err != nil {
				return nil, errorf(Invalid, "%v", err)
			}
			if !slices.Contains(r.Nodes, url) {
				r.Nodes = append(r.Nodes, url)
			}
		}
		p[log.Country] = r
	}

	for country, r := range p {
		if len(r.Nodes) == 0 {
			return nil, errorf(Invalid, "no node of country %s is known: give a node's URL, "+
				"or add it to the end of that country's log line in the trust file",
				country)
		}
	}
	return p, nil
}

type pinnedTrust map[registry.Country]Registry

func (p pinnedTrust) Registry(_ context.Context, country registry.Country) (Registry, error) {
	r, ok := p[country]
	if !ok {
		return r, errorf(Untrusted, "the trust file names no log of country %s", country)
	}
	return r, nil
}

// Demanding returns a Trust that combines a base Trust with a trust file. For each country that the file lists, the file's
// signers replace those of the base Trust. Everything else comes from the base Trust. A company can use Demanding to require
// different witnesses from those in the root zone.
func Demanding(base Trust, requiredSigners *proof.Trust) Trust {
	return overridingTrust{base, requiredSigners, requiredSigners.Logs(), new(sync.Map)}
}

type overridingTrust struct {
	Trust
	signers *proof.Trust
	logs    []proof.Log
	inZone  *sync.Map // maps each country to a *proof.Trust: see signersIn
}

func (d overridingTrust) Registry(ctx context.Context, country registry.Country) (Registry, error) {
	r, err := d.Trust.Registry(ctx, country)
	if err != nil {
		return r, err
	}

	zoneSigners := r.Signers

	// The trust file may choose other witnesses, but it must not add a log key that the root zone lacks.
	for _, log := range d.logs {
		if log.Country != country {
			continue
		}
		r.Signers = d.signersIn(zoneSigners.Zone(), country)
		r.overridesZone = true
		if slices.ContainsFunc(log.Keys, func(key string) bool { return !zoneSigners.HasKey(key) }) {
			return Registry{}, errorf(Untrusted, "the trust file has a key for the log %s that the root zone lacks: remove that line",
				log.Origin)
		}
	}
	return r, nil
}

func (d overridingTrust) Remaining(left registry.Country) []registry.Country {
	return remaining(d.Trust, left)
}

// signersIn combines the trust file's signers with a country's root zone. It returns the same pointer while the zone is
// unchanged, because the resolver's in-memory caches treat a new pointer as a change of keys.
func (d overridingTrust) signersIn(z *proof.Zone, country registry.Country) *proof.Trust {
	if known, ok := d.inZone.Load(country); ok && known.(*proof.Trust).Zone() == z {
		return known.(*proof.Trust)
	}
	signers := d.signers.InZone(z)
	d.inZone.Store(country, signers)
	return signers
}
