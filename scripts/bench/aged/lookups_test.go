//go:build e2e && linux

package aged

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/testkit/probe"
)

// lookup is a request template. Its path and body may contain the placeholders of passport.expand.
type lookup struct {
	name, path, body string // a lookup with a body is a POST
	nodeOnly         bool
}

var lookups = []lookup{
	{name: "record", path: "/v1/records/$DID"},
	{name: "record, linearizable", path: "/v1/records/$DID?consistency=linearizable"},
	{name: "JWK Set", path: "/v1/records/$DID/jwks"},
	{name: "DID document", path: "/1.0/identifiers/$DID"},
	{name: "DID document, first version", path: "/1.0/identifiers/$DID?versionId=$CREATED"},
	{name: "DID document, by time", path: "/1.0/identifiers/$DID?versionTime=$NOW"},
	{name: "DID URL of a service", path: "/1.0/identifiers/$DID%23s0"},
	{name: "batch", path: "/v1/resolve", body: `["$DID"]`},
	{name: "bundle", path: "/v1/records/$DID/bundle"},
	{name: "bundle, nothing new", path: "/v1/records/$DID/bundle?from=$COUNT", nodeOnly: true},
	{name: "bundles", path: "/v1/bundles", body: `["$DID"]`, nodeOnly: true},
	{name: "history, first page", path: "/v1/records/$DID/operations", nodeOnly: true},
	{name: "explorer", path: "/explorer/record?id=$DID"},
	{name: "explorer, oldest operations", path: "/explorer/record?id=$DID&before=1"},
}

// errBusy is the error for the statuses 429 and 503. They are expected, because the explorer rate-limits even loopback clients,
// and a resolver on a busy machine can miss its deadline.
var errBusy = errors.New("the server is busy")

func (s *site) lookupJobs() (jobs []job) {
	now := time.Now().Add(time.Second).UTC().Format(time.RFC3339)
	for _, server := range []struct{ name, url string }{{"node", s.node}, {"resolver", s.resolver}} {
		for _, l := range lookups {
			if l.nodeOnly && server.url != s.node {
				continue
			}
			url := server.url + strings.ReplaceAll(l.path, "$NOW", now)
			jobs = append(jobs, job{server.name + ": " + l.name, func(ctx context.Context, p *passport) (time.Duration, error) {
				return s.requestCost(ctx, p.visitor, p.expand(url), p.expand(l.body))
			}})
		}
	}
	return jobs
}

// requestCost returns the CPU time of both servers for one request. It repeats a cheap request, and returns the mean.
func (s *site) requestCost(ctx context.Context, visitor *http.Client, url, body string) (time.Duration, error) {
	const enough = 3 * time.Millisecond
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}

	giveUp := time.Now().Add(time.Minute)
	var total, count time.Duration
	for total < enough {
		before, err := s.serversTime()
		if err != nil {
			return 0, err
		}

		err = send(ctx, visitor, method, url, body)
		if errors.Is(err, errBusy) && time.Now().Before(giveUp) {
			time.Sleep(200 * time.Millisecond)
			continue
		}
		if err != nil {
			return 0, err
		}

		time.Sleep(200 * time.Microsecond) // the kernel updates a thread's CPU time only when the thread stops running
		after, err := s.serversTime()
		if err != nil {
			return 0, err
		}
		total += after - before
		count++
	}
	return total / count, nil
}

// newVisitor returns a client with its own loopback source address. The explorer therefore gives the client its own rate limit.
// The client disables compression, because compressing would cost more than some lookups do.
func newVisitor(number int) *http.Client {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, byte(1+number))}}
	transport := &http.Transport{DialContext: dialer.DialContext, DisableCompression: true}
	return &http.Client{Transport: transport, Timeout: time.Minute}
}

// send sends a request, and reads the whole response. Any status other than 200 is an error.
func send(ctx context.Context, c *http.Client, method, url, body string) error {
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	if body != "" {
		request.Header.Set("Content-Type", "application/json")
	}

	response, text, err := probe.ReadResponse(c.Do(request))
	switch {
	case err != nil:
		return err
	case response.StatusCode == http.StatusTooManyRequests, response.StatusCode == http.StatusServiceUnavailable:
		return fmt.Errorf("%s %s: %w: %.300s", method, url, errBusy, text)
	case response.StatusCode != http.StatusOK:
		return fmt.Errorf("%s %s: %s: %.300s", method, url, response.Status, text)
	}
	return nil
}
