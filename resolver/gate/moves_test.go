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

func (s *scene) move(r vault.PlaceRequest) (vault.Place, error) {
	return s.holder().Move(s.Context(), "purchases", r)
}

func (s *scene) freeze() {
	s.wantReason("", errOf(s.move(vault.PlaceRequest{Path: s.path, To: vault.End{Provider: s.shop.ID, Path: "s/new"}, Freeze: true})))
}

// lastByte is a body whose end waits for a function.
type lastByte func()

func (f lastByte) Read(p []byte) (int, error) { f(); return copy(p, "!"), io.EOF }

func TestFrozenPlaceTakesNoWrites(t *testing.T) {
	withEachStore(t, func(s *scene) {
		ctx := s.Context()
		shop := s.shopSession(s.giveGrant(func(c *grant.Content) { c.Actions = []grant.Action{grant.Read, grant.Append} }))
		// The client sends such a body only once the gate has admitted the upload.
		slow := func() vault.Upload {
			const size = 1<<20 + 1
			return vault.Upload{Body: io.MultiReader(io.LimitReader(zeroes{}, size), lastByte(s.freeze)), Size: size + 1}
		}
		s.wantReason(vault.Moving, s.holder().Put(ctx, s.path, "late", slow()))
		s.wantReason(vault.Moving, s.put("a.txt", "new"))
		s.wantReason(vault.Moving, s.holder().Delete(ctx, s.path, "a.txt"))
		s.wantReason(vault.Moving, errOf(shop.Append(ctx, s.path, textUpload("order"))))
		s.wantReason("", s.read(shop))

		s.wantReason("", errOf(s.move(vault.PlaceRequest{Path: s.path, Cancel: true})))
		s.wantReason(vault.Moving, errOf(shop.Append(ctx, s.path, slow())))
		s.equal(len(must(s.holder().Files(ctx, s.path))), 1)

		// An earlier wallet adds the strand again, or edits it.
		s.equal(must(s.holder().Place(ctx, "purchases", "")).To.Path, "s/new")
		s.wantReason("", s.put("b.txt", "b"))
		s.freeze()
		s.wantReason("", errOf(s.holder().Disclose(ctx, "purchases", s.strand.Text)))
		s.wantReason("", s.holder().Delete(ctx, s.path, "b.txt"))
		if deleted := must(s.holder().Deleted(ctx)); deleted != nil {
			s.freeze()
			s.wantReason(vault.Moving, s.holder().Undelete(ctx, deleted[0].ID))
		}
	})
}

type zeroes struct{}

func (zeroes) Read(p []byte) (int, error) { clear(p); return len(p), nil }

func TestMoveTargetChecksQuotaAndRequest(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t, func(c *gate.Config) { c.Limits.Files, c.Limits.Bytes, c.Limits.FileBytes = 10, 100, 50 })
		from := vault.End{Provider: s.shop.ID, Path: "s/old"}
		ask := func(room vault.Room) (vault.Place, error) {
			return s.holder().Move(t.Context(), "health", vault.PlaceRequest{From: from, Room: room})
		}
		s.wantReason(vault.Quota, errOf(ask(vault.Room{Files: 10})))
		s.wantReason(vault.Quota, errOf(ask(vault.Room{Bytes: 96})))
		s.wantReason(vault.TooLarge, errOf(ask(vault.Room{Bytes: 60, Largest: 51})))
		s.equal(len(must(s.holder().Places(t.Context()))), 1)
		place := must(ask(vault.Room{Files: 9, Bytes: 95, Largest: 50}))
		s.Pass(30 * 24 * time.Hour)
		s.wantReason("", s.vault.Gate.Sweep(t.Context()))
		s.equal(must(s.holder().Move(t.Context(), "health", vault.PlaceRequest{Path: place.Path, Arrived: true})).From, from)

		for _, wrong := range []vault.PlaceRequest{
			{Cancel: true}, {Path: s.path}, {Freeze: true}, {Room: vault.Room{Files: 1}}, {From: vault.End{Path: "s/old"}},
			{From: from, Room: vault.Room{Bytes: -1}}, {Path: s.path, To: from, Cancel: true},
			{Path: s.path, To: vault.End{Provider: s.shop.ID}},
		} {
			s.wantReason(vault.Invalid, errOf(s.move(wrong)))
		}
		s.wantReason(grant.NotYours, errOf(s.move(vault.PlaceRequest{Path: place.Path, Cancel: true})))
		s.wantReason(grant.NotYours, errOf(s.Passport().At(s.vault).Move(t.Context(), "purchases", vault.PlaceRequest{Path: s.path, To: from})))
	})
}

func TestOnlyItsHolderReadsADeletedFile(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newScene(t, nil), t.Context()
		shop := s.shopSession(s.giveGrant(nil))
		s.wantReason("", s.holder().Delete(ctx, s.path, "a.txt"))
		id := must(s.holder().Deleted(ctx))[0].ID
		s.wantReason(vault.WrongScope, errOf(shop.GetDeleted(ctx, id)))
		s.wantReason(vault.NotFound, errOf(s.Passport().At(s.vault).GetDeleted(ctx, id)))
		s.wantReason("", s.holder().DeletePlace(ctx, "purchases", s.path))
		_, content := s.send(s.holder(), "GET", vault.PathDeleted+"/"+id, "")
		s.equal(content, "hello")
		s.wantReason(vault.NotFound, errOf(s.holder().GetDeleted(ctx, must(s.holder().Deleted(ctx))[1].ID)))
	})
}
