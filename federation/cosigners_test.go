package federation_test

import (
	"fmt"
	"strings"
	"testing"

	formats "github.com/transparency-dev/formats/note"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

func mldsaCosigner(name string) (federation.Cosigner, note.Signer) {
	private, public, err := formats.GenerateMLDSAKey(name)
	return federation.Cosigner{Key: rogue.Must(public, err), URL: "https://" + name}, rogue.Must(formats.NewSignerForCosignatureV1(private))
}

func TestCosignersWithMLDSAKeys(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := public(w, "fr", "de", "ee")
	de, ee := p.Countries.Find("de"), p.Countries.Find("ee")
	var signer note.Signer
	de.Cosigner, signer = mldsaCosigner("de.example/witness")
	p.Countries.Auditors[0], _ = mldsaCosigner("auditor.example")
	w.must(p.Check(nil, w.now))

	text := proof.Checkpoint{Origin: "fr.example/fr", Size: 1}.Text()
	signed := string(rogue.Must(note.Sign(&note.Note{Text: text}, signer)))
	for _, witness := range rogue.Must(proof.ParseTrust(p.Countries.TrustFile(p.Countries.Find("fr")))).Witnesses("fr.example/fr") {
		if _, _, ok := witness.Cosignature(signed); ok != (witness.Name == "de") {
			t.Errorf("the cosignature of de counts for %s: %t", witness.Name, ok)
		}
	}

	ee.Cosigner = de.Cosigner
	w.refuses(p.Check(nil, w.now), registry.Invalid, "the cosigner of country de already")
	ee.Cosigner, _ = mldsaCosigner("ee.example/witness")
	ee.Cosigner.Key += "\n"
	w.refuses(p.Check(nil, w.now), registry.Invalid, "expected NAME+HASH+KEY")
}

func TestOversizedTrustFileIsRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var codes []registry.Country
	for code := range strings.FieldsSeq("at be bg cy cz de dk ee es fi fr gr hr hu ie it lt lu lv mt nl pl pt ro se") {
		codes = append(codes, registry.Country(code))
	}
	p := public(w, codes...)
	p.Countries.Quorum.Witnesses, p.Countries.Auditors = 13, make([]federation.Cosigner, 8)
	for path, refusal := range map[string]string{"": "", "/" + strings.Repeat("w", 150): "name fewer countries"} {
		for _, code := range codes {
			p.Countries.Find(code).Cosigner, _ = mldsaCosigner(string(code) + ".example" + path)
		}
		for i := range p.Countries.Auditors {
			p.Countries.Auditors[i], _ = mldsaCosigner(fmt.Sprint("auditor", i, ".example", path))
		}
		if err := p.Check(nil, w.now); (err == nil) != (refusal == "") || !strings.Contains(fmt.Sprint(err), refusal) {
			t.Errorf("with paths of %d bytes: %v: expected %q", len(path), err, refusal)
		}
	}
}
