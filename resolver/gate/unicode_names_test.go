package gate_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry/vault"
)

func TestFileNamesWithAccentsAndPercentSigns(t *testing.T) {
	withEachStore(t, func(s *scene) {
		s.wantReason("", s.holder().Delete(s.Context(), s.path, "a.txt"))
		checkSpellings(s)
		checkPercent(s)
	})
}

func (s *scene) names() string {
	var all []string
	for _, f := range must(s.holder().Files(s.Context(), s.path)) {
		all = append(all, f.Name)
	}
	return strings.Join(all, " ")
}

func checkSpellings(s *scene) {
	const typed, mac = "caf\u00e9", "cafe\u0301"
	ctx, shop := s.Context(), s.shopSession(s.giveGrant(nil))
	s.wantReason("", s.put(mac+"/"+mac, "first"))
	s.equal(must(s.get(shop, typed+"/"+typed)), "first")
	s.wantReason("", errors.Join(s.put(typed+"/"+typed, "second"), s.put(typed+"/b", "b")))
	s.equal(s.names(), mac+"/b "+mac+"/"+mac)
	s.equal(must(s.get(shop, mac+"/"+mac)), "second")
	s.equal(len(must(shop.List(ctx, s.path, typed))), 2)
	s.wantReason("", errors.Join(s.holder().Delete(ctx, s.path, typed+"/b"), s.holder().Delete(ctx, s.path, typed+"/"+typed)))

	s.wantReason("", s.put(typed+mac, "mixed"))
	s.equal(must(s.get(shop, mac+typed)), "mixed")
	s.wantReason("", s.holder().Delete(ctx, s.path, mac+mac))

	// An earlier wallet, or a move, stores both spellings.
	s.send(s.holder(), "PUT", s.path+"/"+mac+".txt", "mac")
	s.send(s.holder(), "PUT", s.path+"/"+typed+".txt", "typed")
	s.wantReason("", s.put(typed+".txt", "typed again"))
	s.equal(must(s.get(shop, mac+".txt"))+", "+must(s.get(shop, typed+".txt")), "mac, typed again")
	s.wantReason("", s.holder().Delete(ctx, s.path, typed+".txt"))
	exact := textUpload("copied")
	exact.Exact = true
	s.wantReason("", s.holder().Put(ctx, s.path, typed+".txt", exact))
	s.equal(s.names(), mac+".txt "+typed+".txt")
	s.wantReason("", errors.Join(s.holder().Delete(ctx, s.path, mac+".txt"), s.holder().Delete(ctx, s.path, typed+".txt")))
}

func checkPercent(s *scene) {
	s.wantReason("", errors.Join(s.put("Annual%20Report.pdf", "encoded"), s.put("Annual Report.pdf", "plain")))
	s.equal(s.names(), "Annual Report.pdf Annual%20Report.pdf")
	s.equal(must(s.get(s.holder(), "Annual%20Report.pdf")), "encoded")
	_, got := s.send(s.holder(), "GET", s.path+"/Annual%2520Report.pdf", "")
	s.equal(got, "encoded")
	// Earlier clients refuse a listing with %20 in a name. They get a name under which they can read the file.
	_, listing := s.send(s.holder(), "GET", s.path+"/", "")
	s.equal(strings.Contains(listing, `"Annual⁒20Report.pdf"`) && !strings.Contains(listing, "%"), true)
	s.equal(must(s.get(s.holder(), "Annual⁒20Report.pdf")), "encoded")
	s.wantReason(vault.Invalid, s.put("%2e%2E/x", "x"))
}
