package resolver

import (
	"context"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
)

// Trust says whom a resolver asks, and whose signatures it demands. It must be safe for concurrent use.
type Trust interface {
	// Registry is called for every Resolve, so it must be fast. An *Error is passed on as it is.
	Registry(ctx context.Context, country registry.Country) (Registry, error)
}

// Registry is the registry of one country.
type Registry struct {
	Nodes   []string // base URLs, at least one; none of them needs to be honest
	Signers *proof.Trust
}

// Pinned returns the Trust of one trust file (C2SP tlog-policy; package proof has an example). nodes are the
// base URLs to ask. Without them, the addresses in the file's log lines are asked. The error's kind is
// Invalid.
func Pinned(trustFile []byte, nodes ...string) (Trust, error) {
	signers, err := proof.ParseTrust(trustFile)
	if err != nil {
		return nil, errorf(Invalid, "%v", err)
	}
	p := pinned{}
	for _, log := range signers.Logs() {
		r, urls := Registry{p[log.Country].Nodes, signers}, nodes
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
			return nil, errorf(Invalid, "no node of country %s is known: name one, or end its line in the trust file with an address", country)
		}
	}
	return p, nil
}

type pinned map[registry.Country]Registry

func (p pinned) Registry(_ context.Context, country registry.Country) (Registry, error) {
	r, ok := p[country]
	if !ok {
		return r, errorf(Untrusted, "the trust file names no log of country %s", country)
	}
	return r, nil
}
