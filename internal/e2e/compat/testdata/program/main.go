// This program is written against release 2bd6f12, and must never be adapted to a later one.
//
// Usage: program URL ACCREDITATION-KEY DIR. The registry at URL is new and of country xz. DIR is for a state.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/dcann/dcann/node/api"
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/node/peer"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// Names that only a program with a node of its own can use. They must compile.
var (
	_ = api.Config{MaxBatches: wire.MaxBatches, ReadTimeout: wire.ReadTimeout, MaxBatchTime: wire.MaxBatchTime}
	_ = peer.Config{LayerWait: peer.DefaultLayerWait}
	_ = cluster.Config{Nodes: []cluster.Peer{{Name: "n1"}}, Net: cluster.Network(nil)}
	_ = []any{
		(*cluster.Cluster).SubmitOperation, (*cluster.Cluster).SubmitStatus, (*cluster.Cluster).SubmitAcceptance,
		(*cluster.Cluster).SubmitPolicy, cluster.OpenPlace, (*cluster.Place).State, cluster.IsName, cluster.ErrReplaced,
	}
	_ func(*cluster.Cluster) cluster.Overview = (*cluster.Cluster).Known
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// story is a provider, its accreditation, a passport with a strand, and the provider's acceptance of it.
type story struct {
	policy          registry.Policy
	signedPolicy    []byte
	vault, passport *registry.Operation
	status          *registry.StatusStatement
	acceptance      *registry.Acceptance
}

func newStory(operator jws.PrivateKey) (s story) {
	now, yes := time.Now().Unix(), true
	owner, signer := must(jws.GenerateKey(jws.Ed25519)), must(jws.GenerateKey(jws.Ed25519))
	rotation := []jws.Multikey{owner.Public().Multikey()}
	s.policy = registry.DefaultPolicy("xz")
	s.policy.Accreditation = []jws.Multikey{operator.Public().Multikey()}
	s.signedPolicy = []byte(must(s.policy.Sign(operator)).Compact())
	s.vault = must(registry.Content{Act: registry.Create, Country: "xz", Iat: now, Record: &registry.Record{
		Kind: registry.Organisation, Rotation: rotation, Name: "Vault", Jurisdiction: "xz",
		Roles:     []registry.Role{registry.RoleProvider},
		Endpoints: []registry.Endpoint{{Protocol: "urn:ietf:rfc:9110", URL: "https://vault.example/"}},
		Keys:      []registry.Key{{ID: "sign-1", Key: signer.Public().Multikey(), Use: []registry.Use{registry.UseSign}}},
	}}.Sign(owner))
	status := registry.StatusContent{V: 1, Sub: s.vault.ID, Head: s.vault.Name, Status: registry.OrgActive, Epoch: 1, Iat: now}
	s.status = must(registry.ParseStatus([]byte(must(status.Sign(operator)).Compact())))
	strand := must(registry.NewDisclosure(registry.Strand{
		ID: "shop", Provider: s.vault.ID, Path: "s/1", Visibility: "public", Class: []string{"https://w3id.org/dpv/pd#Interest"},
	}))
	s.passport = must(registry.Content{Act: registry.Create, Country: "xz", Iat: now, Record: &registry.Record{
		Kind: registry.Passport, Rotation: rotation, Strands: []registry.Digest{strand.Digest},
	}}.Sign(owner, strand))
	acceptance := registry.AcceptanceContent{V: 1, Iss: s.vault.ID, Sub: s.passport.ID, Strand: strand.Digest, Accepted: &yes, Iat: now}
	s.acceptance = must(registry.ParseAcceptance([]byte(must(acceptance.Sign(signer, "sign-1")).Compact())))
	return s
}

func main() {
	s := newStory(must(jws.ParsePrivateKey(must(os.ReadFile(os.Args[2])))))
	s.inHistory()
	s.inRegistry(os.Args[1])
	s.inState(os.Args[3])
}

func (s story) inHistory() {
	h, now := registry.NewHistory(&s.policy), registry.MillisOf(time.Now())
	_, early := h.SubmitStatus(s.status, now)
	_, unknown := h.SubmitAcceptance(s.acceptance, now)
	fmt.Println("before:", errors.Is(early, registry.NotFound), errors.Is(unknown, registry.NotFound), h.Lineage(s.vault.ID) == nil)
	must(h.Submit(s.vault, now))
	must(h.Submit(s.passport, now))
	fmt.Println("names:", must(h.SubmitStatus(s.status, now)).Name == s.status.Name,
		must(h.SubmitAcceptance(s.acceptance, now)).Name == s.acceptance.Name)
	_, standing := h.Accreditation(s.vault.ID)
	id := s.passport.ID
	fmt.Println("history:", h.InForce(s.vault.ID).Name, standing, len(h.Operations(id)), h.Held(id)[0].Strand.ID,
		h.Acceptance(id, s.acceptance.Strand).Accepted, must(h.Submit(s.passport, now)).Known)
	abroad := registry.DefaultPolicy("xa")
	h.SetPolicy(&abroad)
	_, err := h.Submit(s.passport, now)
	fmt.Println("home:", errors.Is(err, registry.Misdirected), registry.CheckHome(id, "xz"),
		errors.Is(registry.CheckHome(id, "xa"), registry.Misdirected))
}

func (s story) inRegistry(url string) {
	ctx, c := context.Background(), must(client.New(url, client.Options{Retry: time.Minute}))
	defer c.Close()
	must(c.Submit(ctx, s.vault.Bytes()))
	must(c.PostStatus(ctx, s.status.Message().Compact()))
	must(c.Submit(ctx, s.passport.Bytes()))
	must(c.PostAcceptance(ctx, s.acceptance.Message().Compact()))
	words := map[wire.EventType]string{wire.EventCreate: "created", wire.EventActive: "accredited", wire.EventAccepted: "accepted"}
	var events []string
	must(0, c.Events(ctx, client.Follow{}, func(e wire.Event) error {
		if word, ok := words[e.Type]; ok {
			events = append(events, word)
		}
		return nil
	}))
	fmt.Println("events:", events)
}

func (s story) inState(dir string) {
	store, now, index := must(state.Open(dir, state.Options{})), registry.MillisOf(time.Now()), uint64(0)
	defer store.Close()
	apply := func(p state.Proposal, _ *state.Result, err error) {
		index++
		batch := state.Batch{Time: now, Commands: []state.Command{must(p, err).Command()}}
		must(0, must(store.ApplyBatch([]state.Entry{{Index: index, Term: 1, Data: must(batch.Encode())}}))[0][0].Err)
	}
	apply(store.CheckPolicy(s.signedPolicy))
	apply(store.CheckOperation(s.vault, now))
	apply(store.CheckStatus(s.status, now))
	apply(store.CheckOperation(s.passport, now))
	apply(store.CheckAcceptance(s.acceptance, now))
	words := map[state.EntryType]string{state.EntryCreate: "created", state.EntryActive: "accredited", state.EntryAccepted: "accepted"}
	var entries []string
	for _, e := range must(store.Journal(0, 10)) {
		if word, ok := words[e.Type]; ok {
			entries = append(entries, word)
		}
	}
	fmt.Println("journal:", entries, store.Home(s.vault.ID), state.LeafSize)
}
