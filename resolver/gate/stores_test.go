package gate_test

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/upstream"
)

func TestGateInFrontOfWebDAVServer(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		root := t.TempDir()
		behind := upstreamOf(t, webDAV(root))
		habitsOf(t, behind)
		s := checkUpstream(gatetest.InBubble(t), behind)
		for _, name := range []string{"report%202026.pdf", "notes.meta"} {
			s.wantReason("", os.WriteFile(filepath.Join(root, s.path, name), nil, 0o600))
		}
		if _, omitted, err := s.holder().Walk(t.Context(), s.path); omitted != 2 {
			t.Errorf("%d omitted, %v: expected that a listing counts the two names that it cannot show", omitted, err)
		}
	})
}

// habitsOf returns what dcann gate check reports of a server, which must pass.
func habitsOf(t *testing.T, v *upstream.Vault) (habits string) {
	for _, f := range v.Check(t.Context()) {
		habits += f.Test + ": " + f.Habit + "\n"
		if f.Err != nil {
			t.Fatalf("%s: %v", f.Test, f.Err)
		}
	}
	return habits
}

// checkUpstream puts a gate before a server. Each file comes back whole under its name, or was refused.
func checkUpstream(w *gatetest.World, behind *upstream.Vault) *scene {
	s, t := sceneIn(w, func(c *gate.Config) { c.Upstream = behind }), w.T
	checkGrantLifecycle(s)
	s.wantReason(vault.Invalid, s.put(".acl", "anybody may read"))
	s.wantReason(vault.Invalid, errOf(s.get(s.holder(), "a.txt.meta")))

	other := must(s.holder().Place(t.Context(), "other", ""))
	s.wantReason("", s.holder().Put(t.Context(), other.Path, "folder/b.txt", textUpload("b")))
	s.equal(len(must(behind.List(t.Context(), other.Path))), 1)
	s.wantReason("", s.holder().DeletePlace(t.Context(), "other", other.Path))
	s.equal(len(must(behind.List(t.Context(), other.Path))), 0)
	for _, step := range []func(*scene){
		checkFileNames, checkBytesUnchanged, checkFailedUploadKeepsFile, checkPreconditions, checkFileFolderConflicts, checkRevisions,
	} {
		s.Refresh() // on a busy machine, Solid takes longer than a proof is fresh
		step(s)
	}
	s.Refresh()
	return s
}

// checkGrantLifecycle takes a grant through its life, with each kind of request that reaches the contents.
func checkGrantLifecycle(s *scene) {
	const name = "2026/märz; 5%.txt"
	ctx, large := s.Context(), strings.Repeat("0123456789", 150_000)
	s.wantReason("", s.put(name, large))
	g := s.giveGrant(func(c *grant.Content) { c.Actions = []grant.Action{grant.Read, grant.Append} })
	shop := s.shopSession(g)
	s.wantReason(vault.NotFound, errOf(s.get(shop, "none.txt")))
	s.equal(must(s.get(shop, name)) == large, true)
	answer, part := s.send(shop, "GET", s.path+"/a.txt", "", "Range", "bytes=1-3")
	s.equal(answer.StatusCode, http.StatusPartialContent)
	s.equal(part, "ell")
	s.equal(answer.Header.Get("Content-Security-Policy"), "sandbox")

	added := must(shop.Append(ctx, s.path, textUpload("an invoice"))).File
	s.equal(must(s.get(s.holder(), added)), "an invoice")
	s.wantReason("", s.holder().Delete(ctx, s.path, added))
	s.wantReason("", s.put(name, "shorter"))
	files := must(shop.Files(ctx, s.path))
	s.equal(len(files), 2)
	s.equal(slices.ContainsFunc(files, func(f vault.Item) bool { return f.Name == name && f.Size == 7 }), true)

	s.wantReason("", errOf(s.holder().Revoke(ctx, g.Name)))
	s.wantReason(grant.Revoked, s.read(shop))
	s.equal(s.events(s.holder()), "granted read appended revoked")
}
