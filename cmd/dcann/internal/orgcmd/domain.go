package orgcmd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"code.dny.dev/ssrf"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/registry"
)

// The file with which a domain says which organisations are its own (FORMAT.md), and its largest size in bytes.
const (
	WellKnownOrganisation = "/.well-known/dcann-organisation"
	MaxDomainFile         = 256 << 10
)

// domainFileURL returns the address of a domain's file. Only a test country has domains on localhost.
func domainFileURL(domain string) string {
	if strings.HasPrefix(domain, "localhost:") {
		return "http://" + domain + WellKnownOrganisation
	}
	return "https://" + domain + WellKnownOrganisation
}

// sayHowToConfirm tells an organisation how it shows that a domain is its own.
func sayHowToConfirm(s *cli.Session, id registry.ID, domain string) {
	if domain != "" {
		s.Say("to show that the domain is yours, serve a text file at %s, without a redirect, that has the line %s",
			domainFileURL(domain), id)
	}
}

// checkDomain returns nil if an organisation has no domain, or if the file of its domain lists it.
func checkDomain(ctx context.Context, opts *accreditOptions, id registry.ID, domain string) error {
	s := opts.session
	if domain == "" {
		s.Say("WARNING: it has no domain, so nothing shows whose identifier this is")
		return nil
	}
	url := domainFileURL(domain)
	own, err := s.Network().TLS()
	if err != nil {
		return err
	}
	// --ca replaces the system's authorities for the registry. A domain may use either. --insecure does not apply.
	saved, err := fetchDomainFile(ctx, opts, id, url, nil)
	if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown && own.RootCAs != nil {
		saved, err = fetchDomainFile(ctx, opts, id, url, &tls.Config{RootCAs: own.RootCAs})
	}
	if err == nil {
		err = checkListed(id, saved)
	}
	if err != nil {
		return fmt.Errorf("%s does not confirm it: %w", url, err)
	}
	s.Say("%s lists this identifier", url)
	return nil
}

// fetchDomainFile returns the body of a 200 answer. The error's kind is Unavailable if asking again may help.
func fetchDomainFile(ctx context.Context, opts *accreditOptions, id registry.ID, url string, config *tls.Config) ([]byte, error) {
	s := opts.session
	transport := fetch.NewTransport(config)
	if opts.private {
		transport = outbound.New(config)
	} else if s.ProxyAll {
		transport = fetch.NewProxiedTransport(config)
	}
	if id.Country().UserAssigned() {
		transport = fetch.WithLocalhost(transport)
	}
	defer (&http.Client{Transport: transport}).CloseIdleConnections()
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(s.Timeout, time.Minute))
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	req.Header = http.Header{"User-Agent": {"dcann/" + s.Version}, "Cache-Control": {"no-cache"}}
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
		return nil, fmt.Errorf("it redirects to %.200q: the file must be at this very address", to)
	case res.StatusCode/100 == 5 || res.StatusCode == http.StatusTooManyRequests:
		return nil, registry.Errorf(registry.Unavailable, "status %d", res.StatusCode)
	case res.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("status %d: expected a text file with the identifier on a line", res.StatusCode)
	}
	saved, err := io.ReadAll(io.LimitReader(res.Body, MaxDomainFile+1))
	switch {
	case err != nil:
		return nil, registry.Errorf(registry.Unavailable, "%v", err)
	case len(saved) > MaxDomainFile:
		return nil, fmt.Errorf("the file is too long: expected at most %d bytes", MaxDomainFile)
	}
	return saved, nil
}

// checkListed returns nil if a line of a file is id, apart from a comment. An identifier inside other text does not
// count, and nor does a web page: strangers can write to many of those.
func checkListed(id registry.ID, saved []byte) error {
	text, err := input.Text(saved, "the file")
	if err != nil {
		return err
	}
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte("<")) && !bytes.HasPrefix(bytes.TrimSpace(text), []byte("<did:")) {
		return errors.New("the host has answered with a web page: expected a text file with the identifier on a line")
	}
	others, wrong := 0, ""
	for i, line := range strings.Split(string(text), "\n") {
		if line, _, _ = strings.Cut(line, "#"); strings.TrimSpace(line) == "" {
			continue
		}
		switch listed, err := input.ID(line); {
		case err != nil:
			wrong = cmp.Or(wrong, fmt.Sprintf(", and line %d is not one identifier alone", i+1))
		case listed == id:
			return nil
		default:
			others++
		}
	}
	return fmt.Errorf("the file does not list %s: it has %s%s", id,
		render.Counted(others, "other identifier", "other identifiers"), wrong)
}
