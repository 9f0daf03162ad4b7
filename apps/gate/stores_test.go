package gate_test

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// A gate can store its files on an upstream WebDAV server. If the gate cannot serve a file, the listing reports it as omitted.
func TestGateCanStoreFilesOnWebDAVServer(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		root := t.TempDir()
		behind := upstreamOf(t, webDAV(root))
		quirksOf(t, behind)
		s := checkUpstream(gatetest.NewForSynctest(t), behind)

		// Create files directly on the server, under names that the gate cannot serve.
		for _, name := range []string{"report%202026.pdf", "notes.meta"} {
			s.noError(os.WriteFile(filepath.Join(root, s.path, name), nil, 0o600))
		}
		if _, omitted, err := s.holder().Walk(t.Context(), s.path); omitted != 2 {
			t.Errorf("Walk: got %d omitted files, error %v; want 2", omitted, err)
		}
	})
}

// quirksOf runs "dcann gate check" against an upstream, and returns the reported quirks. It fails the test if any check fails.
func quirksOf(t *testing.T, v *upstream.Client) (quirks string) {
	for _, f := range v.RunCompatibilityChecks(t.Context()) {
		quirks += f.Test + ": " + f.Quirk + "\n"
		if f.Err != nil {
			t.Fatalf("%s: %v", f.Test, f.Err)
		}
	}
	return quirks
}

// checkUpstream puts a gate in front of a file server, and runs the checks that every such server must pass.
func checkUpstream(w *gatetest.World, behind *upstream.Client) *scene {
	s := sceneIn(w, func(c *gate.Config) { c.Upstream = behind })
	t := w.T
	checkGrantLifecycle(s)

	// Names that a Solid server would interpret are refused.
	s.wantReason(vault.Invalid, s.put(".acl", "anybody may read"))
	s.wantReason(vault.Invalid, errOf(s.get(s.holder(), "a.txt.meta")))

	// Deleting a folder removes its files from the server.
	other := must(s.holder().Place(t.Context(), "other", ""))
	s.noError(s.holder().Put(t.Context(), other.Path, "folder/b.txt", textUpload("b")))
	s.equal("upstream items before the deletion", len(must(behind.List(t.Context(), other.Path))), 1)
	deleteFolder := func() error { return s.holder().DeletePlace(t.Context(), "other", other.Path) }
	err := deleteFolder()
	// Retry while the gate is still testing its upstream. Each attempt waits for that test, so the loop needs no sleep.
	for errors.Is(err, vault.Unavailable) && strings.Contains(err.Error(), "testing its storage") {
		s.ExpireCaches()
		err = deleteFolder()
	}
	s.noError(err)
	s.equal("upstream items after the deletion", len(must(behind.List(t.Context(), other.Path))), 0)

	for _, step := range []func(*scene){
		checkFileNames, checkBytesUnchanged, checkFailedUploadKeepsFile, checkPreconditions, checkFileFolderConflicts, checkRevisions,
		checkMoveAndErasure,
	} {
		s.ExpireCaches() // on a busy machine, the registry proofs can expire during one step against Solid
		step(s)
	}

	s.ExpireCaches()
	return s
}

// checkMoveAndErasure ends a second customer's move to another vault, and then erases that customer. At the end of the move, the
// gate must delete only the files that the wallet lists as copied.
func checkMoveAndErasure(s *scene) {
	ctx := s.Context()
	bob := s.NewPassport()
	holder := bob.SessionAt(s.vault)
	path := must(holder.Place(ctx, "moving", "")).Path
	names := []string{"not copied", "a.txt", "2026/März 5%20.txt"}
	for _, name := range names {
		s.noError(holder.Put(ctx, path, name, textUpload("x")))
	}

	s.wantReason(vault.Precondition, holder.DeleteMoved(ctx, "moving", path, names[1:], vault.CopiedAll))
	s.equal("files that were not named", len(must(holder.Files(ctx, path))), 1)
	s.noError(holder.DeleteMoved(ctx, "moving", path, names[:1], vault.CopiedAll))

	s.ExpireCaches()
	must(s.vault.Gate.CustomerManager().Erase(ctx, bob.ID))
	s.equal("the erased folder exists", must(s.vault.Config.Upstream.HasFolder(ctx, path)), false)
}

// checkGrantLifecycle gives, uses and revokes a grant, and makes each kind of request that reads or writes file contents.
func checkGrantLifecycle(s *scene) {
	const name = "2026/märz; 5%.txt"
	ctx := s.Context()
	large := strings.Repeat("0123456789", 150_000)
	s.noError(s.put(name, large))
	g := s.giveGrant(func(c *grant.Content) { c.Actions = []grant.Action{grant.Read, grant.Append} })
	shop := s.shopSession(g)

	// The company reads. The scene's folder starts with a.txt, which contains "hello".
	s.wantReason(vault.NotFound, errOf(s.get(shop, "none.txt")))
	s.equal("content is intact", must(s.get(shop, name)) == large, true)
	answer, part := s.send(shop, "GET", s.path+"/a.txt", "", "Range", "bytes=1-3")
	s.equal("HTTP status", answer.StatusCode, http.StatusPartialContent)
	s.equal("range", part, "ell")
	s.equal("Content-Security-Policy", answer.Header.Get("Content-Security-Policy"), "sandbox")

	// The company appends, and the holder deletes and overwrites.
	added := must(shop.Append(ctx, s.path, textUpload("an invoice"))).File
	s.equal("content", must(s.get(s.holder(), added)), "an invoice")
	s.noError(s.holder().Delete(ctx, s.path, added))
	s.noError(s.put(name, "shorter"))
	files := must(shop.Files(ctx, s.path))
	s.equal("listed files", len(files), 2)
	s.equal("new size is listed", slices.ContainsFunc(files, func(f vault.Item) bool { return f.Name == name && f.Size == 7 }), true)

	s.noError(errOf(s.holder().Revoke(ctx, g.Name)))
	s.wantReason(grant.Revoked, s.read(shop))
	s.equal("receipts", s.events(s.holder()), "granted read appended revoked")
}
