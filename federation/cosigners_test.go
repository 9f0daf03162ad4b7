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

// mldsaCosigner returns the zone entry of a cosigner with a new ML-DSA key, and its signer.
func mldsaCosigner(name string) (federation.Cosigner, note.Signer) {
	private, public, err := formats.GenerateMLDSAKey(name)
	cosigner := federation.Cosigner{Key: rogue.Must(public, err), URL: "https://" + name}
	return cosigner, rogue.Must(formats.NewSignerForCosignatureV1(private))
}

func TestCosignerCanUseMLDSAKey(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	p := productionProposal(fx, "fr", "de", "ee")
	de, ee := p.Countries.Find("de"), p.Countries.Find("ee")

	var signer note.Signer
	de.Cosigner, signer = mldsaCosigner("de.example/witness")
	p.Countries.Auditors[0], _ = mldsaCosigner("auditor.example")
	fx.must(p.Validate(nil, fx.now))

	// The witness of country de cosigns a checkpoint of country fr. The cosignature verifies only with that witness's key.
	text := proof.Checkpoint{Origin: "fr.example/fr", Size: 1}.Text()
	signed := string(rogue.Must(note.Sign(&note.Note{Text: text}, signer)))
	trust := rogue.Must(proof.ParseTrust(p.Countries.TrustFile(p.Countries.Find("fr"))))

	for _, witness := range trust.Witnesses("fr.example/fr") {
		if _, _, ok := witness.Cosignature(signed); ok != (witness.Name == "de") {
			t.Errorf("cosignature of de counts for %s = %t, want %t", witness.Name, ok, !ok)
		}
	}

	// Duplicate and malformed keys are refused.
	ee.Cosigner = de.Cosigner
	fx.wantError(p.Validate(nil, fx.now), registry.Invalid, "the cosigner of country de already")

	ee.Cosigner, _ = mldsaCosigner("ee.example/witness")
	ee.Cosigner.Key += "\n"
	fx.wantError(p.Validate(nil, fx.now), registry.Invalid, "expected NAME+HASH+KEY")
}

// ML-DSA keys are large. With 25 countries and 8 auditors, the trust file is just within its size limit. Long cosigner names push
// the file over the limit, and the proposal must then be refused.
func TestOversizedTrustFileIsRefused(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	var codes []registry.Country
	for code := range strings.FieldsSeq("at be bg cy cz de dk ee es fi fr gr hr hu ie it lt lu lv mt nl pl pt ro se") {
		codes = append(codes, registry.Country(code))
	}

	p := productionProposal(fx, codes...)
	p.Countries.Quorum.Witnesses = 13
	p.Countries.Auditors = make([]federation.Cosigner, 8)
	for path, wantText := range map[string]string{"": "", "/" + strings.Repeat("w", 150): "name fewer countries"} {
		for _, code := range codes {
			p.Countries.Find(code).Cosigner, _ = mldsaCosigner(string(code) + ".example" + path)
		}

		for i := range p.Countries.Auditors {
			p.Countries.Auditors[i], _ = mldsaCosigner(fmt.Sprint("auditor", i, ".example", path))
		}

		if err := p.Validate(nil, fx.now); (err == nil) != (wantText == "") || !strings.Contains(fmt.Sprint(err), wantText) {
			t.Errorf("names with paths of %d bytes: got error %v, want %q", len(path), err, wantText)
		}
	}
}
