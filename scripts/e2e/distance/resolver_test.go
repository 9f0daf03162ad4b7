//go:build e2e && linux

package distance

import (
	"bytes"
	"fmt"

	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

const resolverPort = 8000 // resolvers use the ports above this one

// StartResolver starts a resolver with an empty directory and extra flags. It returns when the resolver has loaded the root zone.
func (s *Site) StartResolver(flags string) *Server {
	number := s.world.resolvers.Add(1)
	name := fmt.Sprintf("%s-resolver-%d", s.name, number)
	address := fmt.Sprintf("127.0.0.1:%d", resolverPort+number)

	server := s.serve(name, "http://"+address, "resolver --data %s --listen %s %s"+ZoneFlags, name, address, flags)
	server.awaitReady()
	return server
}

// AwaitFollowing waits until the resolver reports that it follows the country's log with a lag of at most 5 s.
func (s *Server) AwaitFollowing(c *Country) {
	const maxLag = 5 // seconds
	s.Site.world.Await(s.Name+" to follow "+string(c.Code), func() error {
		lag, found := s.metric(fmt.Sprintf("dcann_resolver_follow_lag_seconds{country=%q}", c.Code))
		if !found || lag > maxLag {
			return fmt.Errorf("it reports a lag: %t, of %.0f s", found, lag)
		}
		return nil
	})
}

// Lookup requests a record from the server. The request is sent from within the server's site.
func (s *Server) Lookup(id registry.ID) (r wire.Record, err error) {
	body, err := s.Site.Get(s.URL + wire.RecordPath(id))
	if err != nil {
		return r, err
	}
	err = wire.Decode(body, &r)
	return r, err
}

// CheckPerson looks up p's passport, and checks the result with CheckRecord.
func (s *Server) CheckPerson(p *Person) error {
	r, err := s.Lookup(p.ID)
	if err != nil {
		return err
	}
	return p.CheckRecord(r)
}

// CheckProviderSuspended returns an error unless the server withholds p's endpoint because the provider is suspended.
func (s *Server) CheckProviderSuspended(p *Person) error {
	r, err := s.Lookup(p.ID)
	if err != nil {
		return err
	}
	if len(r.Strands) != 1 || r.Strands[0].Withheld != registry.ProviderSuspended || len(r.Strands[0].Endpoint) > 0 {
		return fmt.Errorf("%s has the strands %+v: expected one that is withheld as %s", p.ID, r.Strands, registry.ProviderSuspended)
	}
	return nil
}

// Batch resolves passports in one request, and returns an error for each result that is missing or fails CheckComplete.
func (s *Server) Batch(ids []registry.ID) (failures []error) {
	w := s.Site.world
	request, err := wire.Encode(ids)
	w.Must(err)
	patient := *s.Site.Client
	patient.Timeout = wire.BodyTimeout
	body, err := probe.ReadOKBody(patient.Post(s.URL+wire.PathResolve, wire.TypeJSON, bytes.NewReader(request)))
	w.Must(err)

	lines := bytes.Split(bytes.TrimSpace(body), []byte("\n"))
	if len(lines) != len(ids) {
		w.Must(fmt.Errorf("the answer to a batch of %d has %d lines", len(ids), len(lines)))
	}
	for i, text := range lines {
		var line wire.ResolveLine
		w.Must(wire.Decode(text, &line))
		if line.Record == nil || line.Record.ID != ids[i] {
			failures = append(failures, fmt.Errorf("line %d of a batch is %s", i+1, text))
		} else if err := CheckComplete(*line.Record); err != nil {
			failures = append(failures, err)
		}
	}
	return failures
}

// CheckComplete returns an error unless r has a fresh proof under the zone's quorum, and exactly one strand, with its endpoint.
func CheckComplete(r wire.Record) error {
	switch {
	case r.Proof == nil || r.Proof.Stale || r.Proof.Quorum != "zone":
		return fmt.Errorf("%s has the proof %+v: expected a fresh one under the zone's quorum", r.ID, r.Proof)
	case len(r.Strands) != 1:
		return fmt.Errorf("%s has %d strands: expected 1", r.ID, len(r.Strands))
	case len(r.Strands[0].Endpoint) == 0:
		return fmt.Errorf("the endpoint of %s is withheld as %s", r.ID, r.Strands[0].Withheld)
	}
	return nil
}
