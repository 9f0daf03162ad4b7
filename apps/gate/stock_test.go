package gate_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// The tests in this file send the kinds of request that off-the-shelf JWT libraries and generated clients produce.

func TestGrantWithHighSSignatureIsNormalisedToLowS(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		signer := s.alice.AddKey("p256", registry.UseGrant, jws.ES256)
		s.alice.PublishChanges()
		s.ExpireCaches()
		g := must(s.DraftGrant(s.vault, s.shop, s.path).Sign(signer))
		high := testkit.EncodeWithHighSSignature(must(jws.Parse([]byte(g.Text()), len(g.Text()))))

		answer, body := s.send(s.holder(), "POST", vault.PathGrants, high, "Content-Type", "application/jwt")
		s.equal("status of the deposit, with "+body, answer.StatusCode, http.StatusCreated)
		s.equal("stored grant", must(s.holder().Holder(s.Context())).Grants[0].Grant, g.Text())
		s.equal("content", must(s.get(s.shopSession(g), "a.txt")), "hello")
	})
}

// Generated API clients percent-encode each slash in a path. Such a path must reach the same file as the plain path, and no
// other.
func TestPercentEncodedSlashesAreTreatedAsPathSeparators(t *testing.T) {
	withEachStore(t, func(s *scene) {
		shop := s.shopSession(s.giveGrant(nil))
		folder := url.PathEscape(s.path)

		answer, _ := s.send(s.holder(), "PUT", folder+"%2Fx%2Fb.txt", "hers")
		s.equal("status of the write", answer.StatusCode, http.StatusCreated)
		s.equal("content by the plain name", must(s.get(shop, "x/b.txt")), "hers")
		_, content := s.send(shop, "GET", folder+"%2fx%2fb.txt", "")
		s.equal("content by the encoded name", content, "hers")
		_, listing := s.send(shop, "GET", folder+"%2Fx/", "")
		s.equal("the listing has the file", strings.Contains(listing, "b.txt"), true)

		bob := s.NewPassport()
		bobs := url.PathEscape(bob.AddStrand(s.vault, "purchases", registry.Granted, gatetest.Purchases).Strand.Path)
		answer, _ = s.send(bob.SessionAt(s.vault), "PUT", bobs+"%2Fb.txt", "his")
		s.equal("status of Bob's write", answer.StatusCode, http.StatusCreated)

		for _, path := range []string{
			folder + "%2F..%2F..%2F" + bobs + "%2Fb.txt",
			folder + "%2Fx%2F%2Fb.txt",
			folder + "%2Fx%252Fb.txt",
			folder + "%2Fx%5Cb.txt",
			folder + "%2Fx%2F.acl",
			bobs + "%2Fb.txt",
		} {
			for _, as := range []*vault.Session{shop, s.holder()} {
				answer, _ := s.send(as, "GET", path, "")
				s.equal("status class of GET "+path, answer.StatusCode/100, 4)
			}

			// Expect the same status as for the unencoded path. That status depends on the backend: an upstream reserves names
			// such as ".acl", which the gate's own storage accepts.
			plain, _ := s.send(s.holder(), "PUT", strings.ReplaceAll(path, "%2F", "/"), "changed")
			encoded, _ := s.send(s.holder(), "PUT", path, "changed")
			s.equal("status class of PUT "+path, encoded.StatusCode/100, plain.StatusCode/100)
		}

		s.equal("her content", must(s.get(shop, "x/b.txt")), "hers")
		_, content = s.send(bob.SessionAt(s.vault), "GET", bobs+"/b.txt", "")
		s.equal("Bob's content", content, "his")
	})
}
