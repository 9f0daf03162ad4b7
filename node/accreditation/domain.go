package accreditation

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"code.dny.dev/ssrf"
	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry"
)

// The file with which a domain says which organisations are its own (FORMAT.md), and its largest size in bytes.
const (
	WellKnownOrganisation = "/.well-known/dcann-organisation"
	MaxDomainFile         = 256 << 10
)

// DomainFileURL returns the address of a domain's file. Only a test country has domains on localhost.
func DomainFileURL(domain string) string {
	if strings.HasPrefix(domain, "localhost:") {
		return "http://" + domain + WellKnownOrganisation
	}
	return "https://" + domain + WellKnownOrganisation
}

// The results of a domain check.
const (
	Confirmed    = "confirmed"
	NotConfirmed = "not-confirmed" // the host has answered, but not with a file that lists the identifier
	Unreachable  = "unreachable"
	Unchecked    = "unchecked"
	NoDomain     = "no-domain"
)

// DomainCheck says whether the file of an organisation's domain lists it.
type DomainCheck struct {
	Result  string `json:"result"`
	Detail  string `json:"detail,omitzero"`  // why it is not confirmed
	Contact string `json:"contact,omitzero"` // from a file that confirms it

	// ContactDetail says why such a file gave no contact, if it has a line that could not be read.
	ContactDetail string `json:"contactDetail,omitzero"`
}

// Err returns nil if the domain is confirmed or there is none. The error's kind is Unavailable if asking again may help.
func (c DomainCheck) Err() error {
	switch c.Result {
	case Confirmed, NoDomain:
		return nil
	case NotConfirmed:
		return errors.New(c.Detail)
	}
	return registry.Errorf(registry.Unavailable, "%s", cmp.Or(c.Detail, "the domain is not checked yet"))
}

// Env says how to reach the applicants' domains.
type Env struct {
	// Guarded returns a new transport that reaches only public addresses, such as fetch.NewTransport. config can be nil.
	Guarded      func(config *tls.Config) http.RoundTripper
	AllowPrivate bool           // a domain may have a private address, so Guarded is not used
	Roots        *x509.CertPool // CAs that count beside those of the system; it can be nil
	Timeout      time.Duration  // of one request; 0 means a minute
	Version      string         // of the program, for the header User-Agent
}

// Domains checks domains. It is safe for concurrent use.
type Domains struct{ env Env }

// NewDomains returns a Domains that makes its requests as env says.
func NewDomains(env Env) *Domains { return &Domains{env: env} }

// domainsAtOnce is how many domains Check asks at a time.
const domainsAtOnce = 32

// Check checks the domains of entries in their order, and asks each domain once. It calls found with each result, one
// call at a time. An entry gets no result if it has no domain, or if ctx ends before its domain has answered.
func (d *Domains) Check(ctx context.Context, entries []*Entry, found func(*Entry, DomainCheck)) {
	sharing := map[string][]*Entry{}
	for _, e := range entries {
		sharing[e.Domain] = append(sharing[e.Domain], e)
	}

	var work errgroup.Group
	var reporting sync.Mutex
	work.SetLimit(domainsAtOnce)
	for _, first := range entries {
		if first.Domain == "" || sharing[first.Domain][0] != first || ctx.Err() != nil {
			continue
		}
		work.Go(func() error {
			url := DomainFileURL(first.Domain)
			file, err := d.read(ctx, first.ID, url)
			if err != nil && ctx.Err() != nil {
				return nil
			}

			reporting.Lock()
			defer reporting.Unlock()
			for _, e := range sharing[first.Domain] {
				found(e, file.check(e.ID, url, err))
			}
			return nil
		})
	}
	_ = work.Wait() // no function returns an error
}

// Fill is Check that puts each result into its entry.
func (d *Domains) Fill(ctx context.Context, entries ...*Entry) {
	d.Check(ctx, entries, func(e *Entry, c DomainCheck) { e.Check = c })
}

func (d *Domains) read(ctx context.Context, id registry.ID, url string) (domainFile, error) {
	// --ca replaces the system's authorities for the registry. A domain may use either. --insecure does not apply.
	saved, err := fetchDomainFile(ctx, d.env, id, url, nil)
	if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown && d.env.Roots != nil {
		saved, err = fetchDomainFile(ctx, d.env, id, url, &tls.Config{RootCAs: d.env.Roots})
	}
	if err != nil {
		return domainFile{}, err
	}
	return parseDomainFile(saved)
}

// fetchDomainFile returns the body of a 200 answer. The error's kind is Unavailable if asking again may help.
func fetchDomainFile(ctx context.Context, env Env, id registry.ID, url string, config *tls.Config) ([]byte, error) {
	transport := env.Guarded(config)
	if env.AllowPrivate {
		transport = outbound.New(config)
	}
	if id.Country().UserAssigned() {
		transport = fetch.WithLocalhost(transport)
	}
	defer (&http.Client{Transport: transport}).CloseIdleConnections()

	ctx, cancel := context.WithTimeout(ctx, cmp.Or(env.Timeout, time.Minute))
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	req.Header = http.Header{"User-Agent": {"dcann/" + env.Version}, "Cache-Control": {"no-cache"}}

	res, err := transport.RoundTrip(req)
	if _, wrong := errors.AsType[*tls.CertificateVerificationError](err); wrong {
		return nil, err
	} else if errors.Is(err, ssrf.ErrProhibitedIP) {
		return nil, registry.Errorf(registry.Unavailable, "%v: if you trust this address, add --allow-private", err)
	} else if err != nil {
		return nil, registry.Errorf(registry.Unavailable, "%v", err)
	}
	defer res.Body.Close()

	switch to, _, _ := strings.Cut(res.Header.Get("Location"), "?"); {
	case res.StatusCode/100 == 3 && to != "":
		return nil, fmt.Errorf("the organisation's domain redirects to %.200q: the file must be served without a redirect", to)
	case res.StatusCode/100 == 5 || res.StatusCode == http.StatusTooManyRequests:
		return nil, registry.Errorf(registry.Unavailable, "status %d", res.StatusCode)
	case res.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("the domain answered with status %d: "+
			"expected a text file with the organisation's identifier on a line", res.StatusCode)
	}

	saved, err := io.ReadAll(io.LimitReader(res.Body, MaxDomainFile+1))
	switch {
	case err != nil:
		return nil, registry.Errorf(registry.Unavailable, "%v", err)
	case len(saved) > MaxDomainFile:
		return nil, fmt.Errorf("the domain's verification file is too long: expected at most %d bytes", MaxDomainFile)
	}
	return saved, nil
}
