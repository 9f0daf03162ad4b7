package gate_test

import (
	"io"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
)

func (s *scene) step(r vault.PlaceRequest) (vault.Place, error) {
	return s.holder().Move(s.Context(), "purchases", r)
}

func (s *scene) freeze() {
	s.is("", second(s.step(vault.PlaceRequest{Path: s.path, To: vault.End{Provider: s.shop.ID, Path: "s/new"}, Freeze: true})))
}

// lastByte is a body whose end waits for a function.
type lastByte func()

func (f lastByte) Read(p []byte) (int, error) { f(); return copy(p, "!"), io.EOF }

func TestAFrozenPlaceTakesNoWrites(t *testing.T) {
	withEachStore(t, func(s *scene) {
		ctx := s.Context()
		shop := s.under(s.give(func(c *grant.Content) { c.Actions = []grant.Action{grant.Read, grant.Append} }))
		// The client sends such a body only once the gate has admitted the upload.
		slow := func() vault.Upload {
			const size = 1<<20 + 1
			return vault.Upload{Body: io.MultiReader(io.LimitReader(zeroes{}, size), lastByte(s.freeze)), Size: size + 1}
		}
		s.is(vault.Moving, s.holder().Put(ctx, s.path, "late", slow()))
		s.is(vault.Moving, s.put("a.txt", "new"))
		s.is(vault.Moving, s.holder().Delete(ctx, s.path, "a.txt"))
		s.is(vault.Moving, second(shop.Append(ctx, s.path, text("order"))))
		s.is("", s.read(shop))

		s.is("", second(s.step(vault.PlaceRequest{Path: s.path, Cancel: true})))
		s.is(vault.Moving, second(shop.Append(ctx, s.path, slow())))
		s.equal(len(must(s.holder().Files(ctx, s.path))), 1)

		// An earlier wallet adds the strand again, or edits it.
		s.equal(must(s.holder().Place(ctx, "purchases", "")).To.Path, "s/new")
		s.is("", s.put("b.txt", "b"))
		s.freeze()
		s.is("", second(s.holder().Disclose(ctx, "purchases", s.strand.Text)))
		s.is("", s.holder().Delete(ctx, s.path, "b.txt"))
		if deleted := must(s.holder().Deleted(ctx)); deleted != nil {
			s.freeze()
			s.is(vault.Moving, s.holder().Undelete(ctx, deleted[0].ID))
		}
	})
}

type zeroes struct{}

func (zeroes) Read(p []byte) (int, error) { clear(p); return len(p), nil }

func TestTheTargetOfAMove(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t, func(c *gate.Config) { c.Limits.Files, c.Limits.Bytes, c.Limits.FileBytes = 10, 100, 50 })
		from := vault.End{Provider: s.shop.ID, Path: "s/old"}
		ask := func(room vault.Room) (vault.Place, error) {
			return s.holder().Move(t.Context(), "health", vault.PlaceRequest{From: from, Room: room})
		}
		s.is(vault.Quota, second(ask(vault.Room{Files: 10})))
		s.is(vault.Quota, second(ask(vault.Room{Bytes: 96})))
		s.is(vault.TooLarge, second(ask(vault.Room{Bytes: 60, Largest: 51})))
		s.equal(len(must(s.holder().Places(t.Context()))), 1)
		place := must(ask(vault.Room{Files: 9, Bytes: 95, Largest: 50}))
		s.Pass(30 * 24 * time.Hour)
		s.is("", s.vault.Gate.Sweep(t.Context()))
		s.equal(must(s.holder().Move(t.Context(), "health", vault.PlaceRequest{Path: place.Path, Arrived: true})).From, from)

		for _, wrong := range []vault.PlaceRequest{
			{Cancel: true}, {Path: s.path}, {Freeze: true}, {Room: vault.Room{Files: 1}}, {From: vault.End{Path: "s/old"}},
			{From: from, Room: vault.Room{Bytes: -1}}, {Path: s.path, To: from, Cancel: true},
			{Path: s.path, To: vault.End{Provider: s.shop.ID}},
		} {
			s.is(vault.Invalid, second(s.step(wrong)))
		}
		s.is(grant.NotYours, second(s.step(vault.PlaceRequest{Path: place.Path, Cancel: true})))
		s.is(grant.NotYours, second(s.Passport().At(s.vault).Move(t.Context(), "purchases", vault.PlaceRequest{Path: s.path, To: from})))
	})
}

func TestOnlyItsHolderReadsADeletedFile(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		shop := s.under(s.give(nil))
		s.is("", s.holder().Delete(ctx, s.path, "a.txt"))
		id := must(s.holder().Deleted(ctx))[0].ID
		s.is(vault.WrongScope, second(shop.GetDeleted(ctx, id)))
		s.is(vault.NotFound, second(s.Passport().At(s.vault).GetDeleted(ctx, id)))
		s.is("", s.holder().DeletePlace(ctx, "purchases", s.path))
		_, content := s.send(s.holder(), "GET", vault.PathDeleted+"/"+id, "")
		s.equal(content, "hello")
		s.is(vault.NotFound, second(s.holder().GetDeleted(ctx, must(s.holder().Deleted(ctx))[1].ID)))
	})
}
