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

// The path of the file in which a domain lists its organisations (FORMAT.md), and the file's maximum size in bytes.
const (
	DomainFilePath    = "/.well-known/dcann-organisation"
	MaxDomainFileSize = 256 << 10
)

// DomainFileURL returns the URL of a domain's verification file. Only a test country has domains on localhost.
func DomainFileURL(domain string) string {
	if strings.HasPrefix(domain, "localhost:") {
		return "http://" + domain + DomainFilePath
	}
	return "https://" + domain + DomainFilePath
}

// The results of a domain check.
const (
	DomainConfirmed    = "confirmed"
	DomainNotConfirmed = "not-confirmed" // the host responded, but not with a file that lists the identifier
	DomainUnreachable  = "unreachable"
	DomainUnchecked    = "unchecked"
	NoDomain           = "no-domain"
)

// DomainCheck is the result of checking that the verification file on an organisation's domain lists the organisation.
type DomainCheck struct {
	Result  string `json:"result"`
	Detail  string `json:"detail,omitzero"`  // why the domain is not confirmed
	Contact string `json:"contact,omitzero"` // the contact from the domain's file; set only if the domain is confirmed

	// ContactDetail names a malformed line of the file, if the domain is confirmed but no contact was found.
	ContactDetail string `json:"contactDetail,omitzero"`
}

// Err returns nil if the domain is confirmed, or if the organisation has no domain. The error's kind is Unavailable if a retry
// may help.
func (c DomainCheck) Err() error {
	switch c.Result {
	case DomainConfirmed, NoDomain:
		return nil
	case DomainNotConfirmed:
		return errors.New(c.Detail)
	}
	return registry.Errorf(registry.Unavailable, "%s", cmp.Or(c.Detail, "the domain is not checked yet"))
}

// DomainOptions configures how a DomainChecker connects to the applicants' domains.
type DomainOptions struct {
	// NewGuardedTransport returns a transport that connects only to public addresses, as fetch.NewTransport does. config can be
	// nil.
	NewGuardedTransport func(config *tls.Config) http.RoundTripper
	AllowPrivate        bool           // allows private addresses; the guarded transport is then not used
	Roots               *x509.CertPool // CAs to trust in addition to the system's; can be nil
	Timeout             time.Duration  // per request; 0 means a minute
	Version             string         // the program's version, for the User-Agent header
}

// DomainChecker checks that organisations are listed by their domains. It is safe for concurrent use.
type DomainChecker struct{ env DomainOptions }

func NewDomainChecker(options DomainOptions) *DomainChecker { return &DomainChecker{env: options} }

// domainsAtOnce is the number of domains that Check queries concurrently.
const domainsAtOnce = 32

// Check checks the entries' domains in order, and queries each domain only once. It passes each result to the callback onResult,
// one call at a time. An entry gets no result if it has no domain, or if ctx ends before its domain responds.
func (d *DomainChecker) Check(ctx context.Context, entries []*Entry, onResult func(*Entry, DomainCheck)) {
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
				onResult(e, file.check(e.ID, url, err))
			}
			return nil
		})
	}
	_ = work.Wait() // none of the goroutines returns an error
}

// CheckAndStoreResults is like Check, but stores each result in its entry.
func (d *DomainChecker) CheckAndStoreResults(ctx context.Context, entries ...*Entry) {
	d.Check(ctx, entries, func(e *Entry, c DomainCheck) { e.Check = c })
}

func (d *DomainChecker) read(ctx context.Context, id registry.ID, url string) (domainFile, error) {
	// A domain check trusts both the system's CAs and those of --ca, whereas a connection to the registry trusts only --ca. The
	// flag --insecure does not apply here.
	saved, err := fetchDomainFile(ctx, d.env, id, url, nil)
	if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown && d.env.Roots != nil {
		saved, err = fetchDomainFile(ctx, d.env, id, url, &tls.Config{RootCAs: d.env.Roots})
	}
	if err != nil {
		return domainFile{}, err
	}
	return parseDomainFile(saved)
}

// fetchDomainFile returns the body of a 200 response from url. The error's kind is Unavailable if a retry may help.
func fetchDomainFile(ctx context.Context, env DomainOptions, id registry.ID, url string, config *tls.Config) ([]byte, error) {
	transport := env.NewGuardedTransport(config)
	if env.AllowPrivate {
		transport = outbound.NewTransport(config)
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

	saved, err := io.ReadAll(io.LimitReader(res.Body, MaxDomainFileSize+1))
	switch {
	case err != nil:
		return nil, registry.Errorf(registry.Unavailable, "%v", err)
	case len(saved) > MaxDomainFileSize:
		return nil, fmt.Errorf("the domain's verification file is too long: expected at most %d bytes", MaxDomainFileSize)
	}
	return saved, nil
}
