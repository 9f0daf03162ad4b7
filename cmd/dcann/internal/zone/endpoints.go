package zone

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"code.dny.dev/ssrf"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/internal/plumbing/pemfile"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// endpoint returns the URL at which others reach a node. One that listens on all addresses is reached at the host that
// the other nodes use. With TLS, it is a host that the certificate is for, if the certificate is on this machine.
func (n Node) endpoint() string {
	host, port, _ := net.SplitHostPort(n.HTTP) // both addresses were validated
	peer, _, _ := net.SplitHostPort(n.Address)
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = cmp.Or(peer, host)
	}

	if n.TLSCert == "" {
		return "http://" + net.JoinHostPort(host, port)
	}
	if cert := readCertificate(n.TLSCert); cert != nil {
		hosts := slices.Concat([]string{host, peer}, cert.DNSNames)
		certified := func(h string) bool { return !strings.Contains(h, "*") && cert.VerifyHostname(h) == nil }
		if i := slices.IndexFunc(hosts, certified); i >= 0 {
			host = hosts[i]
		}
	}
	return "https://" + strings.TrimSuffix(net.JoinHostPort(host, port), ":443")
}

// readCertificate returns the first certificate of a file, or nil.
func readCertificate(path string) *x509.Certificate {
	rest, _ := pemfile.Read(path)
	for block, rest := pem.Decode(rest); block != nil; block, rest = pem.Decode(rest) {
		if cert, err := x509.ParseCertificate(block.Bytes); err == nil {
			return cert
		}
	}
	return nil
}

// tryWait is how long an endpoint may take to answer.
const tryWait = 3 * time.Second

// tryEndpoints asks each endpoint whose it is, and says what is wrong. It refuses nothing: the nodes may start later.
func tryEndpoints(ctx context.Context, s *cli.Session, entry federation.Country) error {
	if _, err := s.Network().TLS(); err != nil {
		return err
	}

	errs := make([]error, len(entry.Endpoints))
	var work sync.WaitGroup
	for i, url := range entry.Endpoints {
		work.Go(func() { errs[i] = tryEndpoint(ctx, s, entry, url) })
	}
	work.Wait()

	for i, url := range entry.Endpoints {
		if errs[i] != nil {
			s.Say("WARNING: %s: %v", url, errs[i])
		} else {
			s.Say("%s answers for country %s, with the expected log", url, entry.Code)
		}
	}
	if slices.ContainsFunc(errs, func(err error) bool { return err != nil }) {
		s.Say("fix the endpoint problems above, or name other addresses with --endpoint, " +
			"before you send the country's entry to the board: changing it later needs another board decision")
	}
	return nil
}

func tryEndpoint(ctx context.Context, s *cli.Session, entry federation.Country, url string) error {
	who, err := describe(ctx, s, url)
	if rest, plain := strings.CutPrefix(url, "http://"); err != nil && plain {
		if _, err := describe(ctx, s, "https://"+rest); err == nil {
			return fmt.Errorf("the endpoint uses HTTPS: expected https://%s", rest)
		}
	}

	unlisted := func(k jws.Multikey) bool { return !slices.Contains(who.AccreditationKeys, string(k)) }
	switch {
	case err != nil:
		return fmt.Errorf("no registry answers at this endpoint: %w", err)
	case who.Country != entry.Code:
		return fmt.Errorf("the endpoint answers for country %.8q: expected %s", who.Country, entry.Code)
	case who.CheckpointKey != "" && who.CheckpointKey != entry.Logs[0].Key:
		return fmt.Errorf("the endpoint differs from the country's entry: its log has the key %.200q, and the entry has %q",
			who.CheckpointKey, entry.Logs[0].Key)
	case slices.ContainsFunc(entry.Accreditation, unlisted) && entry.Logs[0].Successor == "":
		return fmt.Errorf("the endpoint differs from the country's entry: "+
			"the endpoint's policy has the accreditation keys %.400q, but the entry has %s",
			who.AccreditationKeys, entry.Accreditation)
	case !entry.Code.UserAssigned() && !strings.HasPrefix(url, "https://"):
		return fmt.Errorf("the endpoint's URL must begin with https://: the root zone allows only https for country %s, "+
			"which is not a test country", entry.Code)
	case !entry.Code.UserAssigned() && isGuarded(ctx, url):
		return errors.New("the endpoint has a private address, to which other countries and resolvers do not connect")
	}
	return nil
}

// isGuarded reports whether followers of a real zone refuse to connect to an endpoint.
func isGuarded(ctx context.Context, url string) bool {
	guarded := fetch.NewTransport(nil)
	c, err := client.New(url, client.Options{Transport: guarded, Timeout: tryWait})
	if err != nil {
		return false
	}
	defer c.Close()
	_, err = c.Registry(ctx)
	return err != nil && strings.Contains(err.Error(), ssrf.ErrProhibitedIP.Error()) // the client does not wrap its causes
}

func describe(ctx context.Context, s *cli.Session, url string) (wire.Registry, error) {
	c, err := s.Network().ClientAt(url, "--endpoint", client.Options{Timeout: tryWait})
	if err != nil {
		return wire.Registry{}, err
	}
	defer c.Close()
	return c.Registry(ctx)
}
