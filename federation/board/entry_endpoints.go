package board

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

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/pemfile"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// endpoint returns the node's public URL. If the node listens on all addresses, the host is taken from its peer address. If the
// node uses TLS and its certificate file is on this machine, a host that the certificate covers is preferred.
func (n NodeConfig) endpoint() string {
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

const endpointTimeout = 3 * time.Second

// retryPause is the time between two rounds of requests to the endpoints.
const retryPause = 250 * time.Millisecond

// endpointAnswer is the result of querying one endpoint about its registry.
type endpointAnswer struct {
	url string
	who wire.Registry
	err error

	unconfirmed error // why the reported log could not be confirmed as current
	ended       error // set if the reported log is known to have ended
}

func (a endpointAnswer) namesLog() bool { return a.who.LogOrigin != "" }

func (a endpointAnswer) unconfirmedError() error {
	return registry.Errorf(registry.Unavailable, "%s cannot confirm that its log is still in use: %v", a.url, a.unconfirmed)
}

// QueryEndpoints asks each endpoint which registry and log it serves. Without a call to QueryEndpoints, the entry gets the
// registry's first log and the keys of its first policy.
func (c *CountryRequestBuilder) QueryEndpoints(ctx context.Context, urls []string) (err error) {
	c.answers, err = askEndpoints(ctx, c.env, urls)
	return err
}

// askEndpoints queries all endpoints concurrently. It retries for up to CountryRequestDependencies.Retry, until a leader confirms
// that the reported log is current.
func askEndpoints(ctx context.Context, env CountryRequestDependencies, urls []string) ([]endpointAnswer, error) {
	var earlier error // the previous round's error
	// Remember across rounds that a log has ended, because the node that reported the restore may go down.
	var ended error
	deadline := time.Now().Add(env.Retry)
	for {
		answers := make([]endpointAnswer, len(urls))
		var work sync.WaitGroup
		for i, url := range urls {
			work.Go(func() { answers[i] = askEndpoint(ctx, env, url) })
		}
		work.Wait()

		unconfirmed := checkConfirmed(answers)
		if unconfirmed == nil && (earlier == nil || slices.ContainsFunc(answers, endpointAnswer.namesLog)) {
			return answers, nil
		}

		for _, a := range answers {
			ended = cmp.Or(a.ended, ended)
		}

		// If the nodes have stopped responding, the previous round's error still applies.
		unconfirmed = cmp.Or(unconfirmed, earlier)
		earlier = unconfirmed
		if !timeutil.Sleep(ctx, retryPause) {
			return nil, unconfirmed
		}
		if time.Now().Before(deadline) {
			continue
		}

		if ended != nil {
			return nil, ended
		}
		return answers, acceptUnconfirmed(env, answers, unconfirmed)
	}
}

// askEndpoint queries one endpoint, and checks that the log which it reports is current. A restored node keeps reporting the old
// log until the first leader starts the new one.
func askEndpoint(ctx context.Context, env CountryRequestDependencies, url string) endpointAnswer {
	a := endpointAnswer{url: url}
	a.who, a.err = describe(ctx, env, url)
	if a.who.RestorePending != nil && *a.who.RestorePending {
		a.ended = registry.Errorf(registry.Unavailable,
			"%s was restored or recovered, and has not begun its new log: try again when the cluster has a leader", url)
	}
	if a.err != nil || !a.namesLog() {
		return a
	}

	present, err := presentOrigin(ctx, env, url)
	if err == nil && present != a.who.LogOrigin {
		a.who, a.err = describe(ctx, env, url)
	}
	if err == nil && present != a.who.LogOrigin {
		err = registry.Errorf(registry.Unavailable, "the registry signs the log %s, but %s still names another: try again", present, url)
		a.ended = err
	}
	a.unconfirmed = err
	return a
}

// presentOrigin returns the origin of the log that a registry currently signs. The read is linearizable, so it waits for a
// leader.
func presentOrigin(ctx context.Context, env CountryRequestDependencies, url string) (string, error) {
	c, err := env.Client(url, client.Options{Timeout: endpointTimeout, Retry: endpointTimeout, Consistency: wire.Linearizable})
	if err != nil {
		return "", err
	}
	defer c.Close()

	b, err := c.SubjectBundle(ctx, merkle.ZoneKey(), false)
	if err != nil {
		return "", err
	}
	checkpoint, err := b.Checkpoint()
	return checkpoint.Origin, err
}

// checkConfirmed fails if some endpoints report a log, but none can confirm that its log is current.
func checkConfirmed(answers []endpointAnswer) (err error) {
	for _, a := range answers {
		if a.unconfirmed != nil {
			err = a.unconfirmedError()
		} else if a.namesLog() {
			return nil
		}
	}
	return err
}

// acceptUnconfirmed decides whether to continue although no leader has confirmed that the reported log is current. It only warns
// if the registry is merely unavailable, and some node reports that no restore is pending. Otherwise it returns an error.
func acceptUnconfirmed(env CountryRequestDependencies, answers []endpointAnswer, unconfirmed error) error {
	ruledOut := false
	for _, a := range answers {
		if a.unconfirmed != nil && !errors.Is(a.unconfirmed, registry.Unavailable) {
			return a.unconfirmedError()
		}
		if a.who.RestorePending != nil && !*a.who.RestorePending {
			ruledOut = true
		}
	}
	if !ruledOut {
		return fmt.Errorf("%w. No node says whether it was restored: upgrade the nodes, or wait for a leader", unconfirmed)
	}

	env.Say("WARNING: %v. The entry has the last log that the endpoints know: if other nodes were restored, it has ended",
		unconfirmed)
	return nil
}

// timelineOf returns the timeline number in the origin of a registry's current log. It also works before the registry has
// published a checkpoint.
func timelineOf(who wire.Registry) uint64 {
	if who.LogOrigin != "" {
		_, timeline := proof.SplitOrigin(who.LogOrigin)
		return timeline
	}
	if who.Timeline != nil && who.Timeline.Position > 0 {
		return who.Timeline.Epoch
	}
	return 0
}

// latestTimeline returns the highest timeline number that a country's endpoints report. They can differ, because a node from
// before a restore may still be running.
func latestTimeline(env CountryRequestDependencies, country registry.Country, answers []endpointAnswer) uint64 {
	var timelines []uint64
	for _, a := range answers {
		if a.err == nil && a.who.Country == country {
			timelines = append(timelines, timelineOf(a.who))
		}
	}

	if len(timelines) > 0 {
		return slices.Max(timelines)
	}
	if len(answers) > 0 {
		env.Say("no endpoint has named its log, so the entry has the registry's first log: after a restore, that is the wrong one")
		env.Say("the entry also has the accreditation keys of the first policy: remove any that you have withdrawn")
	}
	return 0
}

// ReportEndpointProblems checks each endpoint against the entry, and reports the results through CountryRequestDependencies.Say.
// Problems are only warnings, because the nodes may be started later.
func (c *CountryRequestBuilder) ReportEndpointProblems(ctx context.Context, entry federation.Country) {
	errs := make([]error, len(c.answers))
	var work sync.WaitGroup
	for i, a := range c.answers {
		work.Go(func() { errs[i] = checkEndpoint(ctx, c.env, entry, a) })
	}
	work.Wait()

	for i, a := range c.answers {
		if errs[i] != nil {
			c.env.Say("WARNING: %s: %v", a.url, errs[i])
		} else {
			c.env.Say("%s answers for country %s, with the expected log", a.url, entry.Code)
		}
	}
	if slices.ContainsFunc(errs, func(err error) bool { return err != nil }) {
		c.env.Say("fix the endpoint problems above, or name other addresses with --endpoint, " +
			"before you send the country's entry to the board: changing it later needs another board decision")
	}
}

func checkEndpoint(ctx context.Context, env CountryRequestDependencies, entry federation.Country, a endpointAnswer) error {
	if rest, plain := strings.CutPrefix(a.url, "http://"); a.err != nil && plain {
		if _, err := describe(ctx, env, "https://"+rest); err == nil {
			return fmt.Errorf("the endpoint uses HTTPS: expected https://%s", rest)
		}
	}

	who := a.who
	origin, _, _ := strings.Cut(entry.Logs[0].Key, "+")
	_, timeline := proof.SplitOrigin(origin)
	unlisted := func(k jws.Multikey) bool { return !slices.Contains(who.AccreditationKeys, string(k)) }
	switch {
	case a.err != nil:
		return fmt.Errorf("no registry answers at this endpoint: %w", a.err)
	case who.Country != entry.Code:
		return fmt.Errorf("the endpoint answers for country %.8q: expected %s", who.Country, entry.Code)
	case who.CheckpointKey != "" && who.CheckpointKey != entry.Logs[0].Key:
		return fmt.Errorf("the endpoint differs from the country's entry: its log has the key %.200q, and the entry has %q",
			who.CheckpointKey, entry.Logs[0].Key)
	case timelineOf(who) != timeline:
		return fmt.Errorf("the endpoint does not serve the log %s: its node was not restored with the others", origin)
	case slices.ContainsFunc(entry.Accreditation, unlisted) && entry.Logs[0].Successor == "":
		return fmt.Errorf("the endpoint differs from the country's entry: "+
			"the endpoint's policy has the accreditation keys %.400q, but the entry has %s",
			who.AccreditationKeys, entry.Accreditation)
	case !entry.Code.UserAssigned() && !strings.HasPrefix(a.url, "https://"):
		return fmt.Errorf("the endpoint's URL must begin with https://: the root zone allows only https for country %s, "+
			"which is not a test country", entry.Code)
	case !entry.Code.UserAssigned() && isGuarded(ctx, a.url):
		return errors.New("the endpoint has a private address, to which other countries and resolvers do not connect")
	}
	return nil
}

// isGuarded reports whether url has a private address, to which followers of a production zone refuse to connect.
func isGuarded(ctx context.Context, url string) bool {
	guarded := fetch.NewTransport(nil)
	c, err := client.New(url, client.Options{Transport: guarded, Timeout: endpointTimeout})
	if err != nil {
		return false
	}
	defer c.Close()
	_, err = c.Registry(ctx)
	return cause.Of(err) == cause.AddressNotPublic
}

func describe(ctx context.Context, env CountryRequestDependencies, url string) (wire.Registry, error) {
	c, err := env.Client(url, client.Options{Timeout: endpointTimeout})
	if err != nil {
		return wire.Registry{}, err
	}
	defer c.Close()
	return c.Registry(ctx)
}
