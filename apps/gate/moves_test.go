package gate_test

import (
	"io"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// The method move sends one step of a move between vaults, for Alice's folder "purchases".
func (s *scene) move(r vault.PlaceRequest) (vault.Place, error) {
	return s.holder().Move(s.Context(), "purchases", r)
}

// The method freeze announces that the folder is moving away, which makes the folder read-only.
func (s *scene) freeze() {
	s.noError(errOf(s.move(vault.PlaceRequest{Path: s.path, To: vault.End{Provider: s.shop.ID, Path: "s/new"}, Freeze: true})))
}

// lastByte is a reader that calls the function, and then returns one final byte.
type lastByte func()

func (f lastByte) Read(p []byte) (int, error) {
	f()
	return copy(p, "!"), io.EOF
}

// While a folder is frozen for a move, reads work, but all writes fail, even uploads that have already begun. Only the initial
// file a.txt remains.
func TestFrozenFolderIsReadOnly(t *testing.T) {
	withEachStore(t, func(s *scene) {
		ctx := s.Context()
		shop := s.shopSession(s.giveGrant(func(c *grant.Content) { c.Actions = []grant.Action{grant.Read, grant.Append} }))

		// slow() returns an upload that freezes the folder just before the upload's last byte is sent. The upload is large, so
		// the client sends the body only after the gate has admitted the request.
		slow := func() vault.Upload {
			const size = 1<<20 + 1
			return vault.Upload{Body: io.MultiReader(io.LimitReader(zeroes{}, size), lastByte(s.freeze)), Size: size + 1}
		}

		s.wantReason(vault.Moving, s.holder().Put(ctx, s.path, "late", slow()))
		s.wantReason(vault.Moving, s.put("a.txt", "new"))
		s.wantReason(vault.Moving, s.holder().Delete(ctx, s.path, "a.txt"))
		s.wantReason(vault.Moving, errOf(shop.Append(ctx, s.path, textUpload("order"))))
		s.noError(s.read(shop))

		// Cancel the move, and check that freezing again also aborts a company's running upload.
		s.noError(errOf(s.move(vault.PlaceRequest{Path: s.path, Cancel: true})))
		s.wantReason(vault.Moving, errOf(shop.Append(ctx, s.path, slow())))
		s.equal("listed files", len(must(s.holder().Files(ctx, s.path))), 1)

		// Creating the folder again unfreezes it too, and so does disclosing its strand.
		s.equal("path", must(s.holder().Place(ctx, "purchases", "")).To.Path, "s/new")
		s.noError(s.put("b.txt", "b"))
		s.freeze()
		s.noError(errOf(s.holder().Disclose(ctx, "purchases", s.strand.Text)))
		s.noError(s.holder().Delete(ctx, s.path, "b.txt"))

		// Only a gate without an upstream has a trash.
		if deleted := must(s.holder().Deleted(ctx)); deleted != nil {
			s.freeze()
			s.wantReason(vault.Moving, s.holder().Undelete(ctx, deleted[0].ID))
		}
	})
}

type zeroes struct{}

func (zeroes) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}

// The gate that receives a move checks beforehand that the announced files fit the holder's quota.
func TestDestinationGateValidatesMoveAndEnforcesQuota(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, func(c *gate.Config) {
			c.Limits.Files = 10
			c.Limits.Bytes = 100
			c.Limits.FileBytes = 50
		})

		from := vault.End{Provider: s.shop.ID, Path: "s/old"}
		ask := func(room vault.Room) (vault.Place, error) {
			return s.holder().Move(t.Context(), "health", vault.PlaceRequest{From: from, Room: room})
		}

		// Alice already has one file of five bytes here. A rejected move creates no folder.
		s.wantReason(vault.Quota, errOf(ask(vault.Room{Files: 10})))
		s.wantReason(vault.Quota, errOf(ask(vault.Room{Bytes: 96})))
		s.wantReason(vault.TooLarge, errOf(ask(vault.Room{Bytes: 60, Largest: 51})))
		s.equal("places", len(must(s.holder().Places(t.Context()))), 1)

		// A move that just fits gets a folder. Maintenance does not remove that folder, even though it stays empty.
		place := must(ask(vault.Room{Files: 9, Bytes: 95, Largest: 50}))
		s.AdvanceClock(30 * 24 * time.Hour)
		s.noError(s.vault.Gate.RunMaintenance(t.Context()))
		s.equal("from", must(s.holder().Move(t.Context(), "health", vault.PlaceRequest{Path: place.Path, Arrived: true})).From, from)

		for _, wrong := range []vault.PlaceRequest{
			{Cancel: true},
			{Path: s.path},
			{Freeze: true},
			{Room: vault.Room{Files: 1}},
			{From: vault.End{Path: "s/old"}},
			{From: from, Room: vault.Room{Bytes: -1}},
			{Path: s.path, To: from, Cancel: true},
			{Path: s.path, To: vault.End{Provider: s.shop.ID}},
		} {
			s.wantReason(vault.Invalid, errOf(s.move(wrong)))
		}

		// A request is rejected if its path belongs to another folder, or to another holder.
		s.wantReason(grant.NotYours, errOf(s.move(vault.PlaceRequest{Path: place.Path, Cancel: true})))
		s.wantReason(grant.NotYours, errOf(s.NewPassport().SessionAt(s.vault).Move(t.Context(), "purchases", vault.PlaceRequest{Path: s.path, To: from})))
	})
}

func TestOnlyHolderCanReadDeletedFile(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		ctx := t.Context()
		shop := s.shopSession(s.giveGrant(nil))
		s.noError(s.holder().Delete(ctx, s.path, "a.txt"))
		id := must(s.holder().Deleted(ctx))[0].ID
		s.wantReason(vault.WrongScope, errOf(shop.GetDeleted(ctx, id)))
		s.wantReason(vault.NotFound, errOf(s.NewPassport().SessionAt(s.vault).GetDeleted(ctx, id)))

		// The file stays readable after its folder is deleted. The deleted folder itself has no content.
		s.noError(s.holder().DeletePlace(ctx, "purchases", s.path))
		_, content := s.send(s.holder(), "GET", vault.PathDeleted+"/"+id, "")
		s.equal("deleted content", content, "hello")
		s.wantReason(vault.NotFound, errOf(s.holder().GetDeleted(ctx, must(s.holder().Deleted(ctx))[1].ID)))
	})
}
