package gate_test

import (
	"testing"

	"github.com/dcann/dcann/registry/vault"
)

func TestFileNamesCanContainAccentsAndPercentSigns(t *testing.T) {
	withEachStore(t, func(s *scene) {
		// Remove the scene's initial file, so that the listings have only the names under test.
		s.noError(s.holder().Delete(s.Context(), s.path, "a.txt"))
		checkSpellings(s)
		checkPercent(s)
	})
}

// checkSpellings checks that both Unicode spellings of an accent find the same file. Keyboards produce the composed form (NFC),
// and macOS the decomposed one (NFD).
func checkSpellings(s *scene) {
	const typed, mac = "caf\u00e9", "cafe\u0301"
	ctx := s.Context()
	shop := s.shopSession(s.giveGrant(nil))

	// A file and its folder keep the spelling under which they were first stored.
	s.noError(s.put(mac+"/"+mac, "first"))
	s.equal("NFD file read by its NFC name", must(s.get(shop, typed+"/"+typed)), "first")
	s.noError(s.put(typed+"/"+typed, "second"))
	s.noError(s.put(typed+"/b", "b"))
	s.equal("file names", s.fileNames(), mac+"/b "+mac+"/"+mac)
	s.equal("NFD file overwritten by its NFC name", must(s.get(shop, mac+"/"+mac)), "second")
	s.equal("listed files", len(must(shop.List(ctx, s.path, typed))), 2)
	s.noError(s.holder().Delete(ctx, s.path, typed+"/b"))
	s.noError(s.holder().Delete(ctx, s.path, typed+"/"+typed))

	// A single name may contain both spellings.
	s.noError(s.put(typed+mac, "mixed"))
	s.equal("file with a mixed name", must(s.get(shop, mac+typed)), "mixed")
	s.noError(s.holder().Delete(ctx, s.path, mac+mac))

	// A raw PUT, as sent by an older wallet or during a move, can store a second spelling. The two are then separate files.
	s.send(s.holder(), "PUT", s.path+"/"+mac+".txt", "mac")
	s.send(s.holder(), "PUT", s.path+"/"+typed+".txt", "typed")
	s.noError(s.put(typed+".txt", "typed again"))
	s.equal("NFD file of the pair", must(s.get(shop, mac+".txt")), "mac")
	s.equal("NFC file of the pair", must(s.get(shop, typed+".txt")), "typed again")
	s.noError(s.holder().Delete(ctx, s.path, typed+".txt"))

	// An upload with Exact set does not overwrite the other spelling.
	exact := textUpload("copied")
	exact.Exact = true
	s.noError(s.holder().Put(ctx, s.path, typed+".txt", exact))
	s.equal("file names", s.fileNames(), mac+".txt "+typed+".txt")
	s.noError(s.holder().Delete(ctx, s.path, mac+".txt"))
	s.noError(s.holder().Delete(ctx, s.path, typed+".txt"))
}

// checkPercent checks that a literal "%20" in a name is not confused with a space.
func checkPercent(s *scene) {
	s.noError(s.put("Annual%20Report.pdf", "encoded"))
	s.noError(s.put("Annual Report.pdf", "plain"))
	s.equal("file names", s.fileNames(), "Annual Report.pdf Annual%20Report.pdf")
	s.equal("content of Annual%20Report.pdf", must(s.get(s.holder(), "Annual%20Report.pdf")), "encoded")
	_, got := s.send(s.holder(), "GET", s.path+"/Annual%2520Report.pdf", "")
	s.equal("content", got, "encoded")

	// Older clients reject a listing that has "%20" in a name. In the raw listing, the gate therefore replaces the percent sign
	// with the look-alike U+2052. The file can be read under that changed name too.
	_, listing := s.send(s.holder(), "GET", s.path+"/", "")
	s.contains(listing, `"Annual⁒20Report.pdf"`)
	s.notContains(listing, "%")
	s.equal("content of Annual⁒20Report.pdf", must(s.get(s.holder(), "Annual⁒20Report.pdf")), "encoded")

	// A name that would decode to "../x" is refused.
	s.wantReason(vault.Invalid, s.put("%2e%2E/x", "x"))
}
